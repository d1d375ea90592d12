import { DRIVER } from '../../../api/shared/attachment.ts';
import { quantityMilli, quantityValue } from '../../../base/quantity.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { WorldNode } from '../../world/world.ts';
import { worldNode } from '../manifests.ts';
import type { Taken } from './snapshot.ts';

const OURS = 'perdure.dev/local';
const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';
const APPLIED = 'kubectl.kubernetes.io/last-applied-configuration';

/** Maps the UIDs of objects in the source cluster to the UIDs of their copies in the simulated cluster. */
export type Uids = Map<string, string>;

/**
 * Strips an object to what a client may send on create. Each owner reference is pointed at the owner's copy in the
 * simulated cluster, or dropped if the owner has no copy.
 */
export function fresh(object: KubeObject, uids: Uids = new Map()): KubeObject {
  const {
    name,
    namespace,
    labels,
    annotations: { [APPLIED]: _, ...annotations } = {},
    ownerReferences = [],
  } = object.metadata;
  const owners = ownerReferences.flatMap((owner) => {
    const uid = uids.get(owner.uid);
    return uid === undefined ? [] : [{ ...owner, uid }];
  });
  const { status: _status, metadata: _metadata, ...rest } = object;
  return {
    ...rest,
    metadata: {
      ...(name === undefined ? {} : { name }),
      ...(namespace === undefined ? {} : { namespace }),
      ...(labels === undefined ? {} : { labels }),
      annotations,
      ...(owners.length === 0 ? {} : { ownerReferences: owners }),
    },
  } as KubeObject;
}

/** A simulated node whose capacity is reduced by the requests of pods that are not simulated. */
export function machineOf(node: KubeObject, taken: Taken | undefined): WorldNode {
  const machine = worldNode(node);
  const { capacity } = machine;
  if (capacity === undefined || taken === undefined) return machine;
  const left = (has: number, used: number): number => Math.max(0, has - used);
  return {
    ...machine,
    capacity: {
      ...capacity,
      ...(capacity.cpu === undefined ? {} : { cpu: `${left(quantityMilli(capacity.cpu), taken.milliCpu)}m` }),
      ...(capacity.memory === undefined ? {} : { memory: String(left(quantityValue(capacity.memory), taken.memory)) }),
      ...(capacity.pods === undefined ? {} : { pods: String(left(quantityValue(capacity.pods), taken.pods)) }),
    },
  };
}

/**
 * Copies a PersistentVolume, replacing its driver with the simulator's. The simulator then attaches, detaches and
 * deletes the volume as the original driver would.
 */
export function volumeOf(volume: KubeObject, uids: Uids): KubeObject {
  const { spec, ...rest } = fresh(volume);
  const { annotations = {} } = rest.metadata;
  const claim: { uid?: string; resourceVersion?: string } | undefined = spec?.claimRef;
  const { resourceVersion: _, ...reference } = claim ?? {};
  const uid = uids.get(claim?.uid ?? '');
  return {
    ...rest,
    metadata: {
      ...rest.metadata,
      annotations: annotations[PROVISIONED_BY] === undefined ? annotations : { ...annotations, [PROVISIONED_BY]: OURS },
    },
    spec: {
      ...spec,
      ...(spec?.csi === undefined
        ? {}
        : {
            csi: {
              driver: DRIVER,
              volumeHandle: spec.csi.volumeHandle,
              volumeAttributes: { path: `/${volume.metadata.name}` },
            },
          }),
      ...(claim === undefined ? {} : { claimRef: { ...reference, ...(uid === undefined ? {} : { uid }) } }),
    },
  } as KubeObject;
}

/** Copies a Service without its cluster IPs and node ports, which are specific to the source cluster. */
export function serviceOf(service: KubeObject): KubeObject {
  const { spec, ...rest } = fresh(service);
  const headless = spec?.clusterIP === 'None';
  const ports = (spec?.ports ?? []).map(({ nodePort: _, ...port }: { nodePort?: number }) => port);
  const { selector, publishNotReadyAddresses, sessionAffinity } = spec ?? {};
  return {
    ...rest,
    spec: { selector, publishNotReadyAddresses, sessionAffinity, ports, ...(headless ? { clusterIP: 'None' } : {}) },
  } as KubeObject;
}

/** Copies a pod, including its nodeName. Drops the fields that a client may not set on create, such as the priority. */
export function podOf(pod: KubeObject, uids: Uids): KubeObject {
  const { spec, ...rest } = fresh(pod, uids);
  const { priority: _p, preemptionPolicy: _q, ephemeralContainers: _e, ...kept } = spec;
  return { ...rest, spec: kept } as KubeObject;
}
