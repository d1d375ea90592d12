// The last checks before a restart, which are too costly for every query. An eviction, a deletion, a rollout and a change
// all make them here, and judge them with `objectionsTo`.

import { isReady } from '../base/facts/pod-facts.ts';
import type { Container, Pod, StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { isNoFailover } from '../databases/failover-reasons.ts';
import type { SideEffects } from '../databases/restart/driver.ts';
import { driverOf } from '../members/driver.ts';
import { responds } from '../members/verdicts.ts';
import { whyUnsteady } from './crash-loop.ts';
import type { DatabaseClient } from './database-client.ts';
import { byConfigMaps } from './frozen-config.ts';
import { byFullDisks } from './full-disks.ts';
import { byNextPod } from './next-pod.ts';
import { byNextStart, byReconnection, bySettings, type Queried } from './next-start.ts';
import { gate } from './reasons.ts';
import { whyRolesMayRevert } from './role-reset.ts';
import { allMembers } from './sets.ts';
import { type PolicySnapshot, reportOf, whyUnhealthy } from './snapshot.ts';

/** Whether a full volume keeps a member from answering, and the member holds nothing only in memory. */
export function isChoked(name: string, snapshot: PolicySnapshot): boolean {
  const { data, profile } = snapshot;
  const { role, cannotSave } = reportOf(name, snapshot) ?? {};
  const hasQuorum = data?.votes === true || data?.verdicts === true;
  return role === null && cannotSave === true && !hasQuorum && profile?.saveBeforeStop === undefined;
}

/**
 * A switchover needs only one Sentinel, and no quorum. Without any, the leader would stop as the leader, and a manager
 * that returned meanwhile would race with its restart.
 */
function effectOf({ reason, message }: Reason): SideEffects {
  if (reason !== 'FailoverManagerDown')
    return { dangers: [], notes: [`${message}. The leader stops only after a switchover has succeeded`] };
  return {
    dangers: [`${message}. A manager that returns during the restart may promote a second leader, so start it first`],
    notes: [],
  };
}

async function byFailoverManager(
  database: DatabaseClient,
  snapshot: PolicySnapshot,
  member: string,
): Promise<readonly SideEffects[]> {
  const report = reportOf(member, snapshot);
  if (report?.role !== 'leader' || allMembers(snapshot).length === 1) return [];
  const reported = (report.notices ?? [])
    .map(({ why }) => why)
    .filter(isNoFailover)
    .map(effectOf);
  const outside = await database.whyNotManaged(snapshot);
  if (outside === null) return reported;
  if (outside !== undefined) return [...reported, effectOf(outside)];
  const unknowns = ['listing StatefulSets is forbidden, so it is not known whether a failover manager is down'];
  return [...reported, { dangers: [], notes: [], unknowns }];
}

/** What else happens if a pod of `set` replaces this one. */
export async function effectsOfRestart(
  database: DatabaseClient,
  view: Queried,
  set: StatefulSet,
  pod: Pod,
  endsWithPod?: (path: string, container: Container, set: StatefulSet) => boolean,
): Promise<readonly SideEffects[]> {
  const { snapshot } = view;
  const { name = '' } = pod.metadata;
  if (isChoked(name, snapshot))
    return [{ dangers: [], notes: [`${name} cannot be asked for its settings while its volume is full`] }];
  return [
    await bySettings(database, view, name),
    await byConfigMaps(database, snapshot, set, pod),
    await byNextStart(database, view, set, pod, endsWithPod),
    ...(await byFullDisks(database, view, set, pod)),
    ...(await byReconnection(database, view, name)),
    ...(await byFailoverManager(database, snapshot, name)),
  ];
}

interface Consent {
  /** The user has asked for this restart in order to apply new settings. */
  readonly isRollout: boolean;
  readonly allowUnchecked: boolean;
}

/** The findings that hold a restart. A check that could not run is one of them. */
export function objectionsTo(
  effects: readonly SideEffects[],
  { isRollout, allowUnchecked }: Consent,
): Required<Pick<SideEffects, 'dangers' | 'unknowns' | 'untried'>> {
  const all = (kind: 'dangers' | 'unknowns' | 'untried'): readonly string[] => [
    ...new Set(effects.flatMap((each) => each[kind] ?? [])),
  ];
  const untried = all('untried');
  const isUnwanted = (finding: string): boolean => !isRollout || !untried.includes(finding);
  return {
    dangers: all('dangers').filter(isUnwanted),
    unknowns: allowUnchecked ? [] : all('unknowns').filter(isUnwanted),
    untried,
  };
}

/** A member that looks healthy between its crashes cannot stand in for this one. An unhealthy one may be the cause. */
function whyOthersUnsteady(name: string, snapshot: PolicySnapshot): Reason | null {
  const { facts, spec, now } = snapshot;
  const own = facts.members.find((each) => each.name === name);
  if (spec.allowDowntime || own === undefined || whyUnhealthy(own, snapshot) !== null) return null;
  const unsteady = facts.members.find((each) => each !== own && whyUnsteady(each, now) !== null);
  return unsteady === undefined ? null : gate.MemberUnsteady({ member: unsteady.name });
}

/** The last gate of a DataPolicy, for a member whose other gates are open. Those have judged one that does not serve. */
export async function whyRestartUnsafe(
  database: DatabaseClient,
  found: Queried,
  member: string,
  isRollout: boolean,
): Promise<Reason | null> {
  const { snapshot, pods } = found;
  const { facts, profile, spec } = snapshot;
  const pod = pods.find(({ metadata }) => metadata.name === member);
  const report = reportOf(member, snapshot);
  if (pod === undefined || spec.allowDataLoss || !responds(report)) return null;
  if (!isReady(pod) && report?.role !== 'leader') return null;
  // A custom profile may have the name of a built-in one, whose scripts need not work in its containers.
  if (profile === undefined || !driverOf(profile).runsScripts) return null;
  const closed = whyOthersUnsteady(member, snapshot) ?? (spec.allowUnchecked ? null : whyRolesMayRevert(snapshot));
  if (closed !== null) return closed;
  const effects = [
    await byNextPod(database.client, facts.namespace, facts.set),
    ...(await effectsOfRestart(database, found, facts.set, pod)),
  ];
  const { dangers, unknowns, untried } = objectionsTo(effects, { isRollout, allowUnchecked: spec.allowUnchecked });
  const error = dangers.find((each) => !untried.includes(each));
  if (error !== undefined) return gate.NextStartDiffers({ error });
  if (dangers[0] !== undefined) return gate.SettingsUntried({ error: dangers[0], name: facts.name });
  return unknowns[0] === undefined ? null : gate.RestartUnchecked({ error: unknowns[0] });
}
