import type { Client, Target } from '../../client/client.ts';
import {
  CONFIG_MAPS,
  ENDPOINTS,
  NAMESPACES,
  PERSISTENT_VOLUME_CLAIMS,
  PERSISTENT_VOLUMES,
  PODS,
  SECRETS,
  SERVICE_ACCOUNTS,
  STATEFUL_SETS,
} from '../../client/resources.ts';
import { targetOf } from '../../client/target-of.ts';
import {
  firstMember,
  isMissing,
  isStateOf,
  loaderName,
  namesNeeded,
  nullIfMissing,
} from '../../operations/backup/index.ts';
import { DATA_PROFILES } from '../../operations/data/profile.ts';
import { DATA_POLICIES } from '../../operations/policy/policy.ts';
import type { KubeObject, ResourceId } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import { isStatus } from '../../schema/status.ts';
import { UserError } from '../output.ts';
import type { Task } from './task.ts';
import { POD_MS, until } from './until.ts';

/** What marks a namespace in which a test may overwrite and delete. */
const FOR_TESTS = 'perdure.dev/restore-test';
/** Others may depend on these: like all that belongs to the cluster, they are taken as they are where they exist. */
const SHARED = ['ServiceAccount', 'Role', 'RoleBinding', 'NetworkPolicy'];
const fieldManager = 'perdure-restore';

interface Placed {
  readonly target: Target;
  readonly object: KubeObject;
}

/** The objects of Kubernetes' own kinds. */
const placed = ({ objects, namespace }: Task): readonly Placed[] =>
  objects.flatMap((object) => {
    const target = targetOf({ ...object, metadata: { namespace } });
    return target === null ? [] : { target, object };
  });

/** Where members of such a set noted who leads. */
async function stateIn({ client, namespace, set, profile }: Task): Promise<readonly Placed[]> {
  if (profile.backup?.stateAnnotations === undefined) return [];
  const found: Placed[] = [];
  for (const target of [CONFIG_MAPS, ENDPOINTS].map((resource): Target => ({ ...resource, namespace })))
    for (const object of (await client.list<KubeObject>(target)).items)
      if (isStateOf(set, profile, object)) found.push({ target, object });
  return found;
}

/** Nothing is written where something is: neither a set, nor a claim with data of another, nor a pod that would be taken for a member. */
export async function checkPlace(task: Task): Promise<void> {
  const { client, namespace, set, objects } = task;
  const exists = async (target: ResourceId, name: string): Promise<boolean> =>
    (await client.get({ ...target, namespace }, name).catch(nullIfMissing)) !== null;
  const taken = [`statefulset ${set.metadata.name}`];
  if (!(await exists(STATEFUL_SETS, set.metadata.name ?? ''))) taken.length = 0;
  const { items } = await client.list({ ...PERSISTENT_VOLUME_CLAIMS, namespace });
  for (const template of set.spec.volumeClaimTemplates ?? [])
    for (const { metadata } of items)
      if (metadata.name?.startsWith(`${template.metadata?.name}-${set.metadata.name}-`))
        taken.push(`pvc ${metadata.name}`);
  const peers = (await stateIn(task)).map(({ object }) =>
    labelSelectorMatcher({ matchLabels: object.metadata.labels ?? {} }),
  );
  for (const { metadata } of (await client.list({ ...PODS, namespace })).items)
    if (
      [loaderName(set), firstMember(set)].includes(metadata.name ?? '') ||
      peers.some((each) => each.matches(metadata.labels))
    )
      taken.push(`pod ${metadata.name}`);
  if (taken.length > 0)
    throw new UserError(
      `${namespace} has ${taken.join(', ')} already: nothing was changed. Name another namespace with -n.`,
    );
  const saved = new Set(objects.filter(({ kind }) => kind === 'Secret').map(({ metadata }) => metadata.name));
  for (const secret of namesNeeded(set).secrets)
    if (!saved.has(secret) && !(await exists(SECRETS, secret)))
      throw new UserError(
        `it needs Secret ${secret}, which is not in the backup (perdure backup --with-secrets). Nothing was changed.`,
      );
}

