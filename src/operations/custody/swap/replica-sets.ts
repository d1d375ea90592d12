// A chart's read replicas are a StatefulSet of their own. When the primary gets other data, they cannot follow it, and
// would keep serving the data that it had. So they stop with the primary, and start again on empty volumes, as its own
// replicas do.

import { parseTime, rfc3339Micro } from '../../../base/time.ts';
import { type Context, failedTo, OperationError } from '../../base/context.ts';
import { ordinalIn } from '../../base/facts/owner.ts';
import type { MemberFacts, SetDataFacts } from '../../base/member-facts.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { isDisconnected } from '../../members/health.ts';
import { whyDiverged } from '../../members/lineage.ts';
import { isClaimOf } from '../../workload/claims.ts';
import { queryWhole, relatedSets, workloadOf } from '../../workload/database.ts';
import { detached, nameOf } from '../../workload/objects.ts';
import { until } from '../../workload/pods/wait.ts';
import { templateNames } from '../../workload/volumes.ts';
import { isDeployment, referenceTo } from '../../workload/workload.ts';
import { recordReplaced } from '../custodian.ts';
import { flagFor } from '../risks.ts';
import type { ReplicasSet, Swap, VolumeSet, WholeSet } from '../volume-sets/set.ts';
import { commandFor, setName, swapsAmong, unfinishedSwap } from '../volume-sets/set.ts';
import { createSet, forgetSet, setsIn } from '../volume-sets/store.ts';
import { bindingOf, successorOf } from './bindings.ts';
import { whyNoNewVolumes } from './preflight.ts';
import { claimsIn, retain } from './rebind.ts';
import { claimsOfWorkload, stopWorkload } from './stop.ts';
import { newSetId, recordOutgoing } from './swap.ts';
import { useSet } from './use-set.ts';

/** How long a replica gets to reconnect by itself. PostgreSQL tries every five seconds. */
const RECONNECT_MS = 20_000;

/** The reasons that are recorded with the replicas' old volumes, and with their new ones. */
const REASON = 'its primary got other data';
const EMPTY = 'empty volumes for replicas';

const membersOf = (set: StatefulSet, { members }: SetDataFacts): readonly MemberFacts[] =>
  members.filter(({ name }) => ordinalIn(set, name) >= 0);

/** Whether a follower is connected to a server outside this database. */
const followsAnother = ({ link }: MemberFacts): boolean =>
  link?.known === true && link.value.receiving && link.value.upstream === null;

/** The related StatefulSets whose members report that they are followers, and what all members report. */
async function replicaSetsOf(context: Context, set: StatefulSet) {
  const related = isDeployment(set) ? [] : await relatedSets(context, set.metadata.namespace ?? '', nameOf(set));
  const { profile } = related.length === 0 ? { profile: undefined } : await workloadOf(context, set);
  if (profile === undefined || profile.votes || profile.verdicts) return undefined;
  const data = await queryWhole(context, set, profile);
  const areReplicas = (members: readonly MemberFacts[]): boolean =>
    members.some(({ role }) => role === 'follower') &&
    !members.some((each) => each.role === 'leader' || followsAnother(each));
  const isSilent = (each: StatefulSet): boolean =>
    data.partners?.includes(nameOf(each)) === true && membersOf(each, data).every(({ role }) => role === null);
  return { data, sets: related.filter((each) => areReplicas(membersOf(each, data))), silent: related.filter(isSilent) };
}

const identityKinds = ({ members }: SetDataFacts) =>
  members.map(({ identity }) => (identity?.known ? identity.value.of : undefined));

/** Why the replicas cannot be given empty volumes. */
async function whyNotRefilled(context: Context, set: StatefulSet, data: SetDataFacts): Promise<string | undefined> {
  if (identityKinds(data).includes('server')) return 'an empty replica gets only what the binary logs still have';
  if (templateNames(set).length !== 1) return 'it does not have exactly one volumeClaimTemplate';
  const { namespace = '' } = set.metadata;
  return whyNoNewVolumes(context, namespace, claimsOfWorkload(set, await claimsIn(context, namespace)));
}

/** A Redis replica discards its own data when it connects, so it needs no new volume. */
export const resyncs = (data: SetDataFacts): boolean => identityKinds(data).includes('stream');

