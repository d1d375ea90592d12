import { parseTime } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { labelSelectorMatcher } from '../../../schema/selectors.ts';
import { failedTo } from '../../base/context.ts';
import { isReady } from '../../base/facts/pod-facts.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { nullIfMissing, readAll } from '../../base/reads.ts';
import { create } from '../../custody/created.ts';
import { scaleToZero } from '../../custody/effects.ts';
import { underLock } from '../../custody/permits.ts';
import type { Assembly } from '../../databases/backup-method.ts';
import { JoinedOtherCluster } from '../../databases/cluster-backup.ts';
import { containerFor } from '../../members/index.ts';
import { setOf } from '../../workload/cluster-access.ts';
import { findLeader } from '../../workload/leader.ts';
import { HelperLost } from '../../workload/pods/lost.ts';
import { limitWhileStopped, STALL_MS, watchingHelpers } from '../../workload/pods/stall-watch.ts';
import { checkNotCrashing, runs, until, untilPod } from '../../workload/pods/wait.ts';
import { type Member, memberOf } from '../../workload/transfer/member.ts';
import { firstMember, isDeployment, podsOfDeployment, resourceOf } from '../../workload/workload.ts';
import { isPartner } from '../joint.ts';
import { joinReplicaSet, joinStatefulSet, releaseLoader } from './adopt.ts';
import { restoreAccess } from './driver.ts';
import { locationsOf, membersOf, stopLoaders } from './load.ts';
import type { DatabaseRun } from './run.ts';

/** How long to wait for a restored member to start. Recovering a large database can take a long time. */
const READY_MS = 60 * 60_000;
/** How long to wait for a Ready member to answer. If it takes longer, the member probably rejects the login. */
const ANSWER_MS = 45_000;
/** The errors that a member without a readiness probe returns while it is still starting. */
const STARTING = /starting up|not yet accepting|LOADING|recovery/;

export const restoredMember = ({ context, target, found }: DatabaseRun): Member =>
  memberOf(context, target.set, target.profile, found.member ?? firstMember(target.set));

/**
 * Returns the name of the pod that runs on the restored data. A Deployment's pod has to be looked up, because it may
 * have a generated name.
 */
async function currentMember({ context, target }: DatabaseRun): Promise<string> {
  const { namespace, set } = target;
  if (!isDeployment(set)) return firstMember(set);
  const labelSelector = labelSelectorMatcher(set.spec.selector).toString();
  let name: string | undefined;
  await until(context, 'the Deployment has a pod', async () => {
    const pods = podsOfDeployment(set, await readAll(context.client, 'Pod', namespace, { labelSelector }));
    name = pods.find(({ metadata }) => !metadata.deletionTimestamp)?.metadata.name;
    return name !== undefined;
  });
  return name!;
}

async function untilAnswer(run: DatabaseRun): Promise<void> {
  const { context, target, stored, found } = run;
  const { namespace, profile } = target;
  // Read the live workload, because its pods are found by its UID.
  const live = await context.client.get({ ...resourceOf(target.set), namespace }, target.set.metadata.name ?? '');
  const set = live as unknown as StatefulSet;
  context.report({ kind: 'waiting', reason: 'waiting for its first response' });
  const began = context.clock.monotonic();
  let isLoading = false;
  const answers = async (): Promise<boolean> => {
    isLoading = false;
    const { received, commit, writes } = (await findLeader(context, set, profile)).facts;
    // A server that is loading its data may already report its role, and the part that it has so far.
    isLoading = writes?.known === true && writes.value.refusal?.reason === 'LoadingDataset';
    if (isLoading) return false;
    [found.received, found.commit] = [received, commit];
    // Finding a leader is not enough, because Patroni reports a role before PostgreSQL is running. So also wait for a
    // log position, which is only known once the database answers a query.
    return found.received !== null || stored.backup.status.position === null;
  };
  for (;;) {
    try {
      return await until(context, `${firstMember(set)} responds as the leader`, answers, ANSWER_MS);
    } catch (error) {
      const { message } = error as Error;
      if (!(isLoading || STARTING.test(message)) || context.clock.monotonic() - began > READY_MS) {
        context.signal.throwIfAborted();
        await checkNotCrashing(context, restoredMember(run).place);
        throw error;
      }
      context.report({ kind: 'waiting', reason: 'the database is still starting' });
    }
  }
}

async function untilEach(
  run: DatabaseRun,
  names: readonly string[],
  holds: (pod: Pod) => boolean,
  withinMs = READY_MS,
): Promise<void> {
  const { context, target, patienceMs } = run;
  const { namespace, set } = target;
  for (const name of names) {
    const owner = isDeployment(set) ? undefined : setOf(name, { set, partners: run.cluster ?? [] }).metadata.name;
    await untilPod(context, { namespace, name, owner, withinMs, patienceMs, holds });
  }
}

/** Longer than the six minutes after which Kubernetes detaches a volume by force. */
const MOUNT_MS = 8 * 60_000;

const hasBegun = ({ status }: Pod): boolean =>
  [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])].some(
    ({ state, restartCount }) => state?.waiting === undefined || restartCount > 0,
  );

