import { podUid } from '../objects.ts';
import { isAdoptable, isClaimed, isInRange, type View } from '../view.ts';
import type { Invariant } from './invariant.ts';

/**
 * S13 (src/simulator/README.md): the controller must own a pod before it deletes the pod, updates it or creates its
 * PVCs. Pods created in the same reconcile pass count as owned.
 */
export const ownPodsOnly: Invariant = {
  id: 'S13',
  name: 'own-pods-only',
  check(view) {
    const { world, setting, pass } = view;
    const steps = pass.steps.filter((step) => step.kind !== 'create');
    if (steps.length === 0) return null;
    for (const { kind, ordinal, pod } of steps) {
      const found = world.slots[ordinal]?.pod ?? null;
      if (found !== null && isClaimed(setting, found) && pod.metadata.uid === podUid(found, ordinal)) continue;
      const created =
        pod.metadata.uid === undefined && pass.steps.some((step) => step.kind === 'create' && step.pod === pod);
      if (!created) return `${kind} of pod ${ordinal}, which the set does not own`;
    }
    return true;
  },
};

/**
 * S13: a pass never deletes a pod that was already terminating when the pass began. Within one pass, a pod is deleted
 * at most once for each reason.
 */
export const noSecondDelete: Invariant = {
  id: 'S13',
  name: 'no-second-delete',
  check(view) {
    const deletes = view.pass.steps.filter((step) => step.kind === 'delete');
    if (deletes.length === 0) return null;
    const seen = new Set<string>();
    for (const { ordinal, pod, why } of deletes) {
      if (pod.metadata.deletionTimestamp !== undefined) return `deletes pod ${ordinal}, which is terminating`;
      if (seen.has(`${ordinal}/${why}`)) return `deletes pod ${ordinal} twice`;
      seen.add(`${ordinal}/${why}`);
    }
    return true;
  },
};

/** S14: a set that is not being deleted adopts exactly the matching orphans that are not terminating. */
export const adoption: Invariant = {
  id: 'S14',
  name: 'adoption',
  check(view) {
    return compare(view, view.pass.adopted, (pod) => isAdoptable(view.setting, pod), 'adopts');
  },
};

/** S14: a set that is not being deleted releases exactly those of its pods that no longer match. */
export const release: Invariant = {
  id: 'S14',
  name: 'release',
  check(view) {
    const { setting, pass } = view;
    return compare(view, pass.released, (pod) => pod.owner === 'set' && !pod.selected && !setting.deleting, 'releases');
  },
};

type PodTest = (pod: NonNullable<View['world']['slots'][number]['pod']>) => boolean;

function compare({ world }: View, done: View['pass']['adopted'], wanted: PodTest, verb: string): null | true | string {
  let some = false;
  for (let ordinal = 0; ordinal < world.slots.length; ordinal++) {
    const { pod } = world.slots[ordinal]!;
    if (pod === null) continue;
    const is = done.some((candidate) => candidate.metadata.name === `web-${ordinal}`);
    if (is !== wanted(pod)) return is ? `${verb} pod ${ordinal}` : `never ${verb} pod ${ordinal}`;
    if (is) some = true;
  }
  return some ? true : null;
}

/** S13: for a set that is being deleted, only the status is written. */
export const deletingSetRests: Invariant = {
  id: 'S13',
  name: 'deleting-set-rests',
  check({ setting, pass }) {
    if (!setting.deleting) return null;
    const writes = pass.steps.length + pass.adopted.length + pass.released.length;
    return writes === 0 ? true : `makes ${writes} writes for a set that is being deleted`;
  },
};

/** S13: a pod deleted with the reason `finished` must be Failed or Succeeded, and within the set's ordinal range. */
export const finishedOnly: Invariant = {
  id: 'S13',
  name: 'finished-only',
  check({ world, setting, pass }) {
    const deletes = pass.steps.filter((step) => step.why === 'finished');
    if (deletes.length === 0) return null;
    for (const { ordinal } of deletes) {
      const phase = world.slots[ordinal]?.pod?.phase;
      if (!isInRange(setting, ordinal)) return `replaces pod ${ordinal} out of range`;
      if (phase !== 'Failed' && phase !== 'Succeeded') return `replaces pod ${ordinal} in phase ${phase}`;
    }
    return true;
  },
};
