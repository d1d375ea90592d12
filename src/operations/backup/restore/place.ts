import { deepEqual } from '../../../base/json.ts';
import { NAMESPACES, PERSISTENT_VOLUME_CLAIMS, PODS, SERVICE_ACCOUNTS } from '../../../client/resources.ts';
import { targetOf } from '../../../client/target-of.ts';
import type { KubeObject, ResourceId } from '../../../schema/object.ts';
import { labelSelectorMatcher } from '../../../schema/selectors.ts';
import { isStatus } from '../../../schema/status.ts';
import { type Context, failedTo, OperationError } from '../../base/context.ts';
import { DATA_POLICIES } from '../../base/data-policy.ts';
import { isMissing, nullIfMissing } from '../../base/reads.ts';
import { RESTORE_ANNOTATION } from '../../base/set-identity.ts';
import { listed, namesOf } from '../../base/text.ts';
import { announce, marked } from '../../custody/created.ts';
import { deleteObject } from '../../custody/effects.ts';
import { underLock } from '../../custody/permits.ts';
import { refuseUnlessAccepted } from '../../custody/risks.ts';
import { DATA_PROFILES } from '../../databases/profile.ts';
import { isClaimOf } from '../../workload/claims.ts';
import { isLeaderRecord, leaderRecords, type Placed } from '../../workload/leader-records.ts';
import { until } from '../../workload/pods/wait.ts';
import { kindOf, sourceOf, templateNames, volumesOf } from '../../workload/volumes.ts';
import { firstMember, resourceOf } from '../../workload/workload.ts';
import { checkNoClientsTaken, checkNoneReplaced, FIELD_MANAGER, keepPrevious } from './existing.ts';
import { loaderPodName } from './loader.ts';
import { MODES } from './mode.ts';
import type { Run } from './run.ts';
import { type Target, TEST_LABEL } from './target.ts';

export type IsLeftOver = (object: KubeObject) => boolean;

/** The label on a namespace that a restore test creates. Its value is the name of the tested StatefulSet. */
export const TEST_OF_LABEL = 'perdure.dev/restore-test-of';
/**
 * A restore never overwrites objects of these kinds, because other workloads may depend on them. The same applies to
 * cluster-scoped objects.
 */
const SHARED = ['ServiceAccount', 'Role', 'RoleBinding', 'NetworkPolicy', 'StatefulSet'];

const affectsPods = ({ set, profile }: Target, object: KubeObject): boolean =>
  ['Service', 'NetworkPolicy', 'PodDisruptionBudget'].includes(object.kind ?? '') ||
  isLeaderRecord({ set, profile }, object);

/** Pairs each object to restore with the API resource that it is written to. Custom resources are left out. */
const placed = ({ objects, namespace }: Target): readonly Placed[] =>
  objects.flatMap((object) => {
    const target = targetOf({ ...object, metadata: { namespace } });
    return target === null ? [] : { target, object };
  });

/**
 * Whether an existing object is kept instead of being overwritten. A test's NetworkPolicies are always written, because
 * the test must not start without them.
 */
function isLeftAlone({ mode, replacedSecrets }: Target, { target, object: { kind = '', metadata } }: Placed): boolean {
  if (kind === 'Secret') return !replacedSecrets.includes(metadata.name ?? '');
  return target.namespace === undefined || (SHARED.includes(kind) && !(mode.ownsObjects && kind === 'NetworkPolicy'));
}

/** Adds the keys that an existing Secret lacks. Its values stay. */
async function completeSecret({ client }: Context, { target, object }: Placed, live: KubeObject): Promise<void> {
  const lacking = Object.entries(object.data ?? {}).filter(([key]) => live.data?.[key] === undefined);
  const patch = { data: Object.fromEntries(lacking) };
  if (lacking.length > 0) await client.patch(target, live.metadata.name ?? '', 'merge', patch);
}

/**
 * Refuses the restore if the namespace already has any of these:
 * - a workload of the same name
 * - a claim that would be mistaken for restored data
 * - a pod that would be mistaken for a member
 *
 * Objects that match `isLeftOver` are ignored. They belong to an abandoned restore, and will be removed first.
 * @returns the other claims and pods of the namespace
 */
