import type { Clock } from '../base/clock.ts';

/** The token to send now. `refused`: one that the server no longer takes. */
export type TokenSource = (refused?: string) => Promise<string>;

export interface Token {
  readonly text: string;
  /** When to fetch the next, in milliseconds since the epoch. */
  readonly staleAt: number;
}

/** As often as client-go reads a token's file. */
const FILE_MS = 60_000;

/** Fetches a token when the last is stale or was refused, once for all who ask meanwhile. */
export function renewedToken(clock: Clock, first: Token, fetch: () => Promise<Token>): TokenSource {
  let held = first;
  let fetching: Promise<Token> | null = null;
  return async (refused) => {
    if (refused !== held.text && clock.now() < held.staleAt) return held.text;
    fetching ??= fetch().finally(() => {
      fetching = null;
    });
    try {
      held = await fetching;
    } catch (error) {
      // A stale one may still be taken.
      if (refused !== undefined) throw error;
    }
    return held.text;
  };
}

/** Of a file that somebody replaces in time, as a kubelet does. */
export function tokenOfFile(clock: Clock, first: string, read: () => Promise<string> | string): TokenSource {
  const token = (text: string): Token => ({ text: text.trim(), staleAt: clock.now() + FILE_MS });
  return renewedToken(clock, token(first), async () => token(await read()));
}
