import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** The installed package: `dist/` and `src/cluster/` both stand below it. */
export function packageDirectory(): string {
  const here = dirname(fileURLToPath(import.meta.url));
  return here.endsWith(join('src', 'cluster')) ? dirname(dirname(here)) : dirname(here);
}
