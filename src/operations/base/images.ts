// The images that Perdure runs by default. Each names its registry, because CRI-O 1.34 refuses ambiguous short names.

export const IMAGES = {
  tar: 'docker.io/library/debian:12-slim',
  node: 'docker.io/library/node:22-slim',
  restic: 'docker.io/restic/restic:0.18.1',
  /** BusyBox's default variant is linked dynamically, so it does not run in another image. */
  shell: 'docker.io/library/busybox:1.37.0-musl',
};

/** Adds the registry to the official Node.js image. Any other short name is left to the node's own search list. */
export const qualifiedBase = (image: string): string =>
  image.replace(/^node(?=([:@][^/]*)?$)/, 'docker.io/library/node');