export async function checkVacant(context: Context, target: Target, isLeftOver: IsLeftOver) {
  const { client } = context;
  const { namespace, set, storage } = target;
  const all = async (resource: ResourceId): Promise<readonly KubeObject[]> =>
    (await client.list<KubeObject>({ ...resource, namespace })).items.filter((each) => !isLeftOver(each));
  const find = (resource: ResourceId, name: string): Promise<KubeObject | null> =>
    client.get<KubeObject>({ ...resource, namespace }, name).catch(nullIfMissing);
  const other = await find(resourceOf(set), set.metadata.name ?? '');
  const taken = other === null || isLeftOver(other) ? [] : [`${set.kind?.toLowerCase()} ${set.metadata.name}`];
  const mustBeNew = [...storage.newClaims, ...(target.startsEmpty ? storage.otherClaims : [])];
  const claimNames = namesOf(await all(PERSISTENT_VOLUME_CLAIMS));
  for (const name of claimNames)
    if (
      templateNames(set).some((template) => isClaimOf(set, template, name)) ||
      mustBeNew.some(({ metadata }) => metadata.name === name)
    )
      taken.push(`pvc ${name}`);
  const peers = (await leaderRecords(context, target)).map(({ object }) =>
    labelSelectorMatcher({ matchLabels: object.metadata.labels ?? {} }),
  );
  const pods = await all(PODS);
  for (const { metadata } of pods)
    if (
      [loaderPodName(target), firstMember(set)].includes(metadata.name ?? '') ||
      peers.some((each) => each.matches(metadata.labels))
    )
      taken.push(`pod ${metadata.name}`);
  const otherWays = target.peers.length > 0 ? '' : ', another name with --name, or --in-place';
  if (taken.length > 0)
    throw new OperationError(
      `${namespace} already has ${taken.join(', ')}, and a restore never overwrites. Nothing was changed. Choose another namespace with -n${otherWays}.`,
    );
  return { claimNames, pods };
}

/**
 * Like `checkVacant`, for a namespace whose objects are the user's. It also refuses a claim that would keep its files,
 * and for a copy an object that it would replace, or a Service whose clients it would take.
 */
export async function checkPlace(
  context: Context,
  target: Target,
  isLeftOver: IsLeftOver = () => false,
): Promise<void> {
  const { namespace } = target;
  const { claimNames, pods } = await checkVacant(context, target, isLeftOver);
  const staying = claimNames.filter((name) => target.volumes.some(({ claim }) => claim === name));
  if (staying.length > 0 && target.peers.length === 0)
    refuseUnlessAccepted(
      context,
      'other-data',
      `${namespace} already has claim ${listed(staying)}, which would keep its present files. For the backup's, pass --in-place`,
    );
  if (!target.replacesNothing) return;
  const own = placed(target).filter((each) => !isLeftAlone(target, each) && !isLeaderRecord(target, each.object));
  await checkNoneReplaced(context, target, own, isLeftOver);
  await checkNoClientsTaken(context, target, pods);
}

const rejected = (context: Context, { kind, metadata }: KubeObject) =>
  failedTo(context, `nothing was changed, because ${kind} ${metadata.name} would be rejected`);

/**
 * Finds the existing objects that `prepare` would change, by applying the backup's objects as a dry run.
 * @throws OperationError if the API server rejects any of them
 */
export async function changedObjects(context: Context, target: Target): Promise<readonly KubeObject[]> {
  const { client } = context;
  const options = { fieldManager: FIELD_MANAGER, force: true, dryRun: true };
  const content = ({ metadata: { labels, annotations }, status: _, ...rest }: KubeObject) => [
    labels,
    annotations,
    rest,
  ];
  const changed: KubeObject[] = [];
  for (const { target: where, object } of placed(target).filter((each) => !isLeftAlone(target, each))) {
    const { name = '' } = object.metadata;
    const after = await client
      .patch<KubeObject>(where, name, 'apply', object, undefined, options)
      .catch(rejected(context, object));
    const before = await client.get<KubeObject>(where, name).catch(nullIfMissing);
    if (before !== null && !deepEqual(content(before), content(after))) changed.push(object);
  }
  return changed;
}

/**
 * Uses dry runs to check that the API server would accept the workload and the objects that `prepare` overwrites.
 * @throws OperationError if the API server rejects any of them
 */
export async function checkAccepted(context: Context, target: Target): Promise<void> {
  const { client } = context;
  const { namespace, set } = target;
  await changedObjects(context, target);
  // A DataPolicy admits a restored workload by this annotation.
  const annotations = { ...set.metadata.annotations, [RESTORE_ANNOTATION]: 'dry-run' };
  const workload = { ...set, metadata: { ...set.metadata, annotations } };
  await client.create({ ...resourceOf(set), namespace }, workload, { dryRun: true }).catch((error: Error) => {
    // The old workload still exists, so the dry run may conflict with its name or exceed a quota. The API server checks
    // names and quotas last, so either error means that the manifest passed validation, and can be ignored.
    if (!isStatus(error, 'AlreadyExists') && !String(error).includes('exceeded quota'))
      rejected(context, workload)(error);
  });
}

