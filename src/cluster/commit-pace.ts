/** The longest that a commit waits for more writes to join it. */
const LINGER_MS = 20;

interface Pace {
  monotonic(): number;
  /** Runs a callback once input and output have had their turn. */
  afterTurn(callback: () => void): void;
  /** The process has other work in line, and nobody outside waits for a write. */
  mayLinger(): boolean;
}

/**
 * When the store begins a commit: at the end of the turn, or some turns later where that keeps nobody from working.
 * A commit in place stops the thread for a sync, however few writes it has.
 */
export function commitPace({ monotonic, afterTurn, mayLinger }: Pace): (commit: () => void) => void {
  return (commit) => {
    const latest = monotonic() + LINGER_MS;
    const look = (): void => {
      if (mayLinger() && monotonic() < latest) afterTurn(look);
      else commit();
    };
    afterTurn(look);
  };
}