const leftBehind = (set: StatefulSet, why: string): string =>
  `the replicas in ${referenceTo(set)} keep their present data, because ${why}. Seed them again from the primary`;

/** @throws OperationError if replacing the data of `set` would leave replicas on the present data */
export async function checkReplicaSets(context: Context, set: StatefulSet): Promise<void> {
  const found = await replicaSetsOf(context, set);
  if (found === undefined || found.sets.length === 0 || resyncs(found.data)) return;
  const refilled: string[] = [];
  for (const each of found.sets) {
    const why = await whyNotRefilled(context, each, found.data);
    if (why === undefined) refilled.push(referenceTo(each));
    else if (context.accepted?.includes('stale-replicas')) context.warn('accepted', leftBehind(each, why));
    else
      throw new OperationError(
        `nothing was changed: the replicas in ${referenceTo(each)} would go on serving the present data, because ${why}. Scale them to 0 first and seed them again afterwards, or pass ${flagFor('stale-replicas')}`,
      );
  }
  if (refilled.length > 0)
    context.note(`the replicas in ${listed(refilled)} stop too, get empty volumes, and copy the primary again`);
}

async function emptySetFor(context: Context, set: StatefulSet, primary: StatefulSet): Promise<ReplicasSet> {
  const { namespace = '', uid } = set.metadata;
  const claims = claimsOfWorkload(set, await claimsIn(context, namespace));
  const templates = templateNames(set);
  const incoming: ReplicasSet = {
    kind: 'replicas',
    phase: 'staged',
    namespace,
    id: newSetId(context, 'new'),
    createdAt: rfc3339Micro(context.clock.now()),
    reason: EMPTY,
    primary: nameOf(primary),
    workload: detached(set),
    workloadUid: uid,
    bindings: claims
      .filter((claim) => nameOf(claim).startsWith(`${templates[0]}-${nameOf(set)}-`))
      .map((claim) => bindingOf(successorOf(claim), null)),
    templates,
    objects: [],
    leaderRecords: [],
  };
  for (const leftover of await setsIn(context, namespace))
    if (leftover.kind === 'replicas' && leftover.phase === 'staged' && nameOf(leftover.workload) === nameOf(set))
      await forgetSet(context, leftover);
  await createSet(context, incoming);
  return incoming;
}

/** The unfinished swaps of the replicas of a workload. */
async function stoppedReplicas(context: Context, namespace: string, name: string): Promise<readonly Swap[]> {
  const swaps = swapsAmong(await setsIn(context, namespace));
  return swaps.filter(({ incoming }) => incoming.kind === 'replicas' && incoming.primary === name);
}

/**
 * Stops the replica sets of a primary that is about to get other data. That begins a swap for each, which either
 * `startReplicaSets` finishes or `returnReplicaSets` undoes.
 */
export async function stopReplicaSets(context: Context, primary: StatefulSet): Promise<void> {
  const { namespace = '' } = primary.metadata;
  const found = await replicaSetsOf(context, primary);
  if (found === undefined || resyncs(found.data)) return;
  for (const set of found.sets) {
    if ((await whyNotRefilled(context, set, found.data)) !== undefined) continue;
    const outgoing =
      unfinishedSwap(await setsIn(context, namespace), nameOf(set))?.outgoing ??
      (await recordOutgoing(context, await emptySetFor(context, set, primary), {
        id: newSetId(context, 'old'),
        reason: REASON,
        objects: [],
      }));
    context.report({
      kind: 'waiting',
      reason: `stopping ${referenceTo(set)} until its primary has the other data`,
    });
    await retain(context, outgoing.bindings);
    await stopWorkload(context, namespace, set);
  }
}

async function swapIn(context: Context, incoming: WholeSet): Promise<void> {
  context.report({ kind: 'waiting', reason: `giving empty volumes to sts/${nameOf(incoming.workload)}` });
  const kept = await useSet(context, incoming, REASON).catch(
    failedTo(
      context,
      `the primary has the other data, but its replicas may be down until you run the command again. In sts/${nameOf(incoming.workload)}`,
    ),
  );
  if (kept)
    context.note(`the replicas' volumes are kept as ${setName(kept)}. To delete them: ${commandFor('release', kept)}`);
}

