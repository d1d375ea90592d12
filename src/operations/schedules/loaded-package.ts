// On a cluster without an image registry, the operator and its Jobs run a stock Node.js image, and load the Perdure
// package from ConfigMaps.
import LOADER from './load-package.cjs?raw' with { type: 'text' };

/** `NAMESPACE/SHA256/PARTS`: where the ConfigMaps are, the checksum of their joined data, and how many there are. */
export const PACKAGE_REFERENCE = /^([a-z0-9-]+)\/([0-9a-f]{64})\/([1-9]\d?)$/;

/** The names of the ConfigMaps, in order. The loader derives the same names. */
export function partNames(reference: string): readonly string[] {
  const [, , sha256 = '', count = 0] = PACKAGE_REFERENCE.exec(reference) ?? [];
  return Array.from({ length: Number(count) }, (_, index) => `perdure-package-${sha256.slice(0, 12)}-${index}`);
}

/**
 * Turns a `perdure` command line into a container's `command`. If a package reference is given, the command first loads
 * Perdure from ConfigMaps. The container then needs only Node.js, a ServiceAccount token and a writable `$TMPDIR`.
 */
export function containerCommand(words: readonly string[], reference: string | undefined): readonly string[] {
  const all = reference === undefined ? words : ['node', '--eval', LOADER, '--', reference, ...words.slice(1)];
  // Escape dollar signs, because the kubelet would expand $(NAME).
  return all.map((word) => word.replaceAll('$', '$$$$'));
}
