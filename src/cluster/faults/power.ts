import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { allOf } from '../../base/promises.ts';
import { Attempt } from './attempt.ts';
import { volumesOf } from './disk-faults.ts';
import type { FaultNetwork } from './fault-network.ts';
import type { RealHost } from './host.ts';
import { proveGone, stopProcesses } from './process-faults.ts';
import { SILENCE_RULES } from './rules.ts';
import { nodeScope, podsIn, runningPods } from './scope.ts';
import type { Volume } from './volume.ts';

/**
 * A test file that proves that the power cut drops unsynced writes. It is written without a sync just before the cut,
 * and its content must be gone afterwards. The workload is stopped throughout, and never sees the file.
 */
const CANARY = '.perdure-power-cut';

/**
 * Returns the volumes of the nodes' pods. `shared` lists the volumes that a pod on some other node uses too, and that a
 * power cut must therefore leave running.
 */
export async function volumesOnNodes(host: RealHost, nodes: readonly string[]) {
  const pods = await runningPods(host);
  const { includes } = nodeScope(nodes);
  const elsewhere = new Set(
    volumesOf(
      host,
      pods.filter(({ pod }) => !includes(pod)),
    ).map(({ name }) => name),
  );
  const all = volumesOf(
    host,
    pods.filter(({ pod }) => includes(pod)),
  );
  return { all, shared: all.filter(({ name }) => elsewhere.has(name)) };
}

/**
 * Writes the canary file, then shuts down the volume's file system without a flush. Resolves with false if the canary
 * could not be written, as on a full volume.
 */
async function crash(volume: Volume, attempt: Attempt): Promise<boolean> {
  // If the volume were not mounted, the canary file would land on the host's disk. `device()` throws in that case.
  await volume.device();
  const canary = await writeFile(join(volume.path, CANARY), CANARY, { flag: 'wx' }).then(
    () => true,
    () => false,
  );
  await volume.shutDown();
  if ((await volume.writeError()) !== 'EIO') throw new Error(`volume ${volume.name} was not shut down`);
  attempt.saw(
    'FileSystemShutDown',
    volume.name,
    'the file system stopped without a flush, and a write failed with EIO',
  );
  return canary;
}

async function checkCanary(volume: Volume, attempt: Attempt): Promise<void> {
  const file = join(volume.path, CANARY);
  const survived = (await readFile(file, 'utf8').catch(() => '')) === CANARY;
  await rm(file, { force: true });
  if (survived) throw new Error(`an unsynced write to volume ${volume.name} survived the power cut`);
  attempt.saw('UnsyncedWriteLost', volume.name, 'a file that was written without a sync was lost');
}

/**
 * Cuts the power of all the nodes at once. The order of the steps matters:
 * 1. Pause the processes, so that none reacts to a failing disk or network.
 * 2. Drop the pods' packets, so that peers get no FIN or RST when the processes are killed.
 * 3. Shut down the volumes' file systems without a flush.
 * 4. Kill the processes, and remount the volumes.
 *
 * The nodes end up off even if a step fails. `network` is null if packets cannot be dropped on this host.
 */
export async function cutPower(
  host: RealHost,
  network: FaultNetwork | null,
  { nodes, volumes }: { readonly nodes: readonly string[]; readonly volumes: readonly Volume[] },
  attempt: Attempt,
): Promise<void> {
  const scope = nodeScope(nodes);
  const loops = await host.volumes.loops();
  for (const node of nodes) host.manager.cutOff(node, true);
  const stopped = stopProcesses(await podsIn(host, scope));
  const silence = new Attempt(`${attempt.id}_power`, () => undefined);
  const silenced = network?.filter(silence, SILENCE_RULES, (pods) => ({
    inside: pods.filter(({ pod }) => scope.includes(pod)).map(({ ip }) => ip),
    outside: [],
  }));
  await Promise.allSettled([silenced]);
  const crashes = volumes.map((volume) => crash(volume, attempt));
  const killed = Promise.allSettled(crashes).then(() => allOf(nodes.map((node) => host.manager.powerOff(node))));
  const remounts = volumes.map(async (volume, index) => {
    await loops.remountAfter(volume.path, () => Promise.allSettled([killed]));
    if (await crashes[index]) await checkCanary(volume, attempt);
  });
  // Remove the packet filter last. By then the pods' network interfaces are gone, so no FIN or RST can get out.
  await allOf([Promise.resolve(silenced), killed, ...remounts]).finally(() => silence.undo());
  await proveGone(host, stopped, attempt);
}
