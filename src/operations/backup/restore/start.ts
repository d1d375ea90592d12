import { isReady } from '../../../api/shared/pod-state.ts';
import { parseTime } from '../../../base/time.ts';
import { PERSISTENT_VOLUME_CLAIMS, PODS, STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { failedTo } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { findLeader } from '../leader.ts';
import { nullIfMissing } from '../manifests.ts';
import { type Member, memberOf } from '../transfer/member.ts';
import { loaderOf, locationsOf, stopLoader } from './load.ts';
import { LOADED_FILE, LOADER, memberLabels } from './loader.ts';
import { applyPolicy } from './place.ts';
import { releaseFields } from './release-fields.ts';
import { create, type Run } from './run.ts';
import { firstMember } from './storage.ts';
import { claimIn } from './target.ts';
import { until, untilPod } from './wait.ts';

/** The recovery of a large database takes its time. */
const READY_MS = 60 * 60_000;
/** A member that is Ready and does not answer for this long probably rejects the login. */
const ANSWER_MS = 45_000;
/** What a member without a readiness probe answers while it is still starting. */
const STARTING = /starting up|not yet accepting|LOADING|recovery/;

export const restoredMember = ({ context, target }: Run): Member =>
  memberOf(context, target.set, target.profile, firstMember(target.set));

/** Hands the pod that was loaded to the StatefulSet, and lets it start. */
async function adopt(run: Run): Promise<void> {
  const { context, target } = run;
  const { client } = context;
  const { namespace, set } = target;
  const [pods, name] = [{ ...PODS, namespace }, firstMember(set)];
  let revision: string | undefined;
  await until(context, 'the StatefulSet has a revision', async () => {
    revision = (await client.get<KubeObject>({ ...STATEFUL_SETS, namespace }, set.metadata.name ?? '')).status
      ?.updateRevision;
    return revision !== undefined;
  });
  const labels = { ...memberLabels(set), 'controller-revision-hash': revision };
  await client.patch(pods, name, 'merge', { metadata: { labels } });
  await until(context, 'the loader has ended', async () => {
    const { status } = await client.get<KubeObject>(pods, name);
    const loader = status.initContainerStatuses?.find((each: { name: string }) => each.name === LOADER);
    if (loader?.state?.running === undefined) return true;
    await loaderOf(run).run(['sh', '-c', `: >${LOADED_FILE}`]);
    return true;
  });
}

async function untilAnswer({ context, target, stored, found }: Run): Promise<void> {
  const { namespace, profile } = target;
  // Its pods are found by its UID.
  const live = await context.client.get({ ...STATEFUL_SETS, namespace }, target.set.metadata.name ?? '');
  const set = live as unknown as StatefulSet;
  context.report({ kind: 'waiting', reason: 'waiting for its first answer' });
  const began = context.clock.monotonic();
  const answers = async (): Promise<boolean> => {
    found.received = (await findLeader(context, set, profile)).facts.received;
    // Patroni knows its role before PostgreSQL runs; a position takes a query.
    return found.received !== null || stored.backup.status.position === null;
  };
  for (;;) {
    try {
      return await until(context, `${firstMember(set)} answers as the leader`, answers, ANSWER_MS);
    } catch (error) {
      const { message } = error as Error;
      if (!STARTING.test(message) || context.clock.monotonic() - began > READY_MS) throw error;
      context.report({ kind: 'waiting', reason: 'the database is still starting' });
    }
  }
}

export async function startMember(run: Run): Promise<void> {
  const { context, target, journal, patienceMs } = run;
  const { namespace, set, storage, commands } = target;
  const sets = { ...STATEFUL_SETS, namespace };
  if ((await context.client.get(sets, set.metadata.name ?? '').catch(nullIfMissing)) === null) {
    await stopLoader(run);
    context.signal.throwIfAborted();
    await create(run, sets, { ...set, spec: { ...set.spec, replicas: 1 } } as unknown as KubeObject);
  }
  await journal.save({ reached: 'started' });
  if (storage.loadsInMember) await adopt(run);
  await untilPod(context, {
    ...{ namespace, name: firstMember(set), owner: set.metadata.name, withinMs: READY_MS, patienceMs },
    holds: (pod) => isReady(pod as unknown as KubeObject),
  });
  await untilAnswer(run);
  const { rtoSeconds = Math.round(context.clock.now() - parseTime(journal.state.startedAt)) / 1000 } = journal.state;
  await journal.save({ rtoSeconds });
  if (commands.finish !== undefined)
    await restoredMember(run)
      .run(commands.finish, locationsOf(run))
      .catch(failedTo(context, 'the restored member could not be cleaned up'));
}

/** The other members copy the first, as they would any leader. */
export async function startOthers(run: Run): Promise<void> {
  const { context, target } = run;
  const { client } = context;
  const { namespace, set, storage } = target;
  for (const claim of storage.laterClaims)
    if ((await claimIn(context, namespace, claim.metadata.name)) === null)
      await client.create({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, claim);
  const [sets, name] = [{ ...STATEFUL_SETS, namespace }, set.metadata.name ?? ''];
  const { replicas = 1 } = set.spec;
  // A user may have scaled it since an earlier run of this restore.
  if (replicas > 1 && (await client.get<KubeObject>(sets, name)).spec.replicas === 1)
    await client.patch(sets, name, 'merge', { spec: { replicas } });
  await applyPolicy(context, target);
  await releaseFields(context, target, run.journal.state.token);
}
