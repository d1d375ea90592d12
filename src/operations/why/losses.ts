// What is lost when pods and claims are deleted, judged from the pods' volumes and from what the members report.
import { policySpec } from '../base/data-policy.ts';
import { mountHolding, outlivesPod, withPodSpec } from '../base/facts/lasting.ts';
import { setOf } from '../base/facts/owner.ts';
import { policyOf } from '../base/facts/policy.ts';
import { reportOf, reportsOf } from '../base/facts/reports.ts';
import { setFacts } from '../base/facts/set-facts.ts';
import type { Pod, StatefulSet } from '../base/observed.ts';
import { listed } from '../base/text.ts';
import type { World } from '../base/world.ts';
import { dataLossOf } from '../databases/data-loss.ts';
import { restartOf } from '../databases/day-two.ts';
import { partnersOf, roleOf } from '../databases/roles.ts';
import { driverOf } from '../members/driver.ts';
import { unsafeToRestart } from '../members/may-stop.ts';
import { responds } from '../members/verdicts.ts';
import { profileIn } from './coverage.ts';

/** Wraps a pod's spec in a StatefulSet, because the functions that recognize databases take a StatefulSet. */
export function asSet(pod: Pod, world: World): StatefulSet {
  const set = setOf(pod, world) ?? ({ metadata: pod.metadata, spec: { template: {} } } as StatefulSet);
  return withPodSpec(set, pod);
}

/** Whether any of the pod's regular containers has ever started. If none has, the pod has no data to lose. */
const hasRun = ({ status }: Pod): boolean =>
  status.containerStatuses?.some(
    ({ state, lastState }) => (state?.running ?? state?.terminated ?? lastState?.terminated) !== undefined,
  ) ?? false;

const isRunning = ({ status }: Pod): boolean => status.containerStatuses?.some(({ state }) => state?.running) ?? false;

export type Fate = 'kept' | 'lost' | 'unknown';

/** What becomes of the files of a pod that is deleted while its claims stay. */
export function fateOfFiles(pod: Pod, world: World): Fate {
  if (!hasRun(pod)) return 'kept';
  if (reportOf(pod, world)?.mayStop?.why?.reason === 'DataOutsideVolume') return 'lost';
  const set = asSet(pod, world);
  if (roleOf(set, world) !== null) {
    const loss = dataLossOf(set, world);
    if (loss === null) return 'kept';
    return loss.storage === 'unknown' || loss.caveat !== undefined ? 'unknown' : 'lost';
  }
  const directory = reportOf(pod, world)?.directory;
  if (directory === undefined)
    return pod.spec.volumes?.some((each) => each.emptyDir ?? each.ephemeral) ? 'unknown' : 'kept';
  const mounts = pod.spec.containers.flatMap((container) => mountHolding(directory, container) ?? []);
  return mounts.some(({ name }) => outlivesPod(name, set)) ? 'kept' : 'lost';
}

/** What becomes of the data that a pod holds in memory when its processes stop. */
export function fateOfMemory(pod: Pod, world: World): Fate {
  if (!isRunning(pod) || world.observed.written) return 'kept';
  const persistent = reportOf(pod, world)?.persistent;
  if (typeof persistent === 'boolean') return persistent ? 'kept' : 'lost';
  const database = roleOf(asSet(pod, world), world);
  return persistent === null || (database?.storesData && database.storage.oftenEphemeral) ? 'unknown' : 'kept';
}

/** Whether the pod runs a server that can be asked what a restart would lose or undo. */
export function hasRestartChecks(pod: Pod, world: World): boolean {
  const set = setOf(pod, world);
  const profile = set && profileIn(set, world);
  if (profile === undefined || !isRunning(pod) || !responds(reportOf(pod, world))) return false;
  const { settings, nextStart } = restartOf(profile.name);
  return (settings ?? nextStart) !== undefined && driverOf(profile).runsScripts;
}

/** What a restart would lose or undo in the server itself, such as MEMORY tables or settings made at run time. */
export function effectsOfRestart(pod: Pod, world: World): readonly string[] {
  if (!hasRestartChecks(pod, world)) return [];
  const { namespace, name } = pod.metadata;
  const found = world.observed.restartEffects?.[`${namespace}/${name}`];
  return (
    found?.map((effect) => world.quoteInline(effect)) ?? [
      'the effects of a restart on the running server were not checked; "perdure why" checks them',
    ]
  );
}

/** Returns the reason why the database needs this member now, if it does. */
export function whyNeeded(set: StatefulSet, member: string, world: World): string | undefined {
  const data = reportsOf(set, world);
  const needed = data && unsafeToRestart(data, policySpec(policyOf(set, world)).maxLag);
  const why = needed?.find(({ name }) => name === member)?.why;
  return why && world.quoteInline(why.message);
}

/**
 * Describes the risk to the database if the members listed in `emptied` come back without data. Returns undefined if
 * there are no other members. Also returns undefined if another member is the leader and the database can spare the
 * listed members.
 */
export function threatToPeers(set: StatefulSet, emptied: readonly string[], world: World): string | undefined {
  const peers = [set, ...partnersOf(set, world)]
    .flatMap((each) => setFacts(each, world).members.map(({ name }) => name))
    .filter((name) => !emptied.includes(name));
  if (peers.length === 0) return undefined;
  const data = reportsOf(set, world);
  const members = data?.members ?? [];
  const leaders = members.filter(({ role }) => role === 'leader');
  const isCovered = (name: string): boolean => {
    const own = members.find((each) => each.name === name);
    if (own?.role === 'leader' || whyNeeded(set, name, world) !== undefined) return false;
    return leaders.some((leader) => peers.includes(leader.name) && leader.shard === own?.shard);
  };
  const exposed = emptied.filter((name) => !isCovered(name));
  if (exposed.length === 0) return undefined;
  const database = roleOf(set, world);
  // An empty member can wipe the others only by becoming their leader. A quorum-based database would not elect it, and
  // some databases have no leader at all. In both cases, only the member's own data is at risk.
  if (data?.votes || database?.votes || database?.hasLeader === false)
    return `${listed(exposed)} may hold data that no other member has`;
  const leader = leaders.find(({ name }) => exposed.includes(name));
  const who = leader ? `${leader.name} is the leader` : `${listed(exposed)} may be the leader or the only current copy`;
  return `${who}, and an empty leader can empty ${listed(peers)} too`;
}