/** In a restore in place the database is down, so a member that does nothing has only a few minutes to become Ready. */
async function untilReadyInPlace(run: DatabaseRun, pod: string): Promise<void> {
  const { context, target, patienceMs } = run;
  const container = containerFor(target.set, target.profile);
  if (container === undefined) return untilEach(run, [pod], isReady);
  await untilEach(run, [pod], hasBegun, Math.max(patienceMs, MOUNT_MS));
  await untilEach(run, [pod], runs(container.name));
  const probes = target.set.spec.template.spec.containers.flatMap((each) => [each.startupProbe, each.readinessProbe]);
  const delaySeconds = probes.reduce(
    (sum, each) => sum + (each?.initialDelaySeconds ?? 0) + (each?.periodSeconds ?? 0),
    0,
  );
  // A start script may sleep, or wait for its peers. Only a disk that does not answer is a stall at once.
  const limitOf = (awaitsDisk: boolean): number =>
    awaitsDisk ? limitWhileStopped() : Math.max(patienceMs, STALL_MS + 1000 * delaySeconds);
  const { watchHelper } = watchingHelpers(context, limitOf);
  await watchHelper!({ namespace: target.namespace, pod }, (stalled) =>
    untilEach({ ...run, context: { ...context, signal: AbortSignal.any([context.signal, stalled]) } }, [pod], isReady),
  ).catch((error: unknown) => {
    if (!(error instanceof HelperLost)) throw error;
    // The member starts again when its node returns, and cannot be stopped before.
    return untilEach(run, [pod], isReady);
  });
}

/** Scales the restored StatefulSets to zero, and keeps their volumes. */
async function stopCopy({ context, target, cluster = [target.set] }: DatabaseRun): Promise<void> {
  for (const set of cluster) {
    const sets = { ...resourceOf(set), namespace: target.namespace };
    const outcome = await scaleToZero(
      context,
      sets,
      { metadata: { name: set.metadata.name ?? '' } },
      underLock(context),
    ).then(
      () => 'so it was scaled to zero. Fix its addresses before you scale it up and resume the restore',
      ({ message }: Error) => `but could not be stopped (${message}). Scale it to zero now`,
    );
    context.warn(
      'unfinished',
      `${target.namespace}/${set.metadata.name} can damage the cluster that it has joined, ${outcome}`,
    );
  }
}

/** How a mode watches the first members start. */
export interface Watch {
  untilReady(run: DatabaseRun, pod: string): Promise<void>;
  /** Runs if the members have joined a cluster other than their own. */
  onJoinedOther?(run: DatabaseRun): Promise<void>;
}

export const AS_ISOLATED: Watch = { untilReady: (run, pod) => untilEach(run, [pod], isReady) };
export const AS_NEW: Watch = { ...AS_ISOLATED, onJoinedOther: stopCopy };
export const AS_REPLACEMENT: Watch = { untilReady: untilReadyInPlace };

async function restoreCluster(run: DatabaseRun, assembly: Assembly, watch: Watch): Promise<void> {
  const { context, target, journal } = run;
  const access = await restoreAccess(run);
  const isRunning = ({ metadata, status }: Pod): boolean => {
    const database = containerFor(setOf(metadata.name ?? '', access), target.profile)?.name;
    return (status.containerStatuses ?? []).some(
      ({ name, state }) => name === database && state?.running !== undefined,
    );
  };
  if (!journal.state.isImported) {
    const early = access.members.filter((member) => !assembly.startsLate?.(access.index, member));
    await untilEach(run, early, assembly.restoresUnready ? isRunning : isReady);
    await assembly.restore(access).catch(async (error) => {
      if (error instanceof JoinedOtherCluster) await watch.onJoinedOther?.(run);
      return failedTo(context, 'the data could not be restored')(error);
    });
    await journal.save({ isImported: true });
  }
  await untilEach(run, access.members, isReady);
}

/** Lets the operator start the other members if this command dies. */
async function allowOthers({ target, journal }: DatabaseRun): Promise<void> {
  const { swap } = journal.state;
  if (swap !== undefined && swap.replicas === undefined)
    await journal.save({ swap: { ...swap, replicas: target.set.spec.replicas ?? 1 } });
}

export async function startMember(run: DatabaseRun, watch: Watch): Promise<void> {
  const { context, target, journal } = run;
  const { namespace, set, storage, commands } = target;
  const sets = { ...resourceOf(set), namespace };
  const needsMoreThanAnswer = commands.assembly !== undefined || commands.finish !== undefined;
  if ((await context.client.get(sets, set.metadata.name ?? '').catch(nullIfMissing)) === null) {
    await stopLoaders(run);
    if (isDeployment(set) && storage.loadsInMember) await joinReplicaSet(run);
    if (!needsMoreThanAnswer) await allowOthers(run);
    context.signal.throwIfAborted();
    await create(run, sets, {
      ...set,
      spec: { ...set.spec, replicas: membersOf(run).length },
    } as unknown as KubeObject);
  }
  await journal.save({ phase: 'committed' });
  if (storage.loadsInMember && !isDeployment(set)) await joinStatefulSet(run);
  if (storage.loadsInMember) await releaseLoader(run);
  run.found.member = await currentMember(run);
  if (isPartner(run.stored.backup)) return;
  if (commands.assembly) await restoreCluster(run, commands.assembly, watch);
  else {
    await watch.untilReady(run, run.found.member);
    await untilAnswer(run);
  }
  const { rtoSeconds = Math.round(context.clock.now() - parseTime(journal.state.startedAt)) / 1000 } = journal.state;
  await journal.save({ rtoSeconds });
  if (commands.finish !== undefined)
    await restoredMember(run)
      .run(commands.finish, locationsOf(run))
      .catch(failedTo(context, 'the restored member could not be cleaned up'));
  await allowOthers(run);
}
