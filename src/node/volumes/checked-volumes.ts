import type { KubeObject } from '../../schema/object.ts';
import type { Lookup } from '../lookup.ts';
import { VolumeError, type VolumeManager } from './volume-manager.ts';

const failedSetUp = (volume: string, why: string): VolumeError =>
  new VolumeError(why, `MountVolume.SetUp failed for volume "${volume}" : ${why}`);

interface Reference {
  readonly kind: 'ConfigMap' | 'Secret';
  readonly name: string;
  readonly optional: boolean;
}

// biome-ignore lint/suspicious/noExplicitAny: volumes as stored
export function referencesOf(volume: any): Reference[] {
  // biome-ignore lint/suspicious/noExplicitAny: volume sources as stored
  const of = (source: any): Reference[] => [
    ...(source.configMap
      ? [{ kind: 'ConfigMap' as const, name: source.configMap.name, optional: source.configMap.optional === true }]
      : []),
    ...(source.secret
      ? [
          {
            kind: 'Secret' as const,
            name: source.secret.secretName ?? source.secret.name,
            optional: source.secret.optional === true,
          },
        ]
      : []),
  ];
  if (volume.projected) return (volume.projected.sources ?? []).flatMap(of);
  return volume.configMap || volume.secret ? of(volume) : [];
}

/** The ConfigMaps and Secrets that a pod's volumes and environment refer to. */
export function referencesOfPod({ spec }: KubeObject): Reference[] {
  const found: Reference[] = (spec.volumes ?? []).flatMap(referencesOf);
  for (const { env = [], envFrom = [] } of [...(spec.initContainers ?? []), ...spec.containers]) {
    for (const { configMapRef, secretRef } of envFrom)
      found.push(...referencesOf({ configMap: configMapRef, secret: secretRef }));
    for (const { valueFrom } of env)
      found.push(...referencesOf({ configMap: valueFrom?.configMapKeyRef, secret: valueFrom?.secretKeyRef }));
  }
  return found;
}

/** Throws VolumeError when a ConfigMap or Secret behind a volume is missing. */
// biome-ignore lint/suspicious/noExplicitAny: volumes as stored
export function checkReferences(pod: KubeObject, volume: any, lookup: Lookup): void {
  const namespace = pod.metadata.namespace ?? '';
  for (const { kind, name, optional } of referencesOf(volume)) {
    const found = kind === 'ConfigMap' ? lookup.configMap(namespace, name) : lookup.secret(namespace, name);
    if (found === undefined && !optional && !lookup.isAssumed?.(kind, namespace, name)) {
      throw failedSetUp(volume.name, `${kind === 'ConfigMap' ? 'configmap' : 'secret'} "${name}" not found`);
    }
  }
}

/**
 * Matches the service account token volume that is added to pods automatically. That volume's sources are not checked,
 * because a simulated pod never reads it.
 */
const API_ACCESS = /^kube-api-access-[a-z0-9]{5}$/;

/** The volume manager for simulated pods. It checks that referenced objects exist, and creates nothing. */
export function checkedVolumes(lookup: Lookup): VolumeManager {
  return {
    prepare(pod) {
      for (const volume of pod.spec.volumes ?? []) {
        if (!API_ACCESS.test(volume.name)) checkReferences(pod, volume, lookup);
      }
      return null;
    },
    mounts: async () => [],
    readFile: async () => null,
    teardown: async () => {},
    sourceChanged: () => {},
    stop: () => {},
  };
}
