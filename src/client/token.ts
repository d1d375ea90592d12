import type { Clock } from '../base/clock.ts';

/** Returns the token to send. If the server rejects a token, pass that token as `refused` to have it renewed. */
export type TokenSource = (refused?: string) => Promise<string>;

export interface Token {
  readonly text: string;
  /** When to fetch a new token, in milliseconds since the epoch. */
  readonly staleAt: number;
}

/** The interval at which client-go rereads a token file. */
const FILE_MS = 60_000;

/** Fetches a new token when the current one is stale or was rejected. Concurrent callers share one fetch. */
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
      // Renewal failed. If the server has rejected the old token, report the error. Otherwise keep using the old token,
      // which may still be accepted.
      if (refused !== undefined) throw error;
    }
    return held.text;
  };
}

/**
 * Returns a token source that rereads a file. The file must be updated before the token expires, as the kubelet does
 * for service account tokens.
 */
export function tokenOfFile(clock: Clock, first: string, read: () => Promise<string> | string): TokenSource {
  const token = (text: string): Token => ({ text: text.trim(), staleAt: clock.now() + FILE_MS });
  return renewedToken(clock, token(first), async () => token(await read()));
}