/** All that the set needs before it starts. */
export async function prepare(task: Task): Promise<void> {
  const { client, namespace, changed, test, warn } = task;
  if ((await client.get(NAMESPACES, namespace).catch(nullIfMissing)) === null)
    await client.create(NAMESPACES, {
      ...{ apiVersion: 'v1', kind: 'Namespace' },
      metadata: { name: namespace, ...(test ? { labels: { [FOR_TESTS]: 'true' } } : {}) },
    });
  await until('the namespace has its service account', POD_MS, () =>
    client.get({ ...SERVICE_ACCOUNTS, namespace }, 'default').then(() => true),
  );
  for (const { target, object } of await stateIn(task)) {
    await client.delete(target, object.metadata.name ?? '').catch(nullIfMissing);
    warn(`deleted ${target.resource}/${object.metadata.name}, which members that are gone had left`);
  }
  for (const { target, object } of placed(task)) {
    const { name = '' } = object.metadata;
    const isShared = target.namespace === undefined || SHARED.includes(object.kind ?? '');
    try {
      if (isShared && (await client.get(target, name).catch(nullIfMissing)) !== null) continue;
      await client.patch(target, name, 'apply', object, undefined, { fieldManager, force: true });
    } catch (error) {
      const text = `${object.kind} ${name} was refused: ${(error as Error).message}`;
      // Who may not grant rights can restore where somebody else has.
      if (isShared && isStatus(error, 'Forbidden')) warn(text);
      else throw new UserError(text);
    }
  }
  if (changed.length > 0 && !test) warn(`changed, to keep it apart from its source: ${changed.join(', ')}`);
}

/** Its DataProfile and DataPolicy, unless they are there. The set runs without them. */
export async function applyPolicy({ client, namespace, objects, warn }: Task): Promise<void> {
  for (const [kind, target] of Object.entries({
    DataProfile: DATA_PROFILES,
    DataPolicy: { ...DATA_POLICIES, namespace },
  }))
    for (const object of objects.filter((each) => each.kind === kind))
      await client.create(target, object, { fieldManager }).catch((error: unknown) => {
        if (isStatus(error, 'AlreadyExists')) return;
        const why = isMissing(error) ? 'this cluster lacks the definition of its kind' : (error as Error).message;
        warn(`${kind} ${object.metadata.name} was not restored: ${why}`);
      });
}

export async function checkSetAside(client: Client, namespace: string): Promise<void> {
  const found = await client.get(NAMESPACES, namespace).catch((error: Error) => {
    throw new UserError(`a restore cannot be tested in ${namespace}: ${error.message}`);
  });
  if (found.metadata.labels?.[FOR_TESTS] !== 'true')
    throw new UserError(
      `${namespace} is not set aside for tests, which overwrite and delete: kubectl label namespace ${namespace} ${FOR_TESTS}=true`,
    );
}

export const untilGone = ({ client, namespace }: Task, target: ResourceId, name: string): Promise<void> =>
  until(
    `${target.resource}/${name} in ${namespace} is gone`,
    POD_MS,
    async () => (await client.get({ ...target, namespace }, name).catch(nullIfMissing)) === null,
  );

/** What is gone, or cannot be deleted, is no reason to leave the rest. */
const remove = ({ client, namespace }: Task, target: ResourceId, name = ''): Promise<unknown> =>
  client.delete({ ...target, namespace }, name, { propagationPolicy: 'Background' }).catch(() => null);

/** Takes away the data that a restore has loaded. A class that retains volumes would keep a copy of the database for each test. */
export async function unload(task: Task): Promise<void> {
  const { client, namespace, set, objects, scratch, warn } = task;
  if (scratch.size > 0) await remove(task, PODS, loaderName(set));
  for (const name of scratch) {
    const claim = await client.get<KubeObject>({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, name).catch(() => null);
    const { volumeName, storageClassName } = claim?.spec ?? {};
    const isRetained = objects.some(
      (each) => each.metadata.name === storageClassName && each.reclaimPolicy === 'Retain',
    );
    // Only one that was made for this very claim.
    if (isRetained && volumeName === `pvc-${claim?.metadata.uid}`)
      await client
        .patch(PERSISTENT_VOLUMES, volumeName, 'merge', { spec: { persistentVolumeReclaimPolicy: 'Delete' } })
        .catch(() =>
          warn(
            `PersistentVolume ${volumeName} stays with a copy of the data, since its class retains it. --storage-class names another.`,
          ),
        );
    await remove(task, PERSISTENT_VOLUME_CLAIMS, name);
  }
}

/** All that a restore makes in a namespace, and what its member made there. */
export async function takeAway(task: Task): Promise<void> {
  const { set, profile } = task;
  await remove(task, STATEFUL_SETS, set.metadata.name);
  await unload(task);
  // It writes its state until it has ended, and needs its rights for that.
  if (profile.backup?.stateAnnotations !== undefined) await untilGone(task, PODS, firstMember(set)).catch(() => null);
  for (const { target, object } of [...placed(task).toReversed(), ...(await stateIn(task).catch(() => []))])
    if (target.namespace !== undefined) await remove(task, target, object.metadata.name);
}
