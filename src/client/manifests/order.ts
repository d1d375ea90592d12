import type { Manifest } from './read-objects.ts';

/** These kinds are applied first, because other objects refer to them. */
const FIRST = [
  'Namespace',
  'CustomResourceDefinition',
  'StorageClass',
  'PriorityClass',
  'ServiceAccount',
  'ConfigMap',
  'Secret',
  'PersistentVolume',
];
/** These kinds are applied last, because they start pods. */
const LAST = ['StatefulSet', 'Pod'];

function rank({ object: { kind } }: Manifest): number {
  if (LAST.includes(kind)) return FIRST.length + 1 + LAST.indexOf(kind);
  return FIRST.includes(kind) ? FIRST.indexOf(kind) : FIRST.length;
}

/** Sorts manifests into the order in which to apply them. Kinds in neither list keep their original order. */
export function inOrder(manifests: readonly Manifest[]): readonly Manifest[] {
  return [...manifests].sort((a, b) => rank(a) - rank(b));
}