/**
 * Creates the namespace, the restore's journal, and all objects that the pods need.
 * @param scope pass `missing` while the old workload is still running. Existing objects are then left unchanged.
 * Objects that would affect the running pods, such as Services, are not created yet.
 */
export async function prepare(run: Run, scope: 'all' | 'missing' = 'all'): Promise<void> {
  const { context, target, journal } = run;
  const { client, note, warn } = context;
  const { namespace, changed, set } = target;
  const { ownsObjects, servesClients } = target.mode;
  if ((await client.get(NAMESPACES, namespace).catch(nullIfMissing)) === null) {
    const labels = ownsObjects ? { [TEST_LABEL]: 'true', [TEST_OF_LABEL]: set.metadata.name } : {};
    await client.create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } });
  }
  await journal.acquire();
  await until(context, 'the namespace has its service account', () =>
    client.get({ ...SERVICE_ACCOUNTS, namespace }, 'default').then(() => true),
  );
  for (const { target: where, object } of scope === 'all' ? await leaderRecords(context, target) : []) {
    await deleteObject(context, where, object, underLock(context));
    note(`deleted ${where.resource}/${object.metadata.name}, which former members left behind`);
  }
  await announce(run, placed(target));
  for (const { target: where, object } of placed(target)) {
    context.signal.throwIfAborted();
    const { name = '' } = object.metadata;
    const isShared = isLeftAlone(target, { target: where, object });
    try {
      const live = await client.get<KubeObject>(where, name).catch(nullIfMissing);
      const exists = live !== null;
      if (exists && isShared && object.kind === 'Secret')
        await completeSecret(context, { target: where, object }, live);
      if (exists && (isShared || target.replacesNothing)) continue;
      if (scope === 'missing' && (exists || affectsPods(target, object))) continue;
      const isUsers = exists && !ownsObjects;
      // A swap keeps the previous objects with the old volumes. An undo replaces only what the failed restore wrote.
      if (isUsers && target.mode !== MODES.swap && run.undoes === undefined)
        await keepPrevious(context, target, journal.state.token, { target: where, object }, live);
      // `marked` annotates an object as created by this restore, and a rollback deletes only such objects. Outside a
      // test, an existing object is left unmarked so that it survives a rollback.
      const applied = isUsers ? object : marked(run, object);
      await client.patch(where, name, 'apply', applied, undefined, { fieldManager: FIELD_MANAGER, force: true });
    } catch (error) {
      const text = `${object.kind} ${name} was rejected: ${(error as Error).message}`;
      // The user may lack the right to create RBAC objects. Only warn, because an administrator may already have
      // granted the permissions that the workload needs. If a role was refused, its binding is refused as NotFound.
      const isDenied = isStatus(error, 'Forbidden') || (object.roleRef !== undefined && isMissing(error));
      const isOptional = isShared && !['Secret', 'NetworkPolicy'].includes(object.kind ?? '');
      if (isDenied && isOptional)
        warn('next-step', `${text}. If the workload needs it, ask an administrator to create it`);
      else throw new OperationError(text);
    }
  }
  if (changed.length > 0 && servesClients)
    note(`changed, to keep the copy apart from its source: ${changed.join(', ')}`);
  for (const volume of volumesOf(set, ''))
    if (kindOf(set, volume) === 'external' && volume.csi === undefined)
      note(
        `the pods mount the ${sourceOf(volume)} volume ${volume.name} as it is now, because only claims are backed up`,
      );
}

/**
 * Creates the DataProfile and DataPolicy unless they exist. A failure is only a warning, because the StatefulSet can
 * run without them, unless its clients need the policy's Services.
 */
export async function applyPolicy({ client, warn, harm }: Context, { namespace, objects }: Target): Promise<void> {
  const targets = { DataProfile: DATA_PROFILES, DataPolicy: { ...DATA_POLICIES, namespace } };
  for (const [kind, target] of Object.entries(targets))
    for (const object of objects.filter((each) => each.kind === kind))
      await client.create(target, object, { fieldManager: FIELD_MANAGER }).catch((error: unknown) => {
        if (isStatus(error, 'AlreadyExists')) return;
        const why = isMissing(error) ? 'its CRD is not installed' : (error as Error).message;
        const text = `${kind} ${object.metadata.name} could not be created: ${why}`;
        const services = Object.values<string>(object.spec?.services ?? {});
        if (services.length === 0) return warn('next-step', `${text}. Apply it before the next rollout or drain`);
        return client.get(target, object.metadata.name ?? '').then(
          () => {},
          () => harm('locked-out', `${text}. Clients cannot reach Service ${listed(services)} until you apply it`),
        );
      });
}
