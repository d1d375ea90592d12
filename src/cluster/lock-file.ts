import { rmSync, statfsSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname } from 'node:path';
import { currentBoot } from '../host/proc.ts';
import { placeOf } from './directory-place.ts';
import { readIfThere } from './durable-file.ts';

/** Network file systems that several hosts can mount: NFS, SMB, CIFS, Ceph, AFS, GFS2, OCFS2, Lustre (statfs(2)). */
const SHARED = new Set([
  0x6969, 0x517b, 0xff534d42, 0xfe534d42, 0x00c36400, 0x5346414f, 0x01161970, 0x7461636f, 0x0bd00bd0,
]);

/** The facts about this host and data directory that are needed to decide whether a lock file is stale. */
interface Viewpoint {
  readonly place: string;
  /** The host's boot ID, or '' if unavailable. */
  readonly boot: string;
  /** Whether other hosts may also use the directory. */
  readonly shared: boolean;
  readonly isThere: (pid: number, ticks: number) => boolean;
}

/** The holder of a lock: a process on this host, another host, or null if the lock is stale. */
export type Holder = { readonly pid: number } | { readonly machine: string } | null;

/**
 * Determines the holder from a lock file's text, `PID START_TIME PLACE BOOT_ID HOSTNAME`. PLACE identifies the data
 * directory, so that the lock file in a copied directory counts as stale. Perdure's first release wrote only the first
 * two fields.
 */
export function holderOf(text: string, { place, boot, shared, isThere }: Viewpoint): Holder {
  const [pid, ticks, itsPlace, itsBoot = '', machine = ''] = text.split(' ');
  // A place is `device:inode:birth time` of the directory. On a shared file system, compare only the inode, because
  // device numbers differ between hosts.
  const inode = (of: string): string | undefined => of.split(':')[1];
  const copied = itsPlace !== undefined && (shared ? inode(itsPlace) !== inode(place) : itsPlace !== place);
  if (copied) return null;
  if (itsBoot !== '' && itsBoot !== boot) return shared ? { machine } : null;
  return isThere(Number(pid), Number(ticks)) ? { pid: Number(pid) } : null;
}

function viewpoint(path: string, isThere: Viewpoint['isThere']): Viewpoint {
  return { place: placeOf(path) ?? '', boot: currentBoot(), shared: SHARED.has(statfsSync(path).type), isThere };
}

/**
 * Takes the lock by creating the lock file. Returns null on success. If the lock is taken, returns its holder. Throws
 * if the file cannot be written.
 */
export function takeLockFile(path: string, ticks: number, isThere: Viewpoint['isThere']): Holder {
  const view = viewpoint(dirname(path), isThere);
  const text = `${process.pid} ${ticks} ${view.place} ${view.boot} ${hostname()}`;
  for (let attempt = 0; attempt < 2; attempt++) {
    try {
      writeFileSync(path, text, { flag: 'wx', mode: 0o600 });
      return null;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') {
        rmSync(path, { force: true });
        throw error;
      }
      const holder = holderOf(readIfThere(path) ?? '', view);
      if (holder !== null) return holder;
      rmSync(path, { force: true });
    }
  }
  throw new Error(`cannot lock ${path}: another Perdure is starting. Wait for it, then run the command again.`);
}
