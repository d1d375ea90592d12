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
 * Returns the store's commit scheduler. It normally commits at the end of the current event loop turn. If the process
 * is busy and no client is waiting, it delays the commit to collect more writes. Larger batches help because every
 * commit blocks the main thread for one fsync, regardless of the number of writes.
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
