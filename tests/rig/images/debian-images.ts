import { join } from 'node:path';
import { provide } from './releases.ts';

/** The root file system of a Debian release with these packages, as an archive; null without mmdebstrap. */
export const fromDebian = (release: string, packages: readonly string[]) =>
  provide(`debian-${release}-${packages[0]}`, 'root.tar', (prefix) => [
    ['mmdebstrap', '--variant=essential', `--include=${packages}`, release, 'root.tar'],
    ['install', '-D', '--mode=644', 'root.tar', join(prefix, 'bin/root.tar')],
    ['rm', 'root.tar'],
  ]);
