import { posix } from 'node:path';
import type { KubeObject } from '../../schema/object.ts';

interface Mount {
  readonly name: string;
  readonly mountPath: string;
}

const pathOf = ({ mountPath }: Mount): string => posix.normalize(`/${mountPath}/`);

/**
 * The paths in a volume at which a container of the pod mounts something else. They have to exist before the volume is
 * mounted read-only (pkg/volume/util/nested_volumes.go). A mount inside one of those belongs to that other volume.
 */
export function nestedMountPoints({ spec }: KubeObject, volume: string): readonly string[] {
  const containers = [spec.initContainers, spec.containers, spec.ephemeralContainers].flatMap((each) => each ?? []);
  const points = containers.flatMap(({ volumeMounts }) => {
    const mounts: readonly Mount[] = volumeMounts ?? [];
    return mounts
      .filter(({ name }) => name === volume)
      .map(pathOf)
      .flatMap((outer) => {
        const inner = mounts.map(pathOf).filter((path) => path !== outer && path.startsWith(outer));
        const direct = inner.filter((path) => !inner.some((other) => other !== path && path.startsWith(other)));
        return direct.map((path) => path.slice(outer.length, -1));
      });
  });
  return [...new Set(points)];
}
