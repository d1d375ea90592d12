import type { ActionName } from '../base/data-policy.ts';
import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { Pod, StatefulSet } from '../base/observed.ts';
import type { Peer, Report, Session, Step, Task } from '../databases/driver.ts';
import { PROFILES } from '../databases/index.ts';
import type { DataProfile, Request } from '../databases/profile.ts';
import { withDirectoryFound, withDiskChecked, withFullDiskFound } from './disk.ts';
import { driverOf, type Reports } from './driver.ts';
import { factsOf, notCheckedBy } from './facts.ts';
import { isDeclaredIndependent, withIndependence } from './independent.ts';
import { noticingRefusals } from './listening.ts';
import { patiently } from './patience.ts';
import { filled, sendAction } from './request.ts';
import { containerFor } from './select.ts';
import { absentFrom, type DatabaseAccess, openSession, type RunningSet, withSession } from './session.ts';
import type { MemberTransport } from './transport.ts';

/** A follower that has not reached the leader's position after this many queries is lagging. */
const MAX_REQUERIES = 8;

/**
 * Queries all members at once, then queries lagging followers again. Under constant writes, even a healthy follower
 * trails the leader's latest position. So the position in the leader's first report is kept as a fixed target.
 */
async function observe(profile: DataProfile, session: Session): Promise<Reports> {
  const driver = driverOf(profile);
  const [first, other] = await Promise.all([driver.observe(session), profile.detect?.(session)]);
  if (other !== undefined) return Object.fromEntries(session.members.map(({ name }) => [name, { profile: other }]));
  const reports: Record<string, Report> = { ...first };
  if (profile.verdicts === true) return reports;
  const leaders = Object.values(reports).filter(({ role }) => role === 'leader');
  const most = Math.max(
    0,
    ...(leaders.length > 0 ? leaders : Object.values(reports)).map((each) => each.received ?? 0),
  );
  const isBehind = ({ name }: Peer): boolean => {
    const { role, received, applied } = reports[name] ?? {};
    return role !== 'leader' && received != null && Math.min(received, applied ?? received) < most;
  };
  let behind = session.members.filter(isBehind);
  for (let repeat = 0; repeat < MAX_REQUERIES && behind.length > 0; repeat++) {
    await session.pause();
    const again: Reports = await driver.observeAgain(session, behind).catch(() => ({}));
    behind = behind.filter(({ name }) => again[name]?.received != null);
    for (const { name } of behind) reports[name] = again[name]!;
    behind = behind.filter(isBehind);
  }
  return driver.compare(reports, session);
}

/**
 * An arbitrary number that stands in for the leader's log position, for databases that report lags but no positions.
 */
const END_OF_LOG = 2 ** 40;

/** Makes up log positions for a database that reports only lags. Each member is put at END_OF_LOG minus its lag. */
function withPositions(members: readonly MemberFacts[], profile: DataProfile) {
  const hasOnlyLag = driverOf(profile).extracts('lag') && members.every(({ received }) => received === null);
  if (profile.verdicts === true || !hasOnlyLag) return members;
  return members.map((member) => {
    const lag = member.role === 'leader' ? 0 : member.lag;
    return lag === undefined ? member : { ...member, received: END_OF_LOG - lag, applied: END_OF_LOG - lag };
  });
}

/**
 * Returns the StatefulSets that belong to the database. Sets marked `discovered` were found by a heuristic. If both a
 * discovered set and the main set have a leader, they are separate databases, and the discovered set is dropped.
 */
function relatedSets({ sets, profile }: DatabaseAccess, reports: Reports): readonly RunningSet[] {
  const leads = ({ pods }: RunningSet): boolean =>
    pods.some((pod) => reports[pod.metadata.name ?? '']?.role === 'leader');
  if (profile.verdicts === true || !sets.some((set) => !set.discovered && leads(set))) return sets;
  return sets.filter((set) => !set.discovered || !leads(set));
}

/** What the members of a database report. It never rejects: a member that cannot be queried is reported with the error. */
export const queryDatabase = (
  access: DatabaseAccess,
  now: () => number,
  profiles: readonly DataProfile[] = PROFILES,
): Promise<SetDataFacts> =>
  patiently(access.transport, (transport) => queryOnce({ ...access, transport }, now, profiles));

