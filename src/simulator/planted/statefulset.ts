import type { PlantedBug } from './bug.ts';

const DECIDE = 'src/controllers/statefulset/decide.ts';
const MEMBERS = 'src/controllers/statefulset/members.ts';
const CONTROLLER = 'src/controllers/statefulset/controller.ts';
const WRITES = 'src/controllers/statefulset/writes.ts';
const RETENTION = 'src/controllers/statefulset/retention.ts';
const OWNERSHIP = 'src/controllers/framework/ownership.ts';
const STATUS = 'src/controllers/statefulset/status.ts';

/** Deliberate bugs in the StatefulSet controller: pod ordering and identity. */
export const ORDER_BUGS: readonly PlantedBug[] = [
  {
    id: 'ordered-creates-all',
    title: 'an ordered set does not wait for its lower members',
    file: DECIDE,
    search: 'const stopAt = monotonic ? steps.findIndex((step) => step.stop) : -1;',
    replace: 'const stopAt = -1;',
    breaks: 'S6',
    note: 'any OrderedReady set with two members or more shows it when it starts',
  },
  {
    id: 'no-stale-cache-guard',
    title: 'a pass begins although the caches have not seen the last one’s writes',
    file: CONTROLLER,
    search: 'const stale = this.#consistency ? this.#tracker.staleReason(keyOfSet(set)) : null;',
    replace: 'const stale = null;',
    breaks: 'S11',
    note: 'needs watch events that are late',
  },
  {
    id: 'delete-without-grace',
    title: 'members are deleted with grace 0',
    file: WRITES,
    search: 'const options = uid === undefined ? {} : { preconditions: { uid } };',
    replace: 'const options = { gracePeriodSeconds: 0 };',
    breaks: 'S13',
    note: 'every scale-down and update shows it; members that stop slowly then run twice (S1)',
  },
  {
    id: 'adopt-terminating',
    title: 'a terminating pod is adopted',
    file: OWNERSHIP,
    search: 'else if (selected && live && object.metadata.deletionTimestamp === undefined) adopt.push(object);',
    replace: 'else if (selected && live) adopt.push(object);',
    breaks: 'S14',
    note: 'needs an orphan that is being deleted: orphaning, or labels taken away and given back',
  },
];

/** Deliberate bugs in the StatefulSet controller: updates, revisions and status. */
export const UPDATE_BUGS: readonly PlantedBug[] = [
  {
    id: 'partition-ignored',
    title: 'an update goes below the partition',
    file: DECIDE,
    search: 'const boundary = set.spec.updateStrategy?.rollingUpdate?.partition ?? 0;',
    replace: 'const boundary = 0;',
    breaks: 'S8',
    note: 'needs a roll with a partition',
  },
  {
    id: 'partition-ignored-at-recreation',
    title: 'a member below the partition comes back at the update revision',
    file: MEMBERS,
    search: "return (type === 'RollingUpdate' || rollingUpdate !== undefined) && index < kept ? current : update;",
    replace: 'return update;',
    breaks: 'S8',
    note: 'needs a member below the partition to be lost',
  },
  {
    id: 'on-delete-updates',
    title: 'a set with strategy OnDelete deletes members for an update',
    file: DECIDE,
    search: "if (set.spec.updateStrategy?.type !== 'OnDelete') {",
    replace: '{',
    breaks: 'S10',
    note: 'needs a new template of an OnDelete set',
  },
  {
    id: 'update-before-scale',
    title: 'an ordered set updates members while surplus ones are still to go',
    file: DECIDE,
    search: 'if (monotonic && removal.stop) return { batches: compact(batches), status };',
    replace: '',
    breaks: 'S10',
    note: 'needs a roll and a scale-down at once',
  },
  {
    id: 'revision-promoted-early',
    title: 'an update counts as complete before all members have it',
    file: STATUS,
    search: 'status.updatedReplicas === wanted &&',
    replace: '',
    breaks: 'S12',
    note: 'members below the partition then come back updated',
  },
  {
    id: 'status-counts-leaving',
    title: 'terminating members count as current and updated ones',
    file: STATUS,
    search: 'if (isTerminating(pod)) continue;',
    replace: '',
    breaks: 'S12',
    note: 'needs members that take time to stop',
  },
];

/** Deliberate bugs in the StatefulSet controller: PVC ownership. */
export const CLAIM_BUGS: readonly PlantedBug[] = [
  {
    id: 'foreign-owner-dropped',
    title: 'other owner references are removed from a claim',
    file: RETENTION,
    search: 'ownerReferences: [...others, ...ours]',
    replace: 'ownerReferences: ours',
    breaks: 'S5',
    note: 'needs a claim to which a user added an owner',
  },
  {
    id: 'stale-owner-overwritten',
    title: 'a claim owned by an earlier set or pod of the same name is taken over',
    file: RETENTION,
    search: 'if (hasStaleRef(claim, set, STATEFUL_SET) || hasStaleRef(claim, pod, POD)) return true;',
    replace: '',
    breaks: 'S5',
    note: 'needs a set or member made again while the collector is behind',
  },
];
