import type { KubeObject } from '../../schema/object.ts';

const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';
const PROVISIONER = 'perdure.dev/local';

/** The host path recorded in a PersistentVolume's spec. */
export const statedPath = ({ spec }: KubeObject): string | undefined =>
  spec.local?.path ?? spec.hostPath?.path ?? spec.csi?.volumeAttributes?.path;

/**
 * Whether Perdure provisioned the PersistentVolume's directory. If so, callers should derive the directory from the
 * volume's name. The path in the spec becomes wrong when the cluster's data directory is moved.
 */
export function isProvisionedHere(volume: KubeObject): boolean {
  const { name, annotations } = volume.metadata;
  return annotations?.[PROVISIONED_BY] === PROVISIONER && statedPath(volume)?.endsWith(`/${name}`) === true;
}