/** Starts the stopped replica sets of a workload on empty volumes. */
export async function startReplicaSets(context: Context, namespace: string, name: string): Promise<void> {
  for (const { incoming } of await stoppedReplicas(context, namespace, name)) await swapIn(context, incoming);
}

/** Starts the stopped replica sets of a workload on the volumes that they had. */
export async function returnReplicaSets(context: Context, namespace: string, name: string): Promise<void> {
  for (const { outgoing } of await stoppedReplicas(context, namespace, name)) await useSet(context, outgoing, EMPTY);
}

/** Names the replica sets that a failed restore leaves stopped. */
export async function warnOfStoppedReplicas(context: Context, namespace: string, name: string): Promise<void> {
  const stopped = await stoppedReplicas(context, namespace, name).catch(
    ({ message }: Error) =>
      void context.warn('unfinished', `any replicas in another StatefulSet may still be stopped (${message})`),
  );
  if (!stopped?.length) return;
  context.warn(
    'unfinished',
    reason(
      'ReplicasStayStopped',
      { sets: stopped.map(({ outgoing }) => `sts/${nameOf(outgoing.workload)}`) },
      (p) => `the replicas in ${listed(p.sets)} stay stopped until the restore is resumed or undone`,
    ),
  );
}

/** Whether a set has only claims that are younger than the primary's StatefulSet, and so none of the former data. */
async function isRefilled(context: Context, set: StatefulSet, primary: StatefulSet): Promise<boolean> {
  const claims = claimsOfWorkload(set, await claimsIn(context, set.metadata.namespace ?? ''));
  const since = parseTime(primary.metadata.creationTimestamp);
  const own = claims.filter((claim) => templateNames(set).some((template) => isClaimOf(set, template, nameOf(claim))));
  return own.length > 0 && own.every(({ metadata }) => parseTime(metadata.creationTimestamp) >= since);
}

/**
 * Gives empty volumes to the replica sets that were not stopped with `set`, as when it did not exist, and that do not
 * follow it. Returns all replica sets that should follow it now.
 */
export async function refillReplicaSets(context: Context, set: StatefulSet): Promise<readonly StatefulSet[]> {
  const isCutOff = (each: StatefulSet, data: SetDataFacts): boolean =>
    membersOf(each, data).some((member) => isDisconnected(member) || whyDiverged(member, data) !== null);
  let found = await replicaSetsOf(context, set);
  const began = context.clock.monotonic();
  await until(context, 'the replicas have reconnected', async () => {
    if (!found?.sets.some((each) => isCutOff(each, found!.data)) || resyncs(found.data)) return true;
    if (context.clock.monotonic() - began > RECONNECT_MS) return true;
    found = await replicaSetsOf(context, set);
    return false;
  });
  const following: StatefulSet[] = [];
  for (const each of found?.silent ?? [])
    if (await isRefilled(context, each, set)) following.push(each);
    else
      context.harm(
        'wrong-result',
        `${referenceTo(each)} does not answer. If it has replicas of ${referenceTo(set)}, they may come back with the former data: run perdure rebuild on each`,
      );
  for (const each of found?.sets ?? []) {
    const why = resyncs(found!.data) ? undefined : await whyNotRefilled(context, each, found!.data);
    if (why !== undefined && context.accepted?.includes('stale-replicas'))
      context.warn('accepted', leftBehind(each, why));
    else if (why !== undefined) context.harm('wrong-result', leftBehind(each, why));
    else if (!resyncs(found!.data) && isCutOff(each, found!.data))
      await swapIn(context, await emptySetFor(context, each, set));
    if (why === undefined || !context.accepted?.includes('stale-replicas')) following.push(each);
  }
  return following;
}

/** Records that the replicas serve from their new volumes, so that their old ones can be released. */
export async function recordRefilled(context: Context, sets: readonly StatefulSet[]): Promise<void> {
  for (const set of sets) {
    const { namespace = '' } = set.metadata;
    const isKept = ({ reason, workload }: VolumeSet): boolean => reason === REASON && nameOf(workload) === nameOf(set);
    if ((await setsIn(context, namespace)).some(isKept))
      await recordReplaced(context, { namespace, workload: set }, { endsLosses: true });
  }
}
