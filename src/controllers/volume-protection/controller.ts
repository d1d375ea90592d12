import type { Client, Target } from '../../client/client.ts';
import { keyOf } from '../../client/meta.ts';
import {
  PERSISTENT_VOLUME_CLAIMS,
  PERSISTENT_VOLUMES,
  PODS,
  VOLUME_ATTRIBUTES_CLASSES,
} from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { addClaimIndex, BY_CLAIM, claimKeysOf } from '../framework/claims.ts';
import { type Controller, Reconciler } from '../framework/controller.ts';
import type { PersistentVolumeClaim, Pod } from '../framework/objects.ts';
import type { ControllerOptions } from '../framework/options.ts';
import type { PersistentVolume } from '../framework/volumes.ts';

const CLAIM_FINALIZER = 'kubernetes.io/pvc-protection';
const VOLUME_FINALIZER = 'kubernetes.io/pv-protection';
const CLASS_FINALIZER = 'kubernetes.io/vac-protection';

/** Blocks deletion of a PVC while a scheduled pod in any phase references it (pkg/controller/volume/persistentvolume). */
export function createClaimProtectionController({ client, informers, clock, hooks }: ControllerOptions): Controller {
  const claims = informers.informer<PersistentVolumeClaim>(PERSISTENT_VOLUME_CLAIMS);
  const pods = informers.informer<Pod>(PODS);
  addClaimIndex(pods);
  const hasNode = (pod: Pod): boolean => (pod.spec.nodeName ?? '') !== '';
  /**
   * Whether a scheduled pod uses the PVC. If the cache shows no such pod, this function confirms that with the API
   * server, because deleting the PVC is irreversible.
   */
  const inUse = async (key: string, namespace: string): Promise<boolean> => {
    if (pods.byIndex(BY_CLAIM, key).some(hasNode)) return true;
    const live = await client.list<Pod>({ ...PODS, namespace });
    return live.items.some((pod) => hasNode(pod) && claimKeysOf(pod).includes(key));
  };
  const reconciler = new Reconciler({
    name: 'pvc-protection',
    clock,
    workers: 1,
    informers: [claims, pods],
    hooks,
    reconcile: async (key) => {
      const claim = claims.byKey(key);
      if (claim === undefined) return undefined;
      const namespace = claim.metadata.namespace ?? '';
      const target = { ...PERSISTENT_VOLUME_CLAIMS, namespace };
      await protect(client, target, claim, CLAIM_FINALIZER, () => inUse(key, namespace));
      return undefined;
    },
  });
  const check = (claim: PersistentVolumeClaim) => {
    if (needsWork(claim, CLAIM_FINALIZER)) reconciler.queue.add(keyOf(claim));
  };
  claims.on({ add: check, update: check });
  pods.on({
    delete: (pod) => {
      for (const key of claimKeysOf(pod)) {
        const claim = claims.byKey(key);
        if (claim !== undefined) check(claim);
      }
    },
  });
  return reconciler;
}

/** Blocks deletion of a PersistentVolume while it is Bound. */
export function createVolumeProtectionController({ client, informers, clock, hooks }: ControllerOptions): Controller {
  const volumes = informers.informer<PersistentVolume>(PERSISTENT_VOLUMES);
  const reconciler = new Reconciler({
    name: 'pv-protection',
    clock,
    workers: 1,
    informers: [volumes],
    hooks,
    reconcile: async (key) => {
      const volume = volumes.byKey(key);
      if (volume === undefined) return undefined;
      await protect(client, PERSISTENT_VOLUMES, volume, VOLUME_FINALIZER, async () => volume.status?.phase === 'Bound');
      return undefined;
    },
  });
  const check = (volume: PersistentVolume) => {
    if (needsWork(volume, VOLUME_FINALIZER)) reconciler.queue.add(keyOf(volume));
  };
  volumes.on({ add: check, update: check });
  return reconciler;
}

interface AttributesUser extends KubeObject {
  readonly spec: { readonly volumeAttributesClassName?: string };
  readonly status?: { readonly currentVolumeAttributesClassName?: string };
}

/** Blocks deletion of a VolumeAttributesClass while a PVC or PersistentVolume uses or requests it. */
export function createAttributesClassProtectionController(options: ControllerOptions): Controller {
  const { client, informers, clock, hooks } = options;
  const classes = informers.informer<KubeObject>(VOLUME_ATTRIBUTES_CLASSES);
  const claims = informers.informer<PersistentVolumeClaim>(PERSISTENT_VOLUME_CLAIMS);
  const volumes = informers.informer<PersistentVolume>(PERSISTENT_VOLUMES);
  const uses = (object: KubeObject): readonly (string | undefined)[] => {
    const { spec, status } = object as AttributesUser;
    return [spec.volumeAttributesClassName, status?.currentVolumeAttributesClassName];
  };
  const inUse = async (name: string): Promise<boolean> => {
    if ([...claims.list(), ...volumes.list()].some((object) => uses(object).includes(name))) return true;
    for (const target of [PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES]) {
      const live = await client.list<KubeObject>(target);
      if (live.items.some((object) => uses(object).includes(name))) return true;
    }
    return false;
  };
  const reconciler = new Reconciler({
    name: 'vac-protection',
    clock,
    workers: 1,
    informers: [classes, claims, volumes],
    hooks,
    reconcile: async (key) => {
      const one = classes.byKey(key);
      if (one === undefined) return undefined;
      await protect(client, VOLUME_ATTRIBUTES_CLASSES, one, CLASS_FINALIZER, () => inUse(one.metadata.name ?? ''));
      return undefined;
    },
  });
  const check = (one: KubeObject) => {
    if (needsWork(one, CLASS_FINALIZER)) reconciler.queue.add(keyOf(one));
  };
  const released = (object: KubeObject) => {
    for (const name of uses(object)) {
      const one = name === undefined ? undefined : classes.get(undefined, name);
      if (one !== undefined) check(one);
    }
  };
  classes.on({ add: check, update: check });
  for (const users of [claims, volumes]) users.on({ update: (_now, before) => released(before), delete: released });
  return reconciler;
}

/** Whether the finalizer must be removed from a terminating object, or added to an object that is not terminating. */
function needsWork(object: KubeObject, finalizer: string): boolean {
  const terminating = object.metadata.deletionTimestamp !== undefined;
  return terminating === (object.metadata.finalizers?.includes(finalizer) === true);
}

async function protect(
  client: Client,
  target: Target,
  object: KubeObject,
  finalizer: string,
  inUse: () => Promise<boolean>,
): Promise<void> {
  if (!needsWork(object, finalizer)) return;
  const terminating = object.metadata.deletionTimestamp !== undefined;
  if (terminating && (await inUse())) return;
  const finalizers = (object.metadata.finalizers ?? []).filter((other) => other !== finalizer);
  if (!terminating) finalizers.push(finalizer);
  try {
    await client.update(target, { ...object, metadata: { ...object.metadata, finalizers } });
  } catch (error) {
    if (!isStatus(error, 'NotFound')) throw error;
  }
}
