import { rfc3339 } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { ContainerLog, Evidence } from '../base/evidence.ts';
import { lastExit } from '../base/facts/exits.ts';
import { LOG_TAIL_LINES } from '../base/facts/output.ts';
import { containersOf, isReady, isTerminating, unreadyFor } from '../base/facts/pod-facts.ts';
import {
  isAboutEarlierPod,
  isRecentWarning,
  isRemoval,
  onePerPod,
  podNamesInEvents,
  RECENT_MS,
  recentRemovals,
  sinceRestart,
} from '../base/facts/pod-history.ts';
import { setFacts } from '../base/facts/set-facts.ts';
import { neverStarted } from '../base/facts/start-failures.ts';
import { isWorkload, lacksPods, podControllersOf, podsOfSubject } from '../base/facts/workloads.ts';
import { type Finding, isUnsolved } from '../base/finding.ts';
import type { Condition, Pod } from '../base/observed.ts';
import { type Subject, sameSubject, subjectKey } from '../base/subject.ts';
import { counted, namesOf } from '../base/text.ts';
import type { TimedEvent, World } from '../base/world.ts';

/**
 * Selects the objects and logs to show as evidence, and quotes them. The selection has no special cases for individual
 * causes.
 */

/**
 * The maximum number of pods that are quoted for one workload. More would add little, because a workload's pods usually
 * fail in the same way.
 */
const MAX_PODS_PER_OBJECT = 3;
const MAX_PODS = 12;
const MAX_EVENTS = 8;
const MAX_EVENTS_PER_REASON = 3;
const MAX_EARLIER_ERRORS = 5;

const LOOKS_LIKE_ERROR = /\b(fatal|panic|error|exception|caused by|denied|cannot|failed)\b|\w(Error|Exception)\b/i;
/** Conditions for which True is the unhealthy status. */
const BAD_WHEN_TRUE = /Pressure$|Failure|Failed$|Remaining$|Error$|Unavailable$|^DisruptionTarget$|^PodResizePending$/;
/**
 * Matches the reasons whose messages are not worth quoting, as they only repeat which containers or pods are not ready.
 */
const UNINFORMATIVE =
  /^(ContainersNot(Ready|Initialized)|PodFailed|PodCompleted|MinimumReplicasUnavailable|CrashLoopBackOff)$/;

const hasRestarted = (pod: Pod, world: World): boolean =>
  containersOf(pod).some(({ status }) => status !== undefined && sinceRestart(status, world) !== undefined);

/** Whether a pod is in trouble. A Failed pod counts only until it has been unready for RECENT_MS. */
function isTroubled(pod: Pod, world: World): boolean {
  if (pod.status.phase === 'Succeeded') return false;
  if (pod.status.phase === 'Failed') return !(unreadyFor(pod, world) > RECENT_MS);
  return !isReady(pod) || isTerminating(pod) || hasRestarted(pod, world);
}

const subjectsIn = (findings: readonly Finding[]): readonly Subject[] =>
  findings.flatMap(({ subject, because }) => [subject, ...subjectsIn(because)]);

const unique = (subjects: readonly Subject[]): Subject[] => [
  ...new Map(subjects.map((each) => [subjectKey(each), each])).values(),
];

/** Returns a workload's troubled pods, including those that have since been deleted. */
function troubledPods(subject: Subject, world: World): readonly Subject[] {
  const pods = podsOfSubject(subject, world).filter((pod) => isTroubled(pod, world));
  const removed =
    isWorkload(subject) || subject.kind === 'Pod'
      ? recentRemovals(subject, world).map(({ event }) => event.involvedObject.name ?? '')
      : [];
  const isSuspect = (name: string): boolean => {
    const pod = world.pod(subject.namespace, name);
    const warnings = world
      .events('Pod', subject.namespace, name)
      .filter((event) => isRecentWarning(event, world) && isAboutEarlierPod(event, pod));
    // Warnings about old pods remain after a rollout. They count only if the workload lacks pods, or if the pod keeps
    // being recreated.
    return warnings.length > 0 && (pod === undefined ? lacksPods(subject, world) : onePerPod(warnings).length > 2);
  };
  const vanished = isWorkload(subject) ? podNamesInEvents(subject, world).filter(isSuspect) : [];
  return unique(
    [...namesOf(pods), ...removed, ...vanished].map((name) => ({ kind: 'Pod', namespace: subject.namespace, name })),
  );
}