async function queryOnce(
  access: DatabaseAccess,
  now: () => number,
  profiles: readonly DataProfile[],
): Promise<SetDataFacts> {
  const { profile, sets } = access;
  const namesIn = (some: readonly RunningSet[]) =>
    some.flatMap(({ pods }) => pods.map((pod) => pod.metadata.name ?? ''));
  const reports = await withSession(access, 'query', async (session) => {
    const watched = noticingRefusals(session);
    const found = { ...(await observe(profile, watched.session)) };
    for (const name of watched.refusing()) found[name] = { ...found[name], listening: false };
    return driverOf(profile).runsScripts ? withDiskChecked(found, session) : found;
  }).catch(
    ({ message }: Error): Reports => Object.fromEntries(namesIn(sets).map((name) => [name, { silent: message }])),
  );
  const named = new Set(Object.values(reports).map((report) => report.profile));
  const others = profiles.filter(({ name }) => name !== profile.name);
  const other = others.find(({ name }) => named.has(name));
  if (other !== undefined)
    return queryOnce({ ...access, profile: { ...other, connection: profile.connection } }, now, others);
  const related = relatedSets(access, reports);
  const reported = related
    .flatMap(({ pods }) => pods)
    .map(({ metadata: { name = '', uid }, spec, status }) => {
      const run = [uid, ...(status?.containerStatuses ?? []).map(({ restartCount }) => restartCount)].join('/');
      const facts = { ...factsOf(name, reports[name] ?? {}, profile, now()), run };
      const container = containerFor(sets[0].set, profile, spec?.containers);
      const restartHarm = container && profile.whyDiscarded?.(facts, container);
      return restartHarm ? { ...facts, restartHarm } : facts;
    });
  const members = await Promise.all(
    reported.map((each) =>
      withDirectoryFound(each, access)
        .then((found) => withFullDiskFound(found, access))
        .catch(() => each),
    ),
  );
  const [absent, notChecked] = [related.flatMap(absentFrom), notCheckedBy(profile, members)];
  const unit = Object.values(reports).find((report) => report.unit !== undefined)?.unit ?? profile.unit;
  const { name: set = '', namespace = '' } = sets[0].set.metadata;
  const data: SetDataFacts = {
    ...{ set, namespace, profile: profile.name, unit, votes: profile.votes },
    ...(profile.verdicts === true && { verdicts: true }),
    ...(related.length > 1 && { partners: related.slice(1).map((each) => each.set.metadata.name ?? '') }),
    ...(related.every((each) => isDeclaredIndependent(each.set)) && { declaredIndependent: true }),
    members: withPositions(members, profile),
    ...(absent.length > 0 && { absent }),
    ...(notChecked.length > 0 && { notChecked }),
  };
  return withIndependence(
    data,
    related.flatMap(({ pods }) => pods),
  );
}

/** Like `queryDatabase`, for one StatefulSet and its running pods. */
export const queryMembers = (
  set: StatefulSet,
  pods: readonly Pod[],
  profile: DataProfile,
  transport: MemberTransport,
  now: () => number,
): Promise<SetDataFacts> => queryDatabase({ sets: [{ set, pods }], profile, transport }, now);

/**
 * Sends a profile's `handOver`, `leave` or `forget` request to the member `by`, with its placeholders filled in from
 * `names`. Success does not prove that the action took effect, so the caller must check the members' next reports.
 */
export async function runAction(
  action: Request,
  names: Readonly<Record<string, string>>,
  by: string,
  access: DatabaseAccess,
): Promise<void> {
  const session = await openSession(access, 'action');
  const member = session.members.find(({ name }) => name === by);
  if (member === undefined) throw new Error(`${by} is not running`);
  await sendAction(filled(action, names), member, session);
}

export const hasAction = (profile: DataProfile | undefined, name: ActionName): boolean =>
  profile !== undefined && driverOf(profile).actions?.[name] !== undefined;

/** Runs one step of a long action. An action that the profile does not define counts as done. */
export async function runStep(name: ActionName, task: Task, access: DatabaseAccess): Promise<Step> {
  const action = driverOf(access.profile).actions?.[name];
  return action === undefined ? { done: true } : withSession(access, 'action', (session) => action(session, task));
}
