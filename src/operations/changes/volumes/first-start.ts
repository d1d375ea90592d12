// A command that swaps a member's volumes may give up before the member is Ready. The member can still start later, and
// accept writes that its old volumes lack. This file records which pod had not become Ready, so that a later command
// can tell whether such writes are possible.

import { parseTime } from '../../../base/time.ts';
import { conditionOf } from '../../base/facts/pod-facts.ts';
import type { Pod } from '../../base/observed.ts';
import type { MemberSet } from '../../custody/volume-sets/set.ts';
import { updateSet } from '../../custody/volume-sets/store.ts';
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
export async function recordUnreadyPod(run: Run, kept: MemberSet): Promise<void> {
  const pod = await podNamed(run, kept.member);
  if (pod !== null && wasNeverReady(pod))
    await updateSet(run.context, kept, { phase: 'unstarted', podUid: pod.metadata.uid ?? '' });
}

/** Whether the member is known not to have been Ready since the `kept` volumes were replaced. */
export const isUnreadySince = (kept: MemberSet, pod: Pod | null): boolean =>
  kept.phase === 'unstarted' && pod?.metadata.uid === kept.podUid && wasNeverReady(pod);

/** Whether the `kept` volumes were replaced within the last day, so that a repeated command counts as a retry. */
export const isRecent = (kept: MemberSet, now: number): boolean => now - parseTime(kept.createdAt) < 24 * 3600_000;
