/** A member's process. After a forced deletion, two pods can run under one name. */
interface Writer {
  readonly member: string;
  readonly podUid: string;
}

/**
 * Detects when a real database could have two leaders. In the model, a partitioned leader stops immediately. A real
 * leader that does not wait for its followers keeps acknowledging writes, which are lost when another member takes
 * over. The model cannot count those writes, because it does not know which clients still reach the old leader or when
 * that leader fences itself.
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
