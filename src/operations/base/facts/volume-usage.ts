import { quantityValue } from '../../../base/quantity.ts';
import type { VolumeUsage } from '../evidence.ts';
import type { PersistentVolumeClaim, Pod } from '../observed.ts';
import type { World } from '../world.ts';
import { usersOf } from './claim-gates.ts';
import { lastOutput } from './output.ts';
import { claimOfVolume, containersOf } from './pod-facts.ts';

/**
 * The thresholds for treating a volume as full. They are above zero because writes start to fail shortly before the
 * last block is used.
 */
const FULL_SHARE = 0.01;
const FULL_BYTES = 64 * 1024 * 1024;
const FULL_INODES = 16;
const NEARLY_FULL_SHARE = 0.1;

const NO_SPACE = /no space left on device|ENOSPC|disk quota exceeded|disk (is )?full|out of disk space/i;

type Shortage =
  | {
      readonly kind: 'full' | 'nearly-full';
      readonly resource: 'bytes' | 'inodes';
      readonly usage: VolumeUsage;
      /** The file system is much larger than the claim, as with hostPath and NFS, so expanding the claim does not help. */
      readonly shared: boolean;
    }
  /** The kubelet's figures are missing or inconclusive, but a container that writes to the claim reports that it has no space. */
  | { readonly kind: 'logged'; readonly pod: string; readonly container: string; readonly line: string };

/** Lists the pod's writable mounts of a claim. Each entry has the container and the mount path. */
function writersOf(pod: Pod, claim: string) {
  const volumes = (pod.spec.volumes ?? []).filter(
    (volume) => claimOfVolume(pod, volume) === claim && volume.persistentVolumeClaim?.readOnly !== true,
  );
  return containersOf(pod).flatMap((view) =>
    (view.spec.volumeMounts ?? [])
      .filter(({ name, readOnly }) => readOnly !== true && volumes.some((volume) => volume.name === name))
      .map(({ mountPath }) => ({ pod, view, mountPath })),
  );
}

export const claimWriters = (claim: PersistentVolumeClaim, world: World) =>
  usersOf(claim, world).flatMap((pod) => writersOf(pod, claim.metadata.name ?? ''));

/** Whether the file system is much larger than the claim, as with hostPath and NFS. */
export const isShared = ({ capacityBytes }: VolumeUsage, claim: PersistentVolumeClaim): boolean =>
  capacityBytes > 2 * quantityValue(claim.status.capacity?.storage ?? String(capacityBytes));

function measuredShortage(usage: VolumeUsage, claim: PersistentVolumeClaim): Shortage | null {
  const { capacityBytes, availableBytes, inodes = 0, inodesFree = inodes } = usage;
  const shared = isShared(usage, claim);
  if (availableBytes <= Math.min(FULL_BYTES, capacityBytes * FULL_SHARE))
    return { kind: 'full', resource: 'bytes', usage, shared };
  if (inodes > 0 && inodesFree <= Math.min(FULL_INODES, inodes * FULL_SHARE))
    return { kind: 'full', resource: 'inodes', usage, shared };
  if (shared) return null;
  if (availableBytes < capacityBytes * NEARLY_FULL_SHARE)
    return { kind: 'nearly-full', resource: 'bytes', usage, shared };
  return inodesFree < inodes * NEARLY_FULL_SHARE ? { kind: 'nearly-full', resource: 'inodes', usage, shared } : null;
}

/**
 * Whether a log line may be about this mount. If the line names only absolute paths outside the mount, it is about
 * another file system.
 */
function mayConcern(line: string, mountPath: string): boolean {
  const paths = line.match(/(?<=^|[\s"'`(=])\/[\w.-]+\/[^\s"'`:)]*/g) ?? [];
  return paths.length === 0 || paths.some((path) => `${path}/`.startsWith(`${mountPath.replace(/\/$/, '')}/`));
}

/** Whether a claim that a pod writes to is out of space or inodes, or nearly so. */
export function shortageOf(claim: PersistentVolumeClaim, world: World): Shortage | null {
  const { namespace, name } = claim.metadata;
  const usage = world.observed.volumeUsage?.find((each) => each.namespace === namespace && each.claim === name);
  const writers = claimWriters(claim, world);
  if (writers.length === 0) return null;
  const measured = usage === undefined ? null : measuredShortage(usage, claim);
  if (measured?.kind === 'full') return measured;
  // Also check the containers' logs, because the kubelet's figures can miss a full volume. The figures can be a minute
  // old, and a program may free space again by deleting a half-written file.
  for (const { pod, view, mountPath } of writers) {
    if (view.status?.ready === true) continue;
    const line = lastOutput(pod, view, world).findLast((each) => NO_SPACE.test(each) && mayConcern(each, mountPath));
    if (line !== undefined) return { kind: 'logged', pod: pod.metadata.name ?? '', container: view.spec.name, line };
  }
  return measured;
}