/**
 * Selects the objects whose status, events and logs are quoted:
 * - The objects named in `findings`. Findings with the severity `risk` or `note` are ignored.
 * - The troubled pods of the objects being explained (`roots`), even if no finding names them.
 *
 * Pods beyond the limits are returned in `omitted`.
 */
export function evidenceSubjects(roots: readonly Subject[], findings: readonly Finding[], world: World) {
  const named = subjectsIn(findings.filter((finding) => isUnsolved(finding) || finding.severity === 'warning'));
  const controllers = named
    .filter(({ kind }) => kind === 'Deployment')
    .flatMap((each) => podControllersOf(each, world).slice(0, 1));
  const troubled = roots.map((root) => troubledPods(root, world));
  const isNamed = (pod: Subject): boolean => named.some((each) => sameSubject(each, pod));
  const sampled = troubled.flatMap((pods) =>
    [...pods.filter(isNamed), ...pods.filter((pod) => !isNamed(pod))].slice(0, MAX_PODS_PER_OBJECT),
  );
  const namedPods = named.filter(({ kind }) => kind === 'Pod');
  const pods = unique([...namedPods, ...sampled]).slice(0, MAX_PODS);
  return {
    pods,
    others: unique([...named.filter(({ kind }) => kind !== 'Pod'), ...controllers]),
    omitted: unique([...namedPods, ...troubled.flat()]).filter((pod) => !pods.some((each) => sameSubject(each, pod))),
  };
}

/** Chooses which container logs to read. `previous` means the same as in `kubectl logs --previous`. */
export function runsToRead(
  pod: Pod,
  world: World,
): readonly { readonly container: string; readonly previous: boolean }[] {
  return containersOf(pod).flatMap(({ spec, status, init }) => {
    if (status === undefined) return [];
    const { running, terminated } = status.state ?? {};
    const hasCompleted = terminated?.exitCode === 0 && (init || (pod.spec.restartPolicy ?? 'Always') !== 'Always');
    if (hasCompleted) return [];
    const last = status.lastState?.terminated;
    const current =
      terminated === undefined
        ? running !== undefined && (!status.ready || isTerminating(pod))
        : !neverStarted(terminated);
    const previous =
      last !== undefined && !neverStarted(last) && (!status.ready || sinceRestart(status, world) !== undefined);
    return [...(previous ? [true] : []), ...(current ? [false] : [])].map((each) => ({
      container: spec.name,
      previous: each,
    }));
  });
}

function logEvidence(subject: Subject, log: ContainerLog, world: World): Evidence {
  const { container, previous } = log;
  if ('error' in log)
    return { subject, kind: 'unavailable', what: 'log', container, message: world.quoteInline(log.error) };
  const text = world.quote(log.text).trimEnd();
  const lines = text === '' ? [] : text.split('\n');
  const earlierErrors = lines
    .slice(0, -LOG_TAIL_LINES)
    .filter((line) => LOOKS_LIKE_ERROR.test(line) && !/^\s+at /.test(line));
  return {
    subject,
    kind: 'log',
    container,
    previous,
    lines: lines.slice(-LOG_TAIL_LINES),
    earlierErrors: earlierErrors.slice(-MAX_EARLIER_ERRORS),
  };
}

function containerEvidence(subject: Subject, pod: Pod, world: World): readonly Evidence[] {
  const runs = runsToRead(pod, world);
  return containersOf(pod).flatMap(({ spec: { name: container }, status }) => {
    if (status === undefined) return [];
    const items: Evidence[] = [];
    const { waiting, terminated } = status.state ?? {};
    if (waiting?.message && !UNINFORMATIVE.test(waiting.reason ?? ''))
      items.push({
        subject,
        kind: 'status',
        field: `container ${container}`,
        reason: waiting.reason ?? '',
        message: world.quote(waiting.message),
      });
    const exit = lastExit(status);
    if (exit !== null && (neverStarted(exit) || runs.some((run) => run.container === container))) {
      const { exitCode, reason = '', message = '', finishedAt } = exit;
      items.push({
        subject,
        kind: 'termination',
        container,
        exitCode,
        reason,
        message: world.quote(message).trimEnd(),
        ...(finishedAt && { time: finishedAt }),
      });
    }
    const logs = (world.observed.logs ?? []).filter(
      (log) => log.namespace === subject.namespace && log.pod === subject.name && log.container === container,
    );
    // A crashing container logs the same error each time, so normally show only the log of the run that just ended. But
    // that log may be empty if the container restarted after the pod was listed. In that case, show both the current
    // and the previous log.
    const latest = terminated && logs.find((log) => !log.previous && 'text' in log && log.text.trim() !== '');
    return [...items, ...(latest ? [latest] : logs).map((log) => logEvidence(subject, log, world))];
  });
}

