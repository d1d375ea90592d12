import { NAMESPACES, PERSISTENT_VOLUMES, PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import { type Context, pause } from '../../base/context.ts';
import { nullIfMissing } from '../manifests.ts';
import { type Created, findJournal, type RestoreState, SILENCE_MS } from './journal.ts';
import { leaderRecords, TEST_OF_LABEL } from './place.ts';
import { isMarked } from './run.ts';
import { firstMember } from './storage.ts';
import type { Target } from './target.ts';
import { untilGone } from './wait.ts';

const GONE_MS = 2 * 60_000;
const CONTROLLERS = ['statefulsets', 'deployments', 'replicasets'];
/** These go first, and are waited for: a member needs its permissions until it has stopped, and a new restore needs their names. */
const WORKLOAD = [...CONTROLLERS, 'pods', 'persistentvolumeclaims'];

/** A class that retains volumes would keep a copy of the database for each test. */
async function releaseVolume({ client, warn }: Context, { metadata, spec }: KubeObject, retaining: readonly string[]) {
  // Only a volume that was provisioned for this very claim.
  if (spec.volumeName !== `pvc-${metadata.uid}`) return;
  const patch = { spec: { persistentVolumeReclaimPolicy: 'Delete' } };
  await client.patch(PERSISTENT_VOLUMES, spec.volumeName, 'merge', patch).catch(() => {
    if (retaining.includes(spec.storageClassName))
      warn(
        `PersistentVolume ${spec.volumeName} keeps a copy of the data, because its class retains it. Use --storage-class to choose another.`,
      );
  });
}

/** Deletes what a restore created, and nothing that lacks its mark. What cannot be deleted is named in a warning. */
export async function rollBack(context: Context, target: Target, { token, created }: RestoreState): Promise<void> {
  const { client, warn } = context;
  const { namespace, set, objects } = target;
  const retaining = objects
    .filter((each) => each.reclaimPolicy === 'Retain')
    .map(({ metadata }) => metadata.name ?? '');
  const failed =
    ({ target: where, name }: Created) =>
    (error: Error) =>
      void warn(`${where.resource}/${name} may be left behind: ${error.message}`);
  const remove = async ({ target: where, name }: Created): Promise<boolean> => {
    const object = await client.get<KubeObject>(where, name).catch((error: unknown) =>
      // What may not be read was not created either.
      isStatus(error, 'Forbidden') ? null : nullIfMissing(error),
    );
    if (object === null || !isMarked(object, token)) return false;
    if (where.resource === 'persistentvolumeclaims') await releaseVolume(context, object, retaining);
    const preconditions = { uid: object.metadata.uid ?? '' };
    await client.delete(where, name, { propagationPolicy: 'Background', preconditions }).catch(nullIfMissing);
    return true;
  };

  const removed: Created[] = [];
  for (const resource of WORKLOAD)
    for (const each of created.filter(({ target: where }) => where.resource === resource))
      if (await remove(each).catch(failed(each))) removed.push(each);
  const hadMember = removed.some(({ target: where }) => CONTROLLERS.includes(where.resource));
  if (hadMember) {
    const member = { target: { ...PODS, namespace }, name: firstMember(set) };
    // Its data is being deleted, so an orderly shutdown is not worth the wait.
    await client.delete(member.target, member.name, { gracePeriodSeconds: 1 }).catch(() => null);
    removed.push(member);
  }
  for (const each of removed) await untilGone(context, each.target, each.name, GONE_MS).catch(failed(each));
  for (const { target: where, object } of hadMember ? await leaderRecords(context, target).catch(() => []) : [])
    await client.delete(where, object.metadata.name ?? '').catch(() => null);
  for (const each of created.toReversed().filter(({ target: where }) => !WORKLOAD.includes(where.resource)))
    await remove(each).catch(failed(each));
}

/**
 * Notes the namespaces that earlier tests of this StatefulSet created. The function that it returns deletes those whose test has been
 * silent since: it was killed.
 */
export async function watchAbandonedTests(context: Context, target: Target): Promise<() => Promise<void>> {
  const { client, clock } = context;
  const name = target.set.metadata.name ?? '';
  const labelSelector = `${TEST_OF_LABEL}=${name}`;
  const { items } = await client.list<KubeObject>(NAMESPACES, { labelSelector }).catch(() => ({ items: [] }));
  const namespaces = items.flatMap(({ metadata }) => (metadata.deletionTimestamp ? [] : (metadata.name ?? [])));
  const look = () => Promise.all(namespaces.map((namespace) => findJournal(context, namespace, name)));
  const before = await look().catch(() => null);
  const since = clock.monotonic();
  return async () => {
    if (before === null || namespaces.length === 0) return;
    await pause(context, Math.max(0, since + SILENCE_MS - clock.monotonic()));
    for (const [index, journal] of (await look()).entries()) {
      if (journal?.object.metadata.resourceVersion !== before[index]?.object.metadata.resourceVersion) continue;
      const namespace = namespaces[index]!;
      if (journal !== null) await rollBack(context, { ...target, namespace }, journal.state);
      await client.delete(NAMESPACES, namespace).catch(nullIfMissing);
    }
  };
}
