import { existsSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { readIdentity, readText, signal } from '../../node/runtimes/process/processes.ts';
import type { DataDirectory } from '../data-directory.ts';
import { entriesOf } from '../directory-shape.ts';
import { loopVolumesIn } from '../loop-volumes.ts';
import { nodesIn } from '../pod-network.ts';
import { removeDelays } from './delay.ts';
import { FaultNetwork } from './fault-network.ts';
import { FAULT_MARKER, type RealHost } from './host.ts';
import { throttledGroups, unthrottle } from './throttle.ts';
import { Volume } from './volume.ts';

const volumesIn = async (directory: DataDirectory): Promise<Volume[]> =>
  (await loopVolumesIn(directory.file('volumes'))).map((path) => new Volume(directory, basename(path)));

/**
 * Thaws and unthrottles volumes if the previous Perdure process was killed during a fault. The caller must hold the
 * lock on the data directory.
 */
export async function releaseDisks(directory: DataDirectory): Promise<void> {
  if (!existsSync(directory.file(FAULT_MARKER))) return;
  // Ignore failures. Thawing fails for a volume that is not mounted, which is harmless because such a volume cannot be
  // frozen.
  await Promise.allSettled((await volumesIn(directory)).map((volume) => volume.thaw()));
  for (const group of throttledGroups(directory, nodesIn(directory))) unthrottle(group);
}

/** Finishes an interrupted power cut by killing the containers that have this device mounted. */
function killUsers(directory: DataDirectory, device: string): void {
  for (const node of nodesIn(directory)) {
    const containers = directory.file('nodes', node, 'containers');
    for (const id of entriesOf(containers) ?? []) {
      const identity = readIdentity(join(containers, id));
      const mounts = identity === null ? null : readText(`/proc/${identity.pid}/mountinfo`);
      if (identity !== null && mounts?.split('\n').some((line) => line.split(' ')[2] === device))
        signal(identity, 'SIGKILL');
    }
  }
}

/**
 * Removes the faults that a killed Perdure left behind. There is no step for `pause` faults, because the container
 * runtime resumes paused containers when it adopts them.
 */
export async function recover(host: RealHost): Promise<void> {
  const { directory, network } = host;
  await releaseDisks(directory);
  if (network.link !== null) {
    await removeDelays(network.link);
    if (network.withoutRules === null) await new FaultNetwork(host).deleteAllRules();
  }
  const loops = await host.volumes.loops();
  for (const volume of await volumesIn(directory)) {
    const isShutDown = (await volume.writeError().catch(() => null)) === 'EIO';
    if (!isShutDown) continue;
    await loops.remountAfter(volume.path, async () => killUsers(directory, await volume.device()));
  }
  rmSync(directory.file(FAULT_MARKER), { force: true });
}