function statusEvidence(subject: Subject, { status }: KubeObject, world: World): readonly Evidence[] {
  const conditions = ((status?.conditions ?? []) as readonly Condition[])
    .filter(({ type, status: value }) => (BAD_WHEN_TRUE.test(type) ? value === 'True' : value !== 'True'))
    .map(({ type, reason = '', message }) => ({ field: `condition ${type}`, reason, message }));
  const own = { field: 'status', reason: String(status?.reason ?? ''), message: status?.message as string | undefined };
  return [own, ...conditions].flatMap(({ field, reason, message }) =>
    !message || UNINFORMATIVE.test(reason)
      ? []
      : [{ subject, kind: 'status' as const, field, reason, message: world.quote(message).trimEnd() }],
  );
}

/**
 * Returns the subject's recent Warning events, oldest first. Identical events are merged, even if some belong to an
 * earlier pod with the same name.
 */
function eventEvidence(subject: Subject, object: KubeObject | undefined, world: World): readonly Evidence[] {
  const set = subject.kind === 'StatefulSet' ? world.statefulSet(subject.namespace, subject.name) : undefined;
  const hasAllPods = set !== undefined && setFacts(set, world).members.every(({ pod }) => pod !== null);
  const all = world
    .events(subject.kind, subject.namespace, subject.name)
    .filter((event) => isRecentWarning(event, world) && !(hasAllPods && event.reason === 'FailedCreate'));
  const isCurrent = ({ event }: TimedEvent): boolean =>
    object !== undefined && (event.involvedObject.uid ?? object.metadata.uid) === object.metadata.uid;
  // The list includes events of earlier pods with the same name. If the current pod has warnings of its own, drop those
  // earlier events, except for evictions and rejections.
  const hasOwn = all.some(isCurrent);
  const relevant = all.filter((event) => isCurrent(event) || (subject.kind === 'Pod' && (!hasOwn || isRemoval(event))));
  const merged = new Map<string, { readonly event: TimedEvent; count: number }>();
  for (const event of relevant) {
    const key = `${event.reason} ${event.message}`;
    const known = merged.get(key);
    if (known === undefined) merged.set(key, { event, count: event.count });
    else known.count += event.count;
  }
  // Limit the events for each reason, so that many events with one reason do not push out the events with other
  // reasons.
  return [...merged.values()]
    .filter(
      ({ event }, index, entries) =>
        entries.slice(0, index).filter((newer) => newer.event.reason === event.reason).length < MAX_EVENTS_PER_REASON,
    )
    .slice(0, MAX_EVENTS)
    .sort((a, b) => a.event.at - b.event.at)
    .map(({ event, count }) => ({
      subject,
      kind: 'event',
      reason: world.quoteInline(event.reason),
      message: world.quote(event.message).trimEnd(),
      count,
      time: rfc3339(event.at),
      deletedPod: !isCurrent(event),
    }));
}

/** The evidence about `subject`. `roots` are the objects that were explained: the subject itself, or a namespace's content. */
export function evidenceOf(
  subject: Subject,
  roots: readonly Subject[],
  findings: readonly Finding[],
  world: World,
): readonly Evidence[] {
  const { pods, others, omitted } = evidenceSubjects(roots, findings, world);
  const items = [...pods, ...others].flatMap((each) => {
    const object = world.find(each);
    const pod = each.kind === 'Pod' ? world.pod(each.namespace, each.name) : undefined;
    const events = eventEvidence(each, object, world);
    const isNew = (item: Evidence): boolean =>
      item.kind !== 'status' || !events.some((event) => event.kind === 'event' && item.message.endsWith(event.message));
    const own = [
      ...(object === undefined ? [] : statusEvidence(each, object, world)),
      ...(pod === undefined ? [] : containerEvidence(each, pod, world)),
    ];
    return [...own.filter(isNew), ...events];
  });
  const { events } = world.observed.unseen;
  if (events !== undefined && pods.length + others.length > 0)
    items.push({ subject, kind: 'unavailable', what: 'events', message: events });
  if (omitted.length > 0)
    items.push({
      subject,
      kind: 'unavailable',
      what: 'pods',
      message: `${counted(omitted.length, 'more pod')} not shown`,
    });
  return items;
}
