import { existsSync, readlinkSync, rmdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { foregroundClock } from '../../base/clock.ts';
import { parsedObject } from '../../base/json.ts';
import { processStat } from '../../host/proc.ts';
import { cgroupName, cgroupRoots } from '../../node/runtimes/process/cgroups.ts';
import { removeTree } from '../../node/runtimes/process/others-files.ts';
import { processIds, readText, send, startTimeOf } from '../../node/runtimes/process/processes.ts';
import { DataDirectory } from '../data-directory.ts';
import { entriesOf, MARK } from '../directory-shape.ts';
import { observe } from '../faults/attempt.ts';
import { hostTool } from '../host-tool.ts';
import { deleteImages } from '../image-store.ts';
import { LoopVolumes, loopVolumesIn } from '../loop-volumes.ts';
import { mountPoints } from '../mounts.ts';
import { nodesIn } from '../pod-network.ts';
import { releaseNodes } from '../release-pods.ts';
import { type Claim, claimDead, throwawayRoot } from './owners.ts';

const isServer = (pid: number, dataDir: string): boolean =>
  readText(`/proc/${pid}/cmdline`)?.includes(['up', '--throwaway', '--data-dir', dataDir, ''].join('\0')) === true;

/**
 * Whether a process is a command, such as `mount` or `ip`, that the cluster's server started. Such a command has the
 * data directory as its working directory. Unlike a user's shell in that directory, it has no terminal.
 */
function isTool(pid: number, dataDir: string): boolean {
  try {
    return readlinkSync(`/proc/${pid}/cwd`) === dataDir && processStat(pid)?.[4] === '0' && pid !== process.pid;
  } catch {
    return false;
  }
}

/**
 * Kills the cluster's server and waits for the commands that it started. A running `mount` or `ip` would otherwise take
 * effect after the cleanup.
 */
async function killServer(dataDir: string): Promise<void> {
  const servers = processIds().filter((pid) => isServer(pid, dataDir));
  for (const pid of servers) send(pid, 'SIGKILL');
  // The store stays locked until the server's last thread exits, so wait for every thread. If a disk fault has frozen a
  // volume, a thread that is blocked on it survives the SIGKILL until the volume thaws.
  const hasThreads = (pid: number): boolean =>
    startTimeOf(pid) !== null || (entriesOf(`/proc/${pid}/task`)?.length ?? 0) > 1;
  await observe(foregroundClock, `the server of ${dataDir} is still running`, () => !servers.some(hasThreads));
  await observe(foregroundClock, '', () => !processIds().some((pid) => isTool(pid, dataDir))).catch(() => undefined);
}

/** Removes leftover cgroups. A killed server may have deleted a container's record without deleting its cgroup. */
async function removeCgroups(directory: DataDirectory, nodes: readonly string[]): Promise<void> {
  const names = nodes.map((node) => cgroupName(join(directory.instance, 'nodes', node)));
  const isRemoved = (group: string): boolean => {
    if (!existsSync(group)) return true;
    for (const name of entriesOf(group) ?? []) if (/^[0-9a-f]{64}$/.test(name)) isRemoved(join(group, name));
    for (const pid of readText(join(group, 'cgroup.procs'))?.match(/^[1-9]\d*$/gm) ?? []) send(Number(pid), 'SIGKILL');
    try {
      rmdirSync(group);
      return true;
    } catch {
      return false;
    }
  };
  for (const group of cgroupRoots().flatMap((root) => names.map((name) => join(root, name))))
    await observe(foregroundClock, `cgroup ${group} is still in use`, () => isRemoved(group));
}

async function releaseHost(directory: DataDirectory): Promise<void> {
  const nodes = nodesIn(directory);
  await releaseNodes(directory, nodes);
  await removeCgroups(directory, nodes);
  const loops = new LoopVolumes();
  await Promise.all((await loopVolumesIn(directory.file('volumes'))).map((path) => loops.release(path)));
  const mounts = mountPoints().filter((path) => path.startsWith(`${directory.path}/`));
  for (const path of mounts.reverse()) await hostTool('umount', [path]);
}

/** Removes a throwaway cluster completely, even if it only partly started or has active faults. Idempotent. */
export async function destroy({ dataDir, marker }: Claim): Promise<void> {
  await killServer(dataDir);
  const directory = new DataDirectory(dataDir);
  // perdure.json (MARK) is written before the server creates any networks, cgroups or mounts on the host. Without that
  // file, there is nothing to release.
  if (parsedObject(readText(directory.file(MARK))) !== null) {
    // Delete the store first, because `directory.lock()` opens it, and a half-created store might fail to open. Its
    // contents are no longer needed.
    await removeTree(directory.file('store'));
    const store = await directory.lock();
    await releaseHost(directory).finally(() => store.close());
    rmSync(directory.file(MARK));
  }
  await deleteImages(directory);
  await removeTree(dataDir);
  rmSync(marker, { force: true });
}

interface Sweep {
  /** The data directories that were removed. */
  readonly swept: readonly string[];
  /**
   * The directories that could not be removed. The sweep has made this process their owner (`claimDead`). Sweeps skip
   * clusters whose owner is alive, so there is no retry until this process exits.
   */
  readonly failed: readonly { readonly dataDir: string; readonly message: string }[];
}

/** Removes this user's throwaway clusters whose owner has died. Live ones are not touched. */
export async function sweepThrowaways(): Promise<Sweep> {
  const swept: string[] = [];
  const failed: { dataDir: string; message: string }[] = [];
  for (const claim of claimDead(throwawayRoot())) {
    const { dataDir } = claim;
    await destroy(claim).then(
      () => swept.push(dataDir),
      ({ message }: Error) => failed.push({ dataDir, message }),
    );
  }
  return { swept, failed };
}
