/** A member's process. After a forced deletion, two pods can run under one name. */
interface Writer {
  readonly member: string;
  readonly podUid: string;
}

/**
 * Detects a second leader. The model stops a partitioned leader immediately, but a real leader keeps acknowledging
 * writes if it does not need its followers for that. Those writes are lost when another member takes over. Their number
 * depends on which clients still reach the old leader and on when it fences itself, and the model knows neither.
 */
export class IsolatedLeader {
  #isolated: (Writer & { isRunning: boolean }) | null = null;

  isolate(leader: Writer): void {
    this.#isolated = { ...leader, isRunning: true };
  }

  exited(podUid: string): void {
    if (this.#isolated?.podUid === podUid) this.#isolated.isRunning = false;
  }

  /**
   * Must be called whenever `leader` accepts writes. Returns the name of an isolated former leader whose writes are now
   * at risk. Each such leader is returned only once.
   */
  replacedBy(leader: Writer): string | null {
    const isolated = this.#isolated;
    this.#isolated = null;
    if (isolated === null || isolated.podUid === leader.podUid) return null;
    // No writes are at risk if the new leader is the same member and its old pod has stopped. The new pod has the old
    // pod's volume, including those writes.
    return isolated.member === leader.member && !isolated.isRunning ? null : isolated.member;
  }
}
