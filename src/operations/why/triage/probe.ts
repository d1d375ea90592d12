// Runs the probes of one database, from its running members.
import { parseTime } from '../../../base/time.ts';
import { type Context, pause } from '../../base/context.ts';
import type { MemberFacts, SetDataFacts } from '../../base/member-facts.ts';
import type { ProbeStep, Triage } from '../../base/triage.ts';
import type { World } from '../../base/world.ts';
import { ATTEMPT_TIMEOUT_MS, type ClientDriver } from '../../databases/client-driver.ts';
import type { Peer, Session } from '../../databases/driver.ts';
import { assessData } from '../../members/assess.ts';
import { hasPassword } from '../../members/command.ts';
import { responds } from '../../members/verdicts.ts';
import { knock, type Prober } from './attempts.ts';
import { tryAsClient } from './client-steps.ts';
import type { ClientPod, Login } from './logins.ts';
import { probeMember } from './member-probes.ts';
import { watchErrorCounts } from './read-logs.ts';
import { type AccountFacts, excuseFor, isRestricted } from './restrictions.ts';
import { deniedBy, type Route } from './routes.ts';

const MAX_PEERS = 2;
const RETRY_AFTER_MS = 1000;

export interface Target {
  readonly session: Session;
  /** The members whose database container runs. */
  readonly members: readonly Peer[];
  readonly data: SetDataFacts;
  readonly driver: ClientDriver | undefined;
  readonly routes: readonly Route[];
  readonly clients: readonly ClientPod[];
  readonly logins: readonly Login[];
}

const reportOf = ({ data }: Target, { name }: Peer): MemberFacts | undefined =>
  data.members.find((each) => each.name === name);

/** Whether Perdure's own query logged in with the password that the Secret holds now. */
function usedCurrentPassword({ session, logins }: Target, { pod, container }: Peer, world: World): boolean {
  const name = logins.find(({ isAdmin }) => isAdmin)?.secret;
  const secret = world.observed.referenced?.find((each) => each.kind === 'Secret' && each.name === name);
  const { state } = pod.status.containerStatuses?.find((each) => each.name === container.name) ?? {};
  const isOverridden = hasPassword(session.connection) || session.connection.username !== undefined;
  return !isOverridden && (secret?.writtenAt ?? 0) <= parseTime(state?.running?.startedAt);
}

/** A member that has rejected Perdure's query is not asked again, because that would be another failed login. */
async function accountFacts(target: Target, { session, driver, from }: Prober, world: World): Promise<AccountFacts> {
  const silent = reportOf(target, from)?.silent;
  const isNeeded = driver.needsHandshake || target.logins.length > 0 || target.clients.some(({ login }) => login);
  const restrictions =
    driver.restrictions === undefined || silent !== undefined || !isNeeded
      ? undefined
      : await session.exec(from, driver.restrictions, { timeoutMs: ATTEMPT_TIMEOUT_MS }).catch(() => undefined);
  return { restrictions, adminError: usedCurrentPassword(target, from, world) ? silent : undefined };
}

/** Connects to the members that are known to be up, the leader first. */
async function tryPeers(target: Target, prober: Prober, world: World): Promise<readonly ProbeStep[]> {
  const { from, driver } = prober;
  const declares = from.container.ports?.some(({ containerPort }) => containerPort === driver.peerPort);
  const port = driver.peerPort === undefined ? target.routes[0]?.targetPort : declares ? driver.peerPort : undefined;
  if (port === undefined || target.data.independent) return [];
  const leads = (peer: Peer): number => Number(reportOf(target, peer)?.role === 'leader');
  const peers = target.members
    .filter((peer) => peer !== from && responds(reportOf(target, peer)) && reportOf(target, peer)?.listening !== false)
    .toSorted((a, b) => leads(b) - leads(a));
  const steps = peers.slice(0, MAX_PEERS).map(async ({ name, pod }): Promise<ProbeStep> => {
    const result = await knock(prober, { host: pod.status.podIP ?? '', port });
    const denial = result.outcome === 'failed' ? deniedBy(from.pod, pod, port, world) : undefined;
    return {
      step: 'peer',
      pod: from.name,
      target: `${name} port ${port}`,
      ...result,
      ...(denial && { message: `${result.message}; ${denial} denies the connection` }),
      affects: 'unknown',
    };
  });
  return Promise.all(steps);
}

export async function probe(
  target: Target,
  context: Context,
  world: World,
): Promise<Pick<Triage, 'steps' | 'counted'>> {
  const { session, members, driver, routes } = target;
  // Clients write to the leader, and a member can reach itself whatever the NetworkPolicies say.
  const score = (peer: Peer): number =>
    4 * Number(peer.ready) +
    2 * Number(responds(reportOf(target, peer))) +
    Number(reportOf(target, peer)?.role === 'leader');
  const from = members.toSorted((a, b) => score(b) - score(a))[0]!;
  const hosts = routes.filter(({ backends }) => backends.length > 0).map(({ host }) => host);
  const own = await Promise.all(
    members.map((member) =>
      probeMember(session, member, { hosts, mayLead: reportOf(target, member)?.role !== 'follower' }, world),
    ),
  );
  const steps = own.flatMap((each) => each.steps);
  if (driver === undefined) return { steps, counted: [] };
  const facts = await accountFacts(target, { session, driver, from }, world);
  const prober = { session, driver, from, isDelayed: isRestricted(facts.restrictions ?? '', 'delayed', '*') };
  const isTroubled = !members.every(({ ready }) => ready) || assessData(target.data).health !== 'healthy';
  const [client, ...peers] = await Promise.all([
    tryAsClient(
      prober,
      {
        ...target,
        excuse: (login, isClients) => excuseFor(driver, facts, login, isClients),
        hasExpired: ({ user }) => isRestricted(facts.restrictions ?? '', 'expired', user),
        resolved: own[members.indexOf(from)]!.resolved,
        pause: () => pause(context, RETRY_AFTER_MS),
      },
      world,
    ),
    // A follower's connection to its leader is the one that matters most.
    ...(isTroubled ? members.toSorted((a, b) => score(a) - score(b)) : []).map((member) =>
      tryPeers(target, { ...prober, from: member }, world),
    ),
  ]);
  // The counts are read last, so that they do not include the logins above.
  const { errorCounts } = driver;
  const counted = await Promise.all(
    members.map((member) =>
      errorCounts && routes.length > 0 && responds(reportOf(target, member))
        ? watchErrorCounts(context, session, member, errorCounts)
        : [],
    ),
  );
  return { steps: [...steps, ...client, ...peers.flat()], counted: counted.flat() };
}
