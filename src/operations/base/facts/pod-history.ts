import { parseTime } from '../../../base/time.ts';
import type { ContainerStatus, Pod } from '../observed.ts';
import type { Subject } from '../subject.ts';
import type { TimedEvent, World } from '../world.ts';
import { setFacts } from './set-facts.ts';
import { podControllersOf } from './workloads.ts';

/** Kubernetes keeps events for an hour by default. */
export const RECENT_MS = 3_600_000;
const RESTART_MEMORY_MS = 24 * RECENT_MS;

/** Reasons with which a kubelet's admission rejects a pod that was bound to its node. */
const REJECTED =
  /^(OutOf.+|SysctlForbidden|AppArmor|NodeAffinity|NodePorts|NodeName|NodeShutdown|TaintToleration|TopologyAffinityError|SMTAlignmentError|UnexpectedAdmissionError|PodOS\w+|InvalidNodeInfo|PodFeatureUnsupported)$/;

/** The event says that a kubelet evicted or rejected a pod. */
export const isRemoval = ({ reason }: TimedEvent): boolean => reason === 'Evicted' || REJECTED.test(reason);

export const isRecentWarning = ({ event, at }: TimedEvent, world: World): boolean =>
  event.type === 'Warning' && world.now - at < RECENT_MS;

/**
 * Milliseconds since the container last exited and was restarted; undefined if that did not happen within the last day.
 */
export function sinceRestart({ restartCount, lastState }: ContainerStatus, world: World): number | undefined {
  const age = world.now - parseTime(lastState?.terminated?.finishedAt);
  return restartCount > 0 && age < RESTART_MEMORY_MS ? age : undefined;
}

/** What follows the controller's name in a pod's name: a completion index, if any, and a random suffix. */
const GENERATED_SUFFIX = /^(\d+-)?[a-z0-9]{5}$/;

/** The names of a workload's current and former pods. Randomly generated names are collected from events. */
export function podNamesInEvents(workload: Subject, world: World): readonly string[] {
  const { kind, namespace, name } = workload;
  if (kind === 'Pod') return [name];
  const set = kind === 'StatefulSet' ? world.statefulSet(namespace, name) : undefined;
  if (set !== undefined) return setFacts(set, world).members.map((member) => member.name);
  const prefixes = podControllersOf(workload, world).map((controller) => `${controller.name}-`);
  const names = world.observed.events.flatMap(({ involvedObject: about }) =>
    about.kind === 'Pod' && about.namespace === namespace ? (about.name ?? []) : [],
  );
  return [...new Set(names)].filter((pod) =>
    prefixes.some((prefix) => pod.startsWith(prefix) && GENERATED_SUFFIX.test(pod.slice(prefix.length))),
  );
}

export const isAboutEarlierPod = ({ event }: TimedEvent, pod: Pod | undefined): boolean =>
  pod === undefined || (event.involvedObject.uid !== undefined && event.involvedObject.uid !== pod.metadata.uid);

/** The newest event for each pod UID. `events` must be sorted newest first. */
export function onePerPod(events: readonly TimedEvent[]): readonly TimedEvent[] {
  const byPod = new Map<string | undefined, TimedEvent>();
  for (const each of events)
    if (!byPod.has(each.event.involvedObject.uid)) byPod.set(each.event.involvedObject.uid, each);
  return [...byPod.values()];
}

/**
 * Finds a workload's pods that a kubelet recently evicted or rejected. Returns one event for each, newest first. If
 * `workload` is itself a pod, the search includes earlier pods of the same name.
 */
export function recentRemovals(workload: Subject, world: World): readonly TimedEvent[] {
  const createdAt = workload.kind === 'Pod' ? 0 : parseTime(world.find(workload)?.metadata.creationTimestamp);
  return podNamesInEvents(workload, world)
    .flatMap((pod) => onePerPod(world.events('Pod', workload.namespace, pod).filter(isRemoval)))
    .filter(({ at }) => world.now - at < RECENT_MS && !(at < createdAt))
    .sort((a, b) => b.at - a.at);
}
