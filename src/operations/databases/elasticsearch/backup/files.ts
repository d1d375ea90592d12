import type { Command } from '../../backup-profile.ts';
import { shell } from '../../shell/script.ts';
import script from './files.sh?raw' with { type: 'text' };

type Action = 'format' | 'pack' | 'unpack' | 'unpacked' | 'remove' | 'prune';

/** The name of the backup file that holds the archived snapshot repository. */
export const ARCHIVE = 'repository';

export const files = (action: Action, directory = '', format = ''): Command =>
  shell([script], action, directory, format);

/**
 * The directory for a cluster's temporary repositories. Each cluster gets a separate directory, because several
 * clusters may share `path.repo`.
 */
export const scratchOf = (root: string, cluster: string): string => `${root}/perdure-${cluster}`;
