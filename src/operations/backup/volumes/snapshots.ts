import { DRIVER } from '../../../api/shared/attachment.ts';
import { PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, STORAGE_CLASSES } from '../../../client/resources.ts';
import type { KubeObject, ResourceId } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { NodeSelector } from '../../base/observed.ts';
import { isMissing, unlessForbidden } from '../../base/reads.ts';
import { create, type Recorded } from '../../custody/created.ts';
import { largest } from '../../workload/claims.ts';
import { isRejection } from '../../workload/pods/admit.ts';
import { until } from '../../workload/pods/wait.ts';
import { temporaryClassFor } from '../../workload/temporary-classes.ts';

const GROUP = 'snapshot.storage.k8s.io';
const SNAPSHOTS: ResourceId = { group: GROUP, version: 'v1', resource: 'volumesnapshots' };
const CLASSES: ResourceId = { ...SNAPSHOTS, resource: 'volumesnapshotclasses' };
const IS_DEFAULT = 'snapshot.storage.kubernetes.io/is-default-class';
/** The timeout for taking a snapshot. The application may be frozen until the snapshot is cut. */
const CUT_MS = 10 * 60_000;
/** The timeout for a snapshot to become ready. Cloud providers upload a snapshot before it can be used. */
const READY_MS = 12 * 3_600_000;

/** A quota or policy does not admit a snapshot or its temporary claim. */
export class SnapshotRejected extends OperationError {}

function rejected(error: unknown): never {
  throw isRejection(error) ? new SnapshotRejected(error.message) : error;
}

/**
 * Returns a function that finds the VolumeSnapshotClass for a claim. Classes that retain snapshots are skipped, because
 * each backup would leave a copy of the data behind.
 */
export async function snapshotClassFinder({ client, warn }: Context) {
  const unreadable = (error: unknown): null => {
    if (isStatus(error, 'Forbidden')) warn('fallback', `no snapshots are used: ${(error as Error).message}`);
    else if (!isMissing(error)) throw error;
    return null;
  };
  const classes = (await client.list<KubeObject>(CLASSES).catch(unreadable))?.items ?? [];
  return async ({ spec: { storageClassName, volumeName } }: KubeObject): Promise<string | undefined> => {
    if (classes.length === 0 || !storageClassName) return undefined;
    // Prefer the driver name in the volume, because a StorageClass may refer to the driver by an alias.
    const volume = await client.get<KubeObject>(PERSISTENT_VOLUMES, volumeName).catch(() => null);
    const storage = await client.get<KubeObject>(STORAGE_CLASSES, storageClassName).catch(unreadable);
    // Perdure's node-local volumes have no CSI source, but Perdure's CSI driver can still snapshot them.
    const provisioner = storage?.provisioner === 'perdure.dev/local' ? DRIVER : storage?.provisioner;
    const own = classes.filter(({ driver }) => driver === (volume?.spec.csi?.driver ?? provisioner));
    const usable = own.filter(({ deletionPolicy }) => deletionPolicy === 'Delete');
    if (own.length > 0 && usable.length === 0)
      warn(
        'fallback',
        `VolumeSnapshotClass ${own[0]!.metadata.name} is not used, because its deletionPolicy is Retain`,
      );
    return (usable.find(({ metadata }) => metadata.annotations?.[IS_DEFAULT] === 'true') ?? usable[0])?.metadata.name;
  };
}

async function untilSnapshot({ context }: Recorded, namespace: string, name: string, field: string, withinMs: number) {
  let snapshot: KubeObject | undefined;
  const holds = async (): Promise<boolean> => {
    snapshot = await context.client.get<KubeObject>({ ...SNAPSHOTS, namespace }, name);
    const { status } = snapshot;
    if (status?.[field] || status?.readyToUse) return true;
    // The snapshot controller retries after an error. `until` therefore keeps polling.
    if (!status?.error) return false;
    context.report({ kind: 'waiting', reason: `VolumeSnapshot ${name} is retried: ${status.error.message}` });
    throw new Error(status.error.message);
  };
  await until(context, `VolumeSnapshot ${name} has ${field}`, holds, withinMs);
  return snapshot!;
}

/** Creates a VolumeSnapshot, and resolves once the snapshot has been taken. It may not be ready to use yet. */
export async function cutSnapshot(run: Recorded, { metadata }: KubeObject, className: string, name: string) {
  const { namespace = '' } = metadata;
  const spec = { volumeSnapshotClassName: className, source: { persistentVolumeClaimName: metadata.name } };
  const snapshot = { apiVersion: `${GROUP}/v1`, kind: 'VolumeSnapshot', metadata: { name }, spec };
  await create(run, { ...SNAPSHOTS, namespace }, snapshot).catch(rejected);
  await untilSnapshot(run, namespace, name, 'creationTime', CUT_MS);
}

/** Creates a temporary claim from a snapshot of this claim. The new claim is named after the snapshot. */
export async function claimFromSnapshot(run: Recorded, { metadata, spec, status }: KubeObject, name: string) {
  const { namespace = '' } = metadata;
  const snapshot = await untilSnapshot(run, namespace, name, 'readyToUse', READY_MS);
  const storage = largest([spec.resources.requests.storage, status?.capacity?.storage, snapshot.status?.restoreSize]);
  const { accessModes } = spec;
  const { name: storageClassName } = await temporaryClassFor(run.context, spec.storageClassName);
  const dataSource = { apiGroup: GROUP, kind: 'VolumeSnapshot', name };
  const claim = {
    ...{ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name } },
    spec: { storageClassName, accessModes, dataSource, resources: { requests: { storage } } },
  };
  await create(run, { ...PERSISTENT_VOLUME_CLAIMS, namespace }, claim).catch(rejected);
}

/**
 * Returns selectors for the nodes on which a clone of this claim can be provisioned. Drivers such as TopoLVM can create
 * a clone only where the source volume is, so the result is the source PersistentVolume's node affinity. If the user
 * may not read the PersistentVolume, the result selects `node`, the node on which the claim is in use.
 */
export async function cloneTopology(
  { client }: Context,
  { spec }: KubeObject,
  node: string | undefined,
): Promise<readonly NodeSelector[]> {
  const volume = await client.get<KubeObject>(PERSISTENT_VOLUMES, spec.volumeName).catch(unlessForbidden);
  if (volume !== null) return [volume.spec.nodeAffinity?.required ?? []].flat();
  if (node === undefined) return [];
  return [{ nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [node] }] }] }];
}
