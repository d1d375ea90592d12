/** A member's process. After a forced deletion, two pods can run under one name. */
interface Writer {
  readonly member: string;
  readonly podUid: string;
}

/**
 * Detects when a real database could have had two leaders, and so could have lost writes.
 *
 * A real leader with asynchronous replication keeps acknowledging writes while it is partitioned. Those writes are lost
 * when another member takes over. The simulation cannot count them, because it does not know which clients still reach
 * the old leader or when that leader fences itself. A simulated leader simply stops when it is partitioned, and this
 * class flags the risk.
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
