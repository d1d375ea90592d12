import { isProvisionedHere, statedPath } from '../api/shared/provisioned-volume.ts';
import { finishedEncoder } from '../apiserver/resources/encode.ts';
import { quantityValue } from '../base/quantity.ts';
import type { KubeObject } from '../schema/object.ts';
import type { MemoryStore } from '../store/memory-store.ts';
import type { Entry } from '../store/store.ts';
import { volumeDirectories } from './volume-directories.ts';

/** The path prefix of simulated volumes, which never held any data. */
const SIMULATED = '/simulated/';

/** Returns the PV with its path set to `path`, or null if it needs no change. */
export function atPath(volume: KubeObject, path: string): KubeObject | null {
  if (!isProvisionedHere(volume) || statedPath(volume) === path) return null;
  const { hostPath, csi } = volume.spec;
  const source =
    hostPath === undefined
      ? { csi: { ...csi, volumeAttributes: { ...csi?.volumeAttributes, path } } }
      : { hostPath: { ...hostPath, path } };
  return { ...volume, spec: { ...volume.spec, ...source } };
}

/** Returns the Service with its cluster IPs moved into `range` (a /16), or null if it needs no change. */
export function inRange(service: KubeObject, range: string): KubeObject | null {
  const prefix = range.split('.').slice(0, 2);
  const moved = (address: string): string =>
    address.includes('.') ? [...prefix, ...address.split('.').slice(2)].join('.') : address;
  const { clusterIP = '', clusterIPs = [] } = service.spec as { clusterIP?: string; clusterIPs?: string[] };
  if (moved(clusterIP) === clusterIP) return null;
  return { ...service, spec: { ...service.spec, clusterIP: moved(clusterIP), clusterIPs: clusterIPs.map(moved) } };
}

/**
 * Updates PV paths and Service IPs after the data directory was moved or copied. `root` is the directory that now holds
 * the volumes. If `serviceRange` is null, the cluster has no pod network and Service IPs stay unchanged.
 */
export async function relocate(store: MemoryStore, root: string, serviceRange: string | null): Promise<void> {
  const volumes = volumeDirectories(root);
  const writes: Promise<unknown>[] = [];
  const change = ({ key, revision }: Entry, object: KubeObject): void => {
    writes.push(store.put(key, { kind: 'revision', revision }, finishedEncoder(structuredClone(object))));
  };
  for (const entry of store.list<KubeObject>('core/persistentvolumes/').entries) {
    const { name = '', annotations = {} } = entry.value.metadata;
    const moved = atPath(entry.value, `${root}/${name}`);
    if (moved === null) continue;
    const sizeBytes = quantityValue(entry.value.spec.capacity?.storage ?? '0');
    if (statedPath(entry.value)?.startsWith(SIMULATED) === true)
      await volumes.create({ name, sizeBytes, copyOf: null });
    // Copying a directory does not copy its project quota, so set the quota again.
    else if (annotations['perdure.dev/size-limit'] === 'project-quota')
      await volumes.growFileSystem(name, sizeBytes, '');
    change(entry, moved);
  }
  for (const entry of serviceRange === null ? [] : store.list<KubeObject>('core/services/').entries) {
    const moved = inRange(entry.value, serviceRange!);
    if (moved !== null) change(entry, moved);
  }
  await Promise.all(writes);
}
