import { deepEqual } from '../../base/json.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isTerminating } from '../base/facts/pod-facts.ts';
import type { StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { whyDataLost } from '../members/history.ts';
import { formatBarrier } from './format-barrier.ts';
import { gate } from './reasons.ts';
import { dataImage, getsNewTemplate, type ObjectSnapshot, type PolicySnapshot } from './snapshot.ts';
import { recordedLocation } from './template-loss.ts';

const whenScaledIn = (spec: KubeObject['spec']): unknown => spec?.persistentVolumeClaimRetentionPolicy?.whenScaled;

/** Whether an update has a change that `whyChangeRejected` could object to. */
export const mayBeRejected = ({ spec: before }: KubeObject, { spec: next }: KubeObject): boolean =>
  before?.replicas !== next?.replicas ||
  before?.ordinals?.start !== next?.ordinals?.start ||
  (next?.replicas === 0 && whenScaledIn(before) !== whenScaledIn(next)) ||
  !deepEqual(before?.template?.spec?.containers, next?.template?.spec?.containers);

/**
 * Returns why an update of a StatefulSet is rejected, or null if it is accepted. Most changes are accepted here,
 * because the policy checks them before it updates or removes each member. Three changes are irreversible, and are
 * rejected at once:
 * - an image that might be unable to read the members' data
 * - a scale-up that would start such an image
 * - a scale-down that deletes every volume
 */
export async function whyChangeRejected(
  before: KubeObject,
  next: KubeObject,
  snapshot: ObjectSnapshot,
  query: () => Promise<PolicySnapshot>,
): Promise<Reason | null> {
  const [had, wanted] = [before, next].map(({ spec }): number => spec?.replicas ?? 1) as [number, number];
  const hasPods = had > 0 || snapshot.facts.condemned.length > 0;
  if (hasPods && wanted === 0 && whenScaledIn(next.spec) === 'Delete') return gate.ScaleToZeroDeletesVolumes({});
  const [old, image] = [before, next].map((set) => dataImage(set as unknown as StatefulSet, snapshot));
  // A user may raise `replicas` again while the policy is still holding back a scale-down. Do not treat that as a
  // scale-up: the pods still exist, and undoing the scale-down must be possible even while the members do not answer.
  const kept = new Set(snapshot.facts.condemned.filter((pod) => !isTerminating(pod)).map((pod) => pod.metadata.name));
  const first = had + (next.spec?.ordinals?.start ?? 0);
  const isUndo =
    wanted - had <= kept.size &&
    Array.from({ length: wanted - had }).every((_, n) => kept.has(`${snapshot.facts.name}-${first + n}`));
  const startsOthers = wanted > had && !isUndo && getsNewTemplate(wanted - 1, snapshot.facts);
  if ((old === image && !startsOthers) || (snapshot.status.formats ?? []).length === 0) return null;
  // After a loss, the members report the format of other data.
  if (whyDataLost(snapshot.status) !== null && image === recordedLocation(snapshot)?.image) return null;
  const names = snapshot.facts.members.map(({ name }) => name);
  return formatBarrier(names, await query(), image, next as unknown as StatefulSet);
}
