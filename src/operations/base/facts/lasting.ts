import { posix } from 'node:path';
import type { Container, Pod, StatefulSet } from '../observed.ts';

export type Mount = NonNullable<Container['volumeMounts']>[number];

/** Whether what a pod writes to this volume is still there for its replacement. */
export function outlivesPod(name: string, { spec }: StatefulSet): boolean {
  if (spec.volumeClaimTemplates?.some(({ metadata }) => metadata.name === name)) return true;
  const volume = spec.template.spec.volumes?.find((each) => each.name === name);
  const { emptyDir, ephemeral, configMap, secret, projected, downwardAPI } = volume ?? {};
  return (emptyDir ?? ephemeral ?? configMap ?? secret ?? projected ?? downwardAPI) === undefined;
}

/**
 * Normalizes a path for comparison: makes it absolute and drops a trailing slash. It also replaces /var/run with /run,
 * because /var/run is a link to /run in Linux images.
 */
const canonical = (path: string): string => posix.resolve('/', path).replace(/^\/var(?=\/run(\/|$))/, '');

/** Whether `path` is `directory` itself or lies below it. */
export const isWithin = (path: string, directory: string): boolean =>
  `${canonical(path)}/`.startsWith(`${canonical(directory)}/`.replace('//', '/'));

export const isSamePath = (a: string, b: string): boolean => canonical(a) === canonical(b);

export const overlaps = (a: string, b: string): boolean => isWithin(a, b) || isWithin(b, a);

/** Finds the mount that contains `path`. If mounts are nested, returns the innermost one. */
export const mountHolding = (path: string, { volumeMounts = [] }: Container): Mount | undefined =>
  volumeMounts
    .filter(({ mountPath }) => isWithin(path, mountPath))
    .toSorted((a, b) => canonical(b.mountPath).length - canonical(a.mountPath).length)[0];

/** Whether a mount's subPathExpr contains the pod's UID or IP address, so that every new pod gets an empty directory. */
export const changesWithPod = ({ subPathExpr = '' }: Mount, { env = [] }: Container): boolean =>
  env.some(
    ({ name, valueFrom }) =>
      subPathExpr.includes(`$(${name})`) &&
      /^(metadata\.uid|status\.podIPs?)$/.test(valueFrom?.fieldRef?.fieldPath ?? ''),
  );

/**
 * A copy of the StatefulSet with this pod's spec as its template. The pod may differ from the real template, because it
 * is at an older revision or admission changed it.
 */
export function withPodSpec(set: StatefulSet, { spec }: Pod): StatefulSet {
  const volumeClaimTemplates = (set.spec.volumeClaimTemplates ?? []).filter(({ metadata }) =>
    spec.volumes?.some(({ name, persistentVolumeClaim }) => name === metadata.name && persistentVolumeClaim),
  );
  return { ...set, spec: { ...set.spec, volumeClaimTemplates, template: { ...set.spec.template, spec } } };
}

/** The volume that holds a container path, and the path within that volume. */
export function storedAt(
  path: string,
  container: Container,
): { readonly volume: string; readonly path: string } | undefined {
  const mount = mountHolding(path, container);
  const below = mount?.subPath ?? mount?.subPathExpr ?? '';
  return mount && { volume: mount.name, path: posix.join(below, posix.relative(mount.mountPath, path), '.') };
}
