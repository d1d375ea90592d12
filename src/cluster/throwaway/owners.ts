import { randomBytes } from 'node:crypto';
import { lstatSync, mkdirSync, readdirSync, realpathSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { processNamespace, requireBoot } from '../../host/proc.ts';
import { isAlive, startTimeOf } from '../../node/runtimes/process/processes.ts';

/** A process, identified across boots and containers. */
interface Owner {
  readonly boot: string;
  readonly namespace: string;
  readonly pid: number;
  readonly startTime: string;
}

/**
 * A throwaway cluster on disk: its data directory `ID`, and beside it an empty marker file `ID.OWNER`, where OWNER
 * identifies the owning process. The marker is created first and deleted last. A process takes over a dead owner's
 * cluster by renaming the marker. The rename is atomic, so only one process can succeed.
 */
export interface Claim {
  readonly dataDir: string;
  readonly marker: string;
}

const MARKER = /^([0-9a-f]{12})\.([0-9a-f-]+)\.(\d*)\.(\d+)\.(\d+)$/;

const self = (): Owner => ({
  boot: requireBoot(),
  namespace: processNamespace().replace(/\D/g, ''),
  pid: process.pid,
  startTime: startTimeOf(process.pid) ?? '0',
});

function claimOf(root: string, id: string): Claim {
  const { boot, namespace, pid, startTime } = self();
  return { dataDir: join(root, id), marker: join(root, [id, boot, namespace, pid, startTime].join('.')) };
}

/**
 * Whether the owning process has exited. An owner in another container counts as alive, because its PID cannot be
 * checked from this PID namespace.
 */
const isDead = (owner: Owner, here: Owner): boolean =>
  owner.boot !== here.boot || (owner.namespace === here.namespace && !isAlive(owner));

/** This user's directory of throwaway clusters. It is under /var/tmp by default, because /tmp is often in memory. */
export function throwawayRoot(): string {
  const uid = process.getuid?.();
  const root = join(realpathSync(process.env.TMPDIR || '/var/tmp'), `perdure-throwaway-${uid}`);
  mkdirSync(root, { recursive: true, mode: 0o700 });
  const info = lstatSync(root);
  if (info.isDirectory() && info.uid === uid && (info.mode & 0o077) === 0) return root;
  throw new Error(`${root} must be a directory that only this user can access. Remove it, or set TMPDIR.`);
}

export function claimNew(root: string): Claim {
  const claim = claimOf(root, randomBytes(6).toString('hex'));
  writeFileSync(claim.marker, '', { flag: 'wx' });
  mkdirSync(claim.dataDir, { mode: 0o700 });
  return claim;
}

/**
 * Takes ownership of the clusters whose owner has exited. Each cluster is claimed only when the iterator reaches it.
 */
export function* claimDead(root: string): Iterable<Claim> {
  for (const name of readdirSync(root)) {
    const [, id, boot = '', namespace = '', pid, startTime = ''] = MARKER.exec(name) ?? [];
    if (id === undefined || !isDead({ boot, namespace, pid: Number(pid), startTime }, self())) continue;
    const claim = claimOf(root, id);
    try {
      renameSync(join(root, name), claim.marker);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') continue;
      throw error;
    }
    yield claim;
  }
}
