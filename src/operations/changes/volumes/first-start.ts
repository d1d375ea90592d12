// A command that swaps a member's volumes may give up before the member is Ready. The member can still start later, and
// accept writes that its old volumes lack. This file records which pod had not become Ready, so that a later command
// can tell whether such writes are possible.
import { parseTime } from '../../../base/time.ts';
import { conditionOf } from '../../base/facts/pod-facts.ts';
import type { Pod } from '../../base/observed.ts';
import { updateSet, type VolumeSet } from '../../custody/swap/volume-set.ts';
import type { Run } from '../change.ts';
import { podNamed } from '../gate/hold.ts';

/** The API stores whole seconds, so two timestamps from the same status update can differ by this much. */
const ROUNDING_MS = 1000;

function wasNeverReady(pod: Pod): boolean {
  if (pod.spec.nodeName === undefined) return true;
  const { status, lastTransitionTime } = conditionOf(pod, 'Ready') ?? {};
  return status === 'False' && parseTime(lastTransitionTime) - parseTime(pod.status.startTime) <= ROUNDING_MS;
}

/** If the member's pod has never been Ready, stores the pod's UID in `kept`, the record of the old volumes. */
export async function recordUnreadyPod(run: Run, kept: VolumeSet): Promise<void> {
  const pod = await podNamed(run, kept.member!);
  if (pod !== null && wasNeverReady(pod)) await updateSet(run.context, kept, { unreadyPod: pod.metadata.uid });
}

/** Whether the member is known not to have been Ready since the `kept` volumes were replaced. */
export const isUnreadySince = (kept: VolumeSet, pod: Pod | null): boolean =>
  pod !== null && pod.metadata.uid === kept.unreadyPod && wasNeverReady(pod);

/** Whether the `kept` volumes were replaced within the last day, so that a repeated command counts as a retry. */
export const isRecent = (kept: VolumeSet, now: number): boolean => now - parseTime(kept.createdAt) < 24 * 3600_000;
