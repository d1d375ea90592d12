import { type Context, pause, unlessCancelled } from '../operations/base/context.ts';

/**
 * Calls `obstacle` until it returns undefined or `isOver` returns true. Resolves with the last result of `obstacle`.
 */
export async function waitOut<T>(
  context: Pick<Context, 'clock' | 'signal'>,
  { isOver, everyMs = 100 }: { readonly isOver: () => boolean; readonly everyMs?: number },
  obstacle: () => T | undefined | Promise<T | undefined>,
): Promise<T | undefined> {
  for (;;) {
    const found = await unlessCancelled(context.signal, Promise.resolve(obstacle()));
    if (found === undefined || isOver()) return found;
    await pause(context, everyMs);
  }
}

export function after({ clock }: Pick<Context, 'clock'>, delayMs: number): () => boolean {
  const end = clock.monotonic() + delayMs;
  return () => clock.monotonic() >= end;
}
