// Detects whether a running database has data that its claims lack. Keeping its volumes does not keep that data.

import type { Context } from '../../base/context.ts';
import { mountHolding } from '../../base/facts/lasting.ts';
import { isReady } from '../../base/facts/pod-facts.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { backupMethodOf } from '../../databases/backup-methods.ts';
import { containerFor, type DataProfile, type MemberFacts, PROFILES } from '../../members/index.ts';
import { responds } from '../../members/verdicts.ts';
import { clusterAccess } from '../../workload/cluster-access.ts';
import { workloadOf } from '../../workload/database.ts';
import { liveVersionOf, nameOf } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { isUnlogged, surveyOf } from '../../workload/survey.ts';
import { memberOf } from '../../workload/transfer/member.ts';
import { offClaims } from '../../workload/volumes.ts';
import { runningPods } from '../../workload/workload.ts';
import { needsSaving } from '../clean-stop.ts';
import type { WholeSet } from '../volume-sets/set.ts';

/**
 * Explains why the member may have data outside its claims. Returns undefined if every check that its profile supports
 * passes.
 */
async function whyNotOnClaims(
  context: Context,
  set: StatefulSet,
  profile: DataProfile,
  { pod, facts }: { readonly pod: Pod; readonly facts: MemberFacts | undefined },
): Promise<string | undefined> {
  const name = nameOf(pod);
  // Redis Cluster does not report `persistent`, so only an append-only file shows that it writes to disk.
  if (backupMethodOf(profile)?.isInMemory && facts?.persistent === undefined && !facts?.appends)
    return `${name} reports no append-only file`;
  const { persistent = true, directory } = facts ?? {};
  if (persistent === false) return `${name} does not persist its data`;
  const isSavedAtStop = facts?.loadsSave === true && needsSaving(profile, facts);
  if (persistent === null && !isSavedAtStop) return `it is not known whether ${name} persists its data`;

  const container = containerFor(set, profile, pod.spec.containers)!;
  const command = backupMethodOf(profile)?.survey;
  // A failed survey names no places, which counts as a reason below.
  const survey =
    command && (await surveyOf(memberOf(context, set, profile, name), command, container).catch(() => undefined));
  context.signal.throwIfAborted();
  const reported = directory?.startsWith('/')
    ? [{ path: directory, volume: mountHolding(directory, container)?.name }]
    : [];
  const places = survey?.data.length ? survey.data : reported;
  if (command && places.length === 0) return `${name} did not report where it keeps its data`;
  const inMemory = survey?.volatile.filter((each) => !isUnlogged(each)) ?? [];
  if (inMemory.length > 0) return `${name} keeps ${listed(inMemory)} only in memory`;
  const outside = offClaims(pod.spec.volumes, places);
  return outside && `${name} keeps data in ${outside.path}, which is not on a claim`;
}

type Kept = Pick<WholeSet, 'namespace' | 'workload'> & Partial<Pick<WholeSet, 'workloadUid'>>;

async function findVolatileData(context: Context, kept: Kept): Promise<string | undefined> {
  const current = await liveVersionOf(context, kept.namespace, kept.workload);
  // If the workload still runs on the kept volumes, it will not be stopped, so no data is at risk.
  if (current === null || current.metadata.uid === kept.workloadUid) return undefined;
  const set = current;
  const pods = runningPods(set, await podsIn(context, kept.namespace)).filter(({ status }) =>
    status.containerStatuses?.some(({ state }) => state?.running !== undefined),
  );
  if (set.spec.replicas === 0 || pods.length === 0) return undefined;
  const { profile: given } = await workloadOf(context, set);
  if (given === undefined) return undefined;
  const data = await clusterAccess(context, set, given).facts();
  const detected = data.profile === given.name ? undefined : PROFILES.find(({ name }) => name === data.profile);
  const profile = detected ? { ...detected, connection: given.connection } : given;
  // Skip members that are down (no role and not Ready), because they must not block the return to the kept volumes.
  const up = pods
    .map((pod) => ({ pod, facts: data.members.find(({ name }) => name === nameOf(pod)) }))
    .filter(({ pod, facts }) => facts?.role != null || isReady(pod));
  const leaders = up.filter(({ facts }) => facts?.role === 'leader');
  for (const member of leaders.length > 0 ? leaders : up) {
    const reason = await whyNotOnClaims(context, set, profile, member);
    if (reason !== undefined) return reason;
  }
  return undefined;
}

/** Returns a reason if stopping the workload, to put `kept` into service, could lose data. */
export const whyStopMayLoseData = (context: Context, kept: Kept): Promise<string | undefined> =>
  findVolatileData(context, kept).catch(({ message }: Error) => {
    context.signal.throwIfAborted();
    return `it is not known where the database keeps its data (${message})`;
  });

/** Returns a reason if clients may be writing to the memory of a member that does not answer, and so cannot be saved. */
export async function whyCannotSave(context: Context, set: StatefulSet): Promise<string | undefined> {
  const { profile } = await workloadOf(context, set);
  if (profile?.saveBeforeStop === undefined) return undefined;
  const ready = runningPods(set, await podsIn(context, set.metadata.namespace ?? '')).filter(isReady);
  if (ready.length === 0) return undefined;
  const { members } = await clusterAccess(context, set, profile).facts();
  const silent = members.find((each) => !responds(each) && ready.some((pod) => nameOf(pod) === each.name));
  return silent && `${silent.name} is Ready, but cannot be saved (${silent.silent}), so a stop may lose writes`;
}
