import type { KubeObject } from '../../schema/object.ts';
import type { Manifest } from './read-objects.ts';

/** Metadata fields set by the server. An exported object has them; the original manifest does not. */
const SERVER_SET = [
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'managedFields',
  'selfLink',
];

/** Strips `kubectl get -o yaml` output down to the fields that can be applied again. */
export function asWritten(object: KubeObject): KubeObject {
  const { metadata = {}, ...rest } = object;
  if (!SERVER_SET.some((name) => name in metadata)) return object;
  const kept = Object.fromEntries(Object.entries(metadata).filter(([name]) => !SERVER_SET.includes(name)));
  const { status: _, ...written } = rest;
  return withoutPlace({ ...written, metadata: kept } as KubeObject);
}

const BOUND = 'pv.kubernetes.io/bind-completed';

/** Removes the cluster IPs, node ports and volume bindings that the source cluster assigned. */
function withoutPlace(object: KubeObject): KubeObject {
  const { kind, metadata, spec } = object;
  if (kind === 'Service') {
    const { clusterIP, clusterIPs: _, healthCheckNodePort: __, ...rest } = spec ?? {};
    const ports = (rest.ports ?? []).map(({ nodePort: _, ...port }: { readonly nodePort?: number }) => port);
    return { ...object, spec: { ...rest, ports, ...(clusterIP === 'None' ? { clusterIP } : {}) } };
  }
  if (kind === 'PersistentVolumeClaim' && metadata.annotations?.[BOUND] !== undefined) {
    const { volumeName: _, ...rest } = spec ?? {};
    const annotations = Object.entries(metadata.annotations).filter(
      ([name]) => !/^(pv|volume)\.(beta\.)?kubernetes\.io\//.test(name),
    );
    return { ...object, metadata: { ...metadata, annotations: Object.fromEntries(annotations) }, spec: rest };
  }
  return object;
}

/** Whether this is an exported object that every cluster creates automatically. */
function isEveryClusters({ kind, metadata: { name, namespace, uid } }: KubeObject): boolean {
  if (uid === undefined) return false;
  return (
    (kind === 'Service' && name === 'kubernetes' && namespace === 'default') ||
    (kind === 'ConfigMap' && name === 'kube-root-ca.crt') ||
    kind === 'Endpoints' ||
    kind === 'EndpointSlice' ||
    kind === 'Event' ||
    kind === 'Lease'
  );
}

/**
 * Whether the object is a PV that was bound in the cluster it was exported from. Such a PV is not applied, and its PVC
 * gets a new volume instead.
 */
const isTaken = ({ kind, metadata, spec }: KubeObject): boolean =>
  kind === 'PersistentVolume' && metadata.uid !== undefined && spec?.claimRef?.uid !== undefined;

/**
 * Whether the manifests include the object's controlling owner. If so, that owner's controller will recreate the
 * object.
 */
function hasOwnerInManifests(object: KubeObject, uids: ReadonlySet<string>): boolean {
  return (object.metadata.ownerReferences ?? []).some(({ controller, uid }) => controller === true && uids.has(uid));
}

export interface Written {
  readonly manifests: readonly Manifest[];
  /**
   * The names of the omitted objects, such as `Pod web-0`. Controllers will recreate these objects from the remaining
   * manifests.
   */
  readonly leftOut: readonly string[];
}

/**
 * Turns a cluster export into manifests that can be applied. Removes the fields that the server sets, and the objects
 * that controllers create from other exported objects.
 */
export function writtenManifests(manifests: readonly Manifest[]): Written {
  const uids = new Set(manifests.flatMap(({ object }) => object.metadata.uid ?? []));
  const [kept, leftOut]: [Manifest[], string[]] = [[], []];
  for (const manifest of manifests) {
    const { object } = manifest;
    if (isEveryClusters(object)) continue;
    if (hasOwnerInManifests(object, uids) || isTaken(object)) leftOut.push(`${object.kind} ${object.metadata.name}`);
    else kept.push({ ...manifest, object: asWritten(object) });
  }
  return { manifests: kept, leftOut };
}
