import type { KubeObject } from '../../schema/object.ts';

const PROVISIONED_BY = 'pv.kubernetes.io/provisioned-by';
const PROVISIONER = 'perdure.dev/local';

/** The host path recorded in a PersistentVolume's spec. */
export const statedPath = ({ spec }: KubeObject): string | undefined =>
  spec.local?.path ?? spec.hostPath?.path ?? spec.csi?.volumeAttributes?.path;

/**
 * Whether Perdure provisioned the volume's directory. Such a directory is found by the volume's name rather than by the
 * recorded path, because the data directory may have moved since the path was recorded.
 */
export function isProvisionedHere(volume: KubeObject): boolean {
  const { name, annotations } = volume.metadata;
  return annotations?.[PROVISIONED_BY] === PROVISIONER && statedPath(volume)?.endsWith(`/${name}`) === true;
}
