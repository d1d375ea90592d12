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
 * Returns the indexes of the pods to replace now, highest first. `allowed` is the maxUnavailable limit (KEP-961).
 *
 * Upstream counts every unavailable pod against the limit. As a result, broken old pods can use up the limit and block
 * a rollout forever (Kubernetes issue 137409). Upstream also counts a broken pod twice: once for being unavailable, and
 * again for being replaced. Here, a pod marked `free` can be replaced even if the limit is used up by broken pods.
 *
 * Two invariants hold with or without `free` pods. No healthy pod is deleted while `allowed` pods are unavailable, and
 * no more than `allowed` pods are being updated at once.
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
