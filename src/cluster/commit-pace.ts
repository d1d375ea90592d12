/** The longest that a commit waits for more writes to join it. */
const LINGER_MS = 20;

interface Pace {
  monotonic(): number;
  /** Runs a callback after pending I/O. */
  afterTurn(callback: () => void): void;
  /** True if the process has other work queued and no external client is waiting for a write. */
  mayLinger(): boolean;
}

/**
 * Returns the function that decides when the store commits its pending writes. Each commit blocks the main thread for
 * one fsync, however many writes it holds, so large batches are cheaper. A commit normally runs at the end of the
 * current event loop turn. While `mayLinger` is true, the commit waits up to LINGER_MS to collect more writes.
 */
export function commitPace({ monotonic, afterTurn, mayLinger }: Pace): (commit: () => void) => void {
  return (commit) => {
    const latest = monotonic() + LINGER_MS;
    const check = (): void => {
      if (mayLinger() && monotonic() < latest) afterTurn(check);
      else commit();
    };
    afterTurn(check);
  };
}
