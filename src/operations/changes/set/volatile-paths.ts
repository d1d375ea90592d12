// Finds the container paths that are not on a claim, and whose files a restart would drop although they may matter.
import { posix } from 'node:path';
import { changesWithPod, isWithin, type Mount, mountHolding } from '../../base/facts/lasting.ts';
import type { Container, StatefulSet } from '../../base/observed.ts';
import { kindOf, volumesOf } from '../../workload/volumes.ts';
import { containerPairs, isTransient } from './compare.ts';

/**
 * - `image`: the container's own file system.
 * - `scratch`: a volume that is deleted with its pod.
 * - `node`: a hostPath.
 * - `lasting`: a volume that a new pod finds on any node.
 * - `api`: a volume filled from API objects.
 */
type Storage = 'image' | 'scratch' | 'node' | 'lasting' | 'api';

export interface VolatilePath {
  readonly container: string;
  readonly path: string;
  readonly storage: Storage;
  /** The mount points below `path`, whose files are stored elsewhere. */
  readonly nested: readonly string[];
}

interface RestartFacts {
  /** Where the member's database keeps its data. Empty if that is not known. */
  readonly dataDirectories: readonly string[];
  /** The safety checks decide about the data directories, because other members may hold a copy. */
  readonly isDataJudged: boolean;
  /** The cluster has, or may have, more than one node. */
  readonly hasOtherNodes: boolean;
}

function storageOf(mount: Mount | undefined, container: Container, set: StatefulSet): Storage {
  const volume = volumesOf(set, 'MEMBER').find(({ name }) => name === mount?.name);
  if (mount === undefined || volume === undefined) return 'image';
  const kind = kindOf(set, volume);
  if (kind === 'scratch' || changesWithPod(mount, container)) return 'scratch';
  return kind === 'api' ? kind : volume.hostPath ? 'node' : 'lasting';
}

const persists = (storage: Storage): boolean => storage === 'lasting' || storage === 'node';

export const endsWithPod = (path: string, container: Container, set: StatefulSet): boolean =>
  ['image', 'scratch'].includes(storageOf(mountHolding(path, container), container, set));

const isPinned = ({ nodeName, nodeSelector, affinity }: StatefulSet['spec']['template']['spec']): boolean =>
  Boolean(nodeName) ||
  JSON.stringify([nodeSelector, affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution]).includes(
    'kubernetes.io/hostname',
  );

/**
 * Returns the paths whose files a pod of `before` would lose if a pod of `after` replaced it:
 * - A path that gets a persistent volume, which starts empty.
 * - A scratch volume, or a hostPath if the pod may change nodes, unless its files are evidently temporary.
 */
export function volatilePaths(before: StatefulSet, after: StatefulSet, facts: RestartFacts): readonly VolatilePath[] {
  const { dataDirectories, isDataJudged, hasOtherNodes } = facts;
  const { spec } = after.spec.template;
  const hasClaims = volumesOf(before, 'MEMBER').some(({ persistentVolumeClaim }) => persistentVolumeClaim);
  const holdsData = (path: string): boolean => dataDirectories.some((each) => isWithin(each, path));
  // In a pod without claims, an init container may only be preparing the directory for the pod's data.
  const isRefilled = ({ name }: Mount): boolean =>
    hasClaims &&
    (spec.initContainers ?? []).some(
      ({ restartPolicy, volumeMounts }) => !restartPolicy && volumeMounts?.some((each) => each.name === name),
    );
  const isTemporary = (mount: Mount): boolean =>
    !holdsData(mount.mountPath) && (dataDirectories.length > 0 || isTransient(mount) || isRefilled(mount));
  return containerPairs(before, after).flatMap(([old, next]) => {
    const mounts = old.volumeMounts ?? [];
    const paths = new Set([...mounts, ...(next.volumeMounts ?? [])].map(({ mountPath }) => mountPath));
    return [...paths].flatMap((path) => {
      const [had, gets] = [mountHolding(path, old), mountHolding(path, next)];
      const storage = storageOf(had, old, before);
      const isCovered = !persists(storage) && persists(storageOf(gets, next, after)) && !gets?.readOnly;
      const isLeftBehind = storage === 'scratch' || (storage === 'node' && hasOtherNodes && !isPinned(spec));
      const isDropped = isLeftBehind && had?.mountPath === path && !isTemporary(had);
      if (storage === 'api' || !(isCovered || isDropped) || (isDataJudged && holdsData(path))) return [];
      const nested = mounts
        .map(({ mountPath }) => posix.resolve('/', mountPath))
        .filter((each) => !isWithin(path, each));
      return [{ container: old.name, path: posix.resolve('/', path), storage, nested }];
    });
  });
}
