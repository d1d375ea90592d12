import { NAMESPACES, PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, pause } from '../../base/context.ts';
import { SILENCE_MS } from '../../base/facts/operations.ts';
import { selects } from '../../base/facts/selects.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { deleteIfMarked } from '../../custody/created.ts';
import { deleteObject, deleteOwn } from '../../custody/effects.ts';
import { findJournal } from '../../custody/journal.ts';
import { reportLeftBehind, reportRetained } from '../../custody/left-behind.ts';
import { ofRestored } from '../../custody/permits.ts';
import type { Created } from '../../custody/record.ts';
import { leaderRecords } from '../../workload/leader-records.ts';
import { until, untilCleanedUp } from '../../workload/pods/wait.ts';
import { ISOLATION } from './isolation.ts';
import { TEST_OF_LABEL } from './place.ts';
import type { RestoreState } from './state.ts';
import { loadedMembers } from './storage.ts';
import type { Target } from './target.ts';

const GONE_MS = 2 * 60_000;
const CONTROLLERS = ['statefulsets', 'deployments', 'replicasets'];
/**
 * A rollback deletes these resources first, and waits until they are gone. That way, members keep their RBAC
 * permissions until they have stopped, and the names are free for the next restore.
 */
const WORKLOAD = [...CONTROLLERS, 'pods', 'persistentvolumeclaims'];

/**
 * Waits until the workload's pods are gone. A rollback calls this before it deletes a restore test's NetworkPolicy.
 * Otherwise a pod that is still shutting down could reach the database that was backed up.
 */
function untilPodsAreGone(context: Context, { namespace, set }: Target): Promise<void> {
  const isLeft = ({ metadata }: KubeObject): boolean =>
    metadata.deletionTimestamp !== undefined || selects(set.spec.selector, metadata.labels);
  const areGone = async (): Promise<boolean> =>
    !(await context.client.list<KubeObject>({ ...PODS, namespace })).items.some(isLeft);
  return until(context, 'the pods that it confines are gone', areGone, GONE_MS);
}

/**
 * Deletes the objects that a restore created and marked with its token. Objects that cannot be deleted are named in a
 * warning.
 */
export async function rollBack(context: Context, target: Target, { token, created }: RestoreState): Promise<void> {
  const { client } = context;
  const { namespace, set } = target;
  const failed =
    ({ target: where, name }: Created) =>
    (error: Error): void =>
      reportLeftBehind(context, { target: where, name }, error);
  const onRetained = (claim: PersistentVolumeClaim): void => reportRetained(context, claim);
  const remove = (each: Created): Promise<boolean> => deleteIfMarked(context, each, token, onRetained);

  const removed: Created[] = [];
  for (const resource of WORKLOAD)
    for (const each of created.filter(({ target: where }) => where.resource === resource))
      if (await remove(each).catch(failed(each))) removed.push(each);
  const hadMember = removed.some(({ target: where }) => CONTROLLERS.includes(where.resource));
  const started = target.commands ? loadedMembers(target).length : (set.spec.replicas ?? 1);
  const members = hadMember ? started : 0;
  for (let index = 0; index < members; index++) {
    const name = `${set.metadata.name}-${(set.spec.ordinals?.start ?? 0) + index}`;
    const member = { target: { ...PODS, namespace }, name };
    // The member's data is being deleted, so a graceful shutdown is not worth the wait.
    const pod = await client.get<KubeObject>(member.target, name).catch(() => null);
    if (pod !== null)
      await deleteObject(context, member.target, pod, ofRestored({ created }), { gracePeriodSeconds: 1 }).catch(
        failed(member),
      );
    removed.push(member);
  }
  for (const each of removed) await untilCleanedUp(context, each.target, each.name, GONE_MS).catch(failed(each));
  // The next restore deletes any records that stay.
  for (const { target: where, object } of hadMember ? await leaderRecords(context, target).catch(() => []) : [])
    await deleteObject(context, where, object, ofRestored({ created })).catch(
      failed({ target: where, name: object.metadata.name ?? '' }),
    );
  for (const each of created.toReversed().filter(({ target: where }) => !WORKLOAD.includes(where.resource))) {
    const confinesTest = each.target.resource === 'networkpolicies' && each.name.startsWith(ISOLATION);
    await (confinesTest ? untilPodsAreGone(context, target).then(() => remove(each)) : remove(each)).catch(
      failed(each),
    );
  }
}

/**
 * Cleans up after restore tests of this StatefulSet that were killed. A running test keeps updating its journal
 * ConfigMap, so a killed one is found in two steps:
 * 1. This function reads each test's journal.
 * 2. The returned function reads them again once `SILENCE_MS` has passed. It deletes the namespace of each test whose
 *    journal is unchanged.
 */
export async function watchAbandonedTests(context: Context, target: Target): Promise<() => Promise<void>> {
  const { client, clock } = context;
  const name = target.set.metadata.name ?? '';
  const labelSelector = `${TEST_OF_LABEL}=${name}`;
  // What cannot be read is left for a later test to delete.
  const { items } = await client.list<KubeObject>(NAMESPACES, { labelSelector }).catch(() => ({ items: [] }));
  const namespaces = items.flatMap(({ metadata }) => (metadata.deletionTimestamp ? [] : (metadata.name ?? [])));
  const look = () =>
    Promise.all(
      namespaces.map((namespace) =>
        findJournal<RestoreState>(context, { operation: 'restore', namespace, workload: name }),
      ),
    );
  const before = await look().catch(() => null);
  const since = clock.monotonic();
  return async () => {
    if (before === null || namespaces.length === 0) return;
    await pause(context, Math.max(0, since + SILENCE_MS - clock.monotonic()));
    for (const [index, journal] of (await look()).entries()) {
      if (journal?.object.metadata.resourceVersion !== before[index]?.object.metadata.resourceVersion) continue;
      const namespace = namespaces[index]!;
      if (journal !== null) await rollBack(context, { ...target, namespace }, journal.state);
      await deleteOwn(context, NAMESPACES, namespace);
    }
  };
}
