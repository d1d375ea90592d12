import type { Manifest } from './read-objects.ts';

/**
 * The kinds in FIRST are applied first, because other objects refer to them. The kinds in LAST start pods and are
 * applied last. All other objects keep the order of the manifests.
 */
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
const LAST = ['StatefulSet', 'Pod'];

function rank({ object: { kind } }: Manifest): number {
  if (LAST.includes(kind)) return FIRST.length + 1 + LAST.indexOf(kind);
  return FIRST.includes(kind) ? FIRST.indexOf(kind) : FIRST.length;
}

export function inOrder(manifests: readonly Manifest[]): readonly Manifest[] {
  return [...manifests].sort((a, b) => rank(a) - rank(b));
}
