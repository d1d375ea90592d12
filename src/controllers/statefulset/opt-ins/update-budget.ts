/** The state of one desired replica, for the maxUnavailable budget of a rolling update. */
export interface BudgetMember {
  readonly unavailable: boolean;
  /** True if the pod is down for its update: it is terminating, missing, or unavailable at the new revision. */
  readonly underway: boolean;
  /** True if the pod is at an old revision, is not terminating, and is at or above the partition. */
  readonly replaceable: boolean;
  /**
   * True if the pod is already unavailable, so that replacing it costs no availability. Such a pod may be replaced even
   * when unavailable pods have used up maxUnavailable. Upstream has no such exemption.
   */
  readonly free: boolean;
}

/**
 * Returns the indexes of the pods to replace now, highest first. `allowed` is the maxUnavailable limit (KEP-961). Two
 * invariants always hold:
 * - No healthy pod is deleted while unavailable pods use up the limit.
 * - The number of pods being updated never exceeds the limit.
 *
 * Unlike upstream, this replaces a pod marked `free` even if broken pods have used up the limit. Upstream lets broken
 * old pods block a rollout forever (Kubernetes issue 137409). It also counts a broken pod twice: once for being
 * unavailable, and again for being replaced.
 */
export function chooseWithinBudget(members: readonly BudgetMember[], allowed: number): number[] {
  let healthyRoom = allowed - members.filter((member) => member.unavailable).length;
  let room = allowed - members.filter((member) => member.underway).length;
  const chosen: number[] = [];
  for (let index = members.length - 1; index >= 0 && room > 0; index--) {
    const { replaceable, free } = members[index]!;
    if (!replaceable || (!free && healthyRoom <= 0)) continue;
    if (!free) healthyRoom--;
    room--;
    chosen.push(index);
  }
  return chosen;
}
