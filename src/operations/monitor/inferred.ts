// Infers a member's history from pod conditions and events, for the time before recording began.
import { parseTime } from '../../base/time.ts';
import { conditionOf, containersOf, deletionRequestedAt, isTerminating } from '../base/facts/pod-facts.ts';
import type { Event, Pod } from '../base/observed.ts';
import { timed } from '../base/world.ts';
import type { PodSample } from './recorder.ts';
import type { Sample } from './recording.ts';
import type { MemberNow } from './set-state.ts';
import type { MemberInterval } from './types.ts';

type Change = readonly [atMs: number, state: MemberInterval['state']];

/**
 * Infers a pod's state changes. A pod records only the last change of each condition. Its state is therefore unknown
 * from the start of its containers until the last change of its Ready condition.
 */
function changesOf(pod: Pod, now: MemberInterval['state']): readonly Change[] {
  const changes: Change[] = [[parseTime(pod.metadata.creationTimestamp), 'pending']];
  const [scheduled, ready] = [conditionOf(pod, 'PodScheduled'), conditionOf(pod, 'Ready')];
  if (pod.spec.nodeName) {
    const statuses = containersOf(pod).flatMap(({ status, init }) => (init ? [] : [status]));
    const starts = statuses.map((each) => (each?.restartCount === 0 ? parseTime(each.state?.running?.startedAt) : NaN));
    const startedMs = Math.min(...starts);
    const boundMs = parseTime(scheduled?.lastTransitionTime ?? pod.metadata.creationTimestamp);
    changes.push([boundMs, Number.isNaN(startedMs) && now !== 'starting' ? 'unknown' : 'starting']);
    changes.push([startedMs, 'unknown']);
    // If the node is lost, the pod's status went stale at an unknown time.
    const known = ready?.status !== 'True' ? 'not-ready' : now === 'lost' ? 'unknown' : 'ready';
    if (now !== 'starting') changes.push([parseTime(ready?.lastTransitionTime), known]);
  }
  if (isTerminating(pod)) changes.push([deletionRequestedAt(pod), 'leaving']);
  let latestMs = -Infinity;
  return changes.flatMap(([atMs, state]): Change[] => {
    if (Number.isNaN(atMs)) return [];
    latestMs = Math.max(latestMs, atMs);
    return [[latestMs, state]];
  });
}

/**
 * Infers from events when earlier pods with this member's name existed. Each interval runs from a pod's first event to
 * its last. The pod's state during that time is unknown.
 */
function earlierPods({ name, pod }: MemberNow, events: readonly Event[]): readonly MemberInterval[] {
  const found = new Map<string, MemberInterval>();
  for (const event of events) {
    const { kind, name: subject, uid } = event.involvedObject;
    if (kind !== 'Pod' || subject !== name || uid === undefined || uid === pod?.metadata.uid) continue;
    const { at } = timed(event);
    const { fromMs = at, toMs = at, node = event.source?.host } = found.get(uid) ?? {};
    const first = parseTime(event.firstTimestamp) || at;
    found.set(uid, { fromMs: Math.min(fromMs, first), toMs: Math.max(toMs, at), state: 'unknown', node, pod: uid });
  }
  return [...found.values()].sort((a, b) => a.fromMs - b.fromMs);
}

/**
 * Extends the history backwards from each sample of a Ready pod, to the time at which the pod became Ready. An interval
 * never reaches back past the previous sample.
 */
export const readyBefore = (samples: readonly Sample<PodSample>[]): MemberInterval[] =>
  samples.flatMap(({ atMs: toMs, value }, index): MemberInterval[] => {
    if (value?.readySinceMs === undefined) return [];
    const fromMs = Math.max(value.readySinceMs, samples[index - 1]?.atMs ?? 0);
    return [
      { fromMs, toMs, state: 'ready', node: value.node, pod: value.uid, revision: value.revision, inferred: true },
    ];
  });

/** Infers a member's state intervals up to `nowMs`, oldest first. */
export function inferredIntervals(member: MemberNow, events: readonly Event[], nowMs: number): MemberInterval[] {
  const { pod, revision } = member;
  const changes = pod === null ? [] : changesOf(pod, member.state);
  const own = changes.map(([fromMs, state], index): MemberInterval => {
    const node = state === 'pending' ? undefined : pod?.spec.nodeName;
    return { fromMs, toMs: changes[index + 1]?.[0] ?? nowMs, state, node, pod: pod?.metadata.uid, revision };
  });
  const all = [...earlierPods(member, events), ...own];
  return all
    .map((each, index) => ({ ...each, toMs: Math.min(each.toMs, all[index + 1]?.fromMs ?? nowMs), inferred: true }))
    .filter(({ fromMs, toMs }) => toMs > fromMs);
}
