import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from './paths.ts';

/** Packs the checkout into a directory, and returns the tarball's path. */
export const pack = (directory: string): string =>
  execFileSync(process.execPath, [join(root, 'tools/pack.mjs'), directory], { encoding: 'utf8' })
    .trim()
    .split('\n')
    .at(-1)!;
