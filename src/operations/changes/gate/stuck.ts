import { parseTime } from '../../../base/time.ts';
import { crashed } from '../../base/facts/followers.ts';
import { containersOf, startFailureOf } from '../../base/facts/pod-facts.ts';
import { unscheduled } from '../../base/facts/pod-gates.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import { CRASH_LOOP } from '../../policy/crash-loop.ts';

/** How long a member's new pod may stay unschedulable. This leaves time for an autoscaler to add a node. */
export const UNSCHEDULABLE_MS = 3 * 60_000;

/** Returns a message if a member is unlikely to start without intervention. */
export function whyStuck(member: Member, now: number): string | null {
  const { name, pod } = member;
  if (pod === null) return null;
  if (crashed(member)) return `${name} keeps crashing`;
  if (unscheduled(pod) !== null)
    return now - parseTime(pod.metadata.creationTimestamp) < UNSCHEDULABLE_MS ? null : `${name} cannot be scheduled`;
  const failure = startFailureOf(pod);
  const mayRecover =
    failure === 'CrashLoopBackOff' && containersOf(pod).every(({ status }) => (status?.restartCount ?? 0) < CRASH_LOOP);
  return failure === undefined || mayRecover ? null : `${name} is in ${failure}`;
}
