// Examines databases as a person on call would: reads their logs, tries them as a client, and looks for what changed.
import { type Context, unlessCancelled } from '../../base/context.ts';
import { isOwnedBy } from '../../base/facts/owner.ts';
import { isTerminating } from '../../base/facts/pod-facts.ts';
import { nodeLost } from '../../base/facts/pod-gates.ts';
import { reportsOf } from '../../base/facts/reports.ts';
import type { Observed, Pod, StatefulSet } from '../../base/observed.ts';
import { subjectOf } from '../../base/subject.ts';
import type { ProbeStep, Triage } from '../../base/triage.ts';
import { World } from '../../base/world.ts';
import { managedBy } from '../../databases/day-two.ts';
import type { DataProfile } from '../../databases/profile.ts';
import { seemsLost } from '../../members/logs.ts';
import { accessTo } from '../../members/query-set.ts';
import { containerFor } from '../../members/select.ts';
import { openSession } from '../../members/session.ts';
import { profileIn } from '../coverage.ts';
import { withoutOwnRejections } from './client-errors.ts';
import { withoutService } from './client-steps.ts';
import { clientsIn, serverLogins } from './logins.ts';
import { probe, type Target } from './probe.ts';
import { readChanges } from './read-changes.ts';
import { readTimedLogs } from './read-logs.ts';
import { possibleClients, readSettings, settingKeysOf, sourcesIn } from './read-settings.ts';
import { isServing, routesTo } from './routes.ts';

const AT_ONCE = 4;
const MAX_MEMBERS = 5;
const MAX_ROUTES = 3;

/** The members to examine: the leader, then those in trouble, then the others. */
function sampleOf(members: readonly Pod[], set: StatefulSet, world: World): readonly Pod[] {
  const leader = reportsOf(set, world)?.members.find(({ role }) => role === 'leader')?.name;
  const rank = (pod: Pod): number => (pod.metadata.name === leader ? 0 : isServing(pod) ? 2 : 1);
  return members
    .filter((pod) => !nodeLost(pod, world) && !seemsLost(pod))
    .toSorted((a, b) => rank(a) - rank(b))
    .slice(0, MAX_MEMBERS);
}

type Plan = Pick<Target, 'driver' | 'routes' | 'clients' | 'logins'>;

/** Resolves with the reason if nothing can be probed. */
async function probeSet(
  set: StatefulSet,
  profile: DataProfile,
  sample: readonly Pod[],
  plan: Plan,
  context: Context,
  world: World,
): Promise<Pick<Triage, 'steps' | 'counted'> | string> {
  const data = reportsOf(set, world);
  const found = await accessTo(
    subjectOf('StatefulSet', set),
    world.observed,
    { ...context, hanging: undefined },
    profile,
  );
  if (found === undefined || data === undefined) return 'no member is running';
  const session = await openSession(found.access, 'query');
  const members = session.members.filter(
    ({ pod, container }) =>
      sample.includes(pod) &&
      !isTerminating(pod) &&
      pod.status.containerStatuses?.some(({ name, state }) => name === container.name && state?.running),
  );
  return members.length === 0 ? 'no member is running' : probe({ ...plan, session, members, data }, context, world);
}

interface Examined {
  readonly triage: Triage;
  /** They are kept in order to mask them. */
  readonly passwords: readonly string[];
}

async function examine(set: StatefulSet, profile: DataProfile, context: Context, world: World): Promise<Examined> {
  const { namespace = '', name = '' } = set.metadata;
  const members = world.observed.pods.filter((pod) => isOwnedBy(pod, set));
  const sample = sampleOf(members, set, world);
  const driver = managedBy(profile.name)?.diagnosis?.client;
  const all = driver === undefined ? [] : routesTo(members, driver.port, world);
  // A Service usually has the StatefulSet's name, and clients go on using that after it has been deleted.
  const isGone = world.sees('services') && world.get('Service', namespace, name) === undefined;
  const services = [...all.map(({ service }) => service), ...(isGone ? [name] : [])];
  const others = driver === undefined ? [] : possibleClients(members, services, world);
  // The logs are read first, so that they do not show this run's own attempts.
  const [settings, ...read] = await Promise.all([
    readSettings(context.client, namespace, [set, ...others].flatMap(settingKeysOf)),
    ...sample.map((pod) => readTimedLogs(context, pod, containerFor(set, profile)?.name, world)),
  ]);
  const sources = sourcesIn(settings);
  const clients = driver === undefined ? [] : others.flatMap((pod) => clientsIn(pod, services, driver, sources));
  const logins = driver === undefined ? [] : serverLogins(set, profile, driver, sources);
  const routes = all.filter((route, at) => at < MAX_ROUTES || clients.some(({ service }) => service === route.service));
  const keys = [set, ...clients.map(({ pod }) => pod)].flatMap(settingKeysOf);
  const used = new Map([...settings].filter(([key]) => keys.includes(key)));
  const [probed, { changes, unread }] = await Promise.all([
    probeSet(set, profile, sample, { driver, routes, clients, logins }, context, world).catch(
      ({ message }: Error) => message,
    ),
    readChanges(context.client, set, { members, used }, world),
  ]);
  const { steps, counted } = typeof probed === 'string' ? { steps: [], counted: [] } : probed;
  const noRoute =
    driver === undefined ? `profile ${profile.name} has no client` : `no Service leads to port ${driver.port}`;
  const message = typeof probed === 'string' ? probed : routes.length === 0 ? noRoute : undefined;
  const skipped: readonly ProbeStep[] =
    message === undefined
      ? []
      : [{ step: 'connect', outcome: 'not-tried', pod: '', target: `StatefulSet ${name}`, message }];
  const logs = read.flat();
  const triage: Triage = {
    namespace,
    set: name,
    profile: profile.name,
    steps: [...steps, ...(isGone ? withoutService(name, clients) : []), ...skipped],
    logs: logs.filter((log) => typeof log !== 'string'),
    counted,
    changes,
    unread: [...new Set(logs.filter((log) => typeof log === 'string')), ...unread],
  };
  return {
    triage: withoutOwnRejections(triage, world),
    passwords: [...logins, ...clients.flatMap(({ login }) => login ?? [])].map((each) => each.password),
  };
}

/** Adds a `Triage` for each StatefulSet with a profile. A client without `logs` cannot reach kubelets, and gets none. */
export async function withTriage(
  observed: Observed,
  sets: readonly StatefulSet[],
  context: Context,
): Promise<Observed> {
  if (context.client.logs === undefined) return observed;
  const world = new World(observed, context.clock.now());
  const databases = sets.flatMap((set) => {
    const profile = profileIn(set, world);
    return profile === undefined || set.spec.replicas === 0 ? [] : [{ set, profile }];
  });
  const results: Examined[] = [];
  for (let at = 0; at < databases.length; at += AT_ONCE) {
    const batch = databases.slice(at, at + AT_ONCE).map(({ set, profile }) => examine(set, profile, context, world));
    results.push(...(await unlessCancelled(context.signal, Promise.all(batch))));
  }
  return {
    ...observed,
    triage: results.map(({ triage }) => triage),
    secretValues: [...(observed.secretValues ?? []), ...results.flatMap(({ passwords }) => passwords)],
  };
}
