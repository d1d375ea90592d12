import type { KubeObject } from '../../schema/object.ts';

const BETA_CLASS = 'volume.beta.kubernetes.io/storage-class';

/**
 * Returns the storage class of a PVC or PV, from the beta annotation or else from `spec.storageClassName`. Returns
 * undefined if neither is set. An empty string means that the object explicitly has no class.
 */
export function classOf(object: KubeObject): string | undefined {
  const { storageClassName } = (object.spec ?? {}) as { readonly storageClassName?: string };
  return object.metadata.annotations?.[BETA_CLASS] ?? storageClassName;
}
