import { amountsOf } from '../../api/shared/pod-requests.ts';
import { formatQuantity, quantityOf, quantityValue } from '../../base/quantity.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { FileSystem } from '../files.ts';

/** The bytes and inodes that a pod uses on its node's disk, excluding PersistentVolumes. */
interface LocalUsage {
  readonly bytes: number;
  readonly inodes: number;
}

interface PodStorage {
  /** Usage by volume name. */
  readonly emptyDirs: ReadonlyMap<string, LocalUsage>;
  /** The usage of logs and writable layer, by container name. */
  readonly containers: ReadonlyMap<string, LocalUsage>;
  readonly total: LocalUsage;
}

type EmptyDir = { readonly medium?: string; readonly sizeLimit?: string };

function emptyDirsOf(pod: KubeObject): [string, EmptyDir][] {
  return (pod.spec.volumes ?? []).flatMap((volume: { name: string; emptyDir?: EmptyDir }) =>
    volume.emptyDir === undefined ? [] : [[volume.name, volume.emptyDir]],
  );
}

interface Container {
  readonly name: string;
  readonly restartPolicy?: string;
  readonly resources?: { readonly limits?: Record<string, unknown> };
}

/** The containers that run concurrently: sidecars and app containers. */
const containersOf = ({ spec }: KubeObject): Container[] => [
  ...(spec.initContainers ?? []).filter(({ restartPolicy }: Container) => restartPolicy === 'Always'),
  ...(spec.containers ?? []),
];

const limitOf = (container: Container): number => amountsOf(container.resources?.limits).ephemeral;

/** Whether a pod has any local storage limit. The disk usage of a pod without a limit need not be measured. */
export function hasStorageLimits(pod: KubeObject): boolean {
  if (emptyDirsOf(pod).some(([, { sizeLimit }]) => sizeLimit !== undefined)) return true;
  return containersOf(pod).some((container) => limitOf(container) > 0);
}

/** Sums the usage under a path, skipping files that are deleted during the walk. */
async function usageBelow(files: FileSystem, path: string): Promise<LocalUsage> {
  const info = await files.info(path).catch(() => null);
  if (info === null) return { bytes: 0, inodes: 0 };
  let bytes = info.diskBytes ?? info.size;
  let inodes = 1;
  if (info.kind !== 'directory') return { bytes, inodes };
  for (const name of await files.list(path).catch(() => [])) {
    const below = await usageBelow(files, `${path}/${name}`);
    bytes += below.bytes;
    inodes += below.inodes;
  }
  return { bytes, inodes };
}

/** Where a pod's local files are. */
export interface PodDirectories {
  readonly directory: string;
  readonly logs: string;
  /** The writable layer directories, by container name. */
  readonly layers: ReadonlyMap<string, string>;
}

const sumOf = (all: readonly LocalUsage[]): LocalUsage => ({
  bytes: all.reduce((total, { bytes }) => total + bytes, 0),
  inodes: all.reduce((total, { inodes }) => total + inodes, 0),
});

/** Measures a pod's logs, writable layers and emptyDirs. A memory-backed emptyDir does not count towards the total. */
export async function podStorage(
  files: FileSystem,
  pod: KubeObject,
  { directory, logs, layers }: PodDirectories,
): Promise<PodStorage> {
  const emptyDirs = new Map<string, LocalUsage>();
  const containers = new Map<string, LocalUsage>();
  const onDisk: LocalUsage[] = [];
  for (const [name, { medium }] of emptyDirsOf(pod)) {
    const usage = await usageBelow(files, `${directory}/volumes/${name}`);
    emptyDirs.set(name, usage);
    if (medium !== 'Memory') onDisk.push(usage);
  }
  for (const { name } of containersOf(pod)) {
    const paths = [`${logs}/${name}`, layers.get(name)].filter((path) => path !== undefined);
    containers.set(name, sumOf(await Promise.all(paths.map((path) => usageBelow(files, path)))));
  }
  return { emptyDirs, containers, total: sumOf([...onDisk, ...containers.values()]) };
}

/**
 * Returns the eviction message for a pod that exceeds a local storage limit, or null. The wording and order of checks
 * are upstream's (pkg/kubelet/eviction). The pod's limit is the sum of its containers' limits, even if only some have
 * one.
 */
export function overLimit(pod: KubeObject, storage: PodStorage): string | null {
  for (const [name, { sizeLimit }] of emptyDirsOf(pod)) {
    const used = storage.emptyDirs.get(name)?.bytes ?? 0;
    if (sizeLimit !== undefined && used > quantityValue(sizeLimit))
      return `Usage of EmptyDir volume "${name}" exceeds the limit "${sizeLimit}". `;
  }
  const limited = containersOf(pod).filter((container) => limitOf(container) > 0);
  const limits = limited.reduce((total, container) => total + limitOf(container), 0);
  if (limits > 0 && storage.total.bytes > limits)
    return `Pod ephemeral local storage usage exceeds the total limit of containers ${textOf(limits)}. `;
  const over = limited.find((container) => (storage.containers.get(container.name)?.bytes ?? 0) > limitOf(container));
  if (over === undefined) return null;
  return `Container ${over.name} exceeded its local ephemeral storage limit "${over.resources?.limits?.['ephemeral-storage']}". `;
}

function textOf(bytes: number): string {
  return formatQuantity(quantityOf(bytes, 'BinarySI'));
}
