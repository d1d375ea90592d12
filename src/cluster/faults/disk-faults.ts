import { sleep, type Timer } from '../../base/clock.ts';
import { allOf } from '../../base/promises.ts';
import { processStat } from '../../host/proc.ts';
import { ProcessTable } from '../../node/runtimes/process/process-table.ts';
import { type Attempt, observe, Refusal } from './attempt.ts';
import type { FaultHost } from './host.ts';
import { podsIn, type RunningPod, type Scope, volumeNamesOf } from './scope.ts';
import { moveInto, throttle, throttleName, unthrottle } from './throttle.ts';
import { requireLoop, Volume } from './volume.ts';

/**
 * How many times to try filling a volume. Once may not be enough, because the workload can free space before a test
 * write confirms that the volume is full.
 */
const FILLS = 3;
const BLOCKED_MS = 300;
/** How often the IOPS limit is reapplied, so that it also covers restarted containers. */
const FOLLOW_MS = 250;

export const volumesOf = (host: FaultHost, pods: readonly RunningPod[]): Volume[] =>
  volumeNamesOf(host, pods).map((name) => new Volume(host.directory, name));

function requireVolumes(host: FaultHost, pods: readonly RunningPod[]): Volume[] {
  const volumes = volumesOf(host, pods);
  if (volumes.length === 0) throw new Refusal('NothingToHit', 'no running pod of the target has a PersistentVolume');
  requireLoop(volumes);
  return volumes;
}

export async function fillDisks(host: FaultHost, pods: readonly RunningPod[], attempt: Attempt): Promise<void> {
  const volumes = requireVolumes(host, pods);
  attempt.hold(volumes.map(({ resource }) => resource));
  const fill = async (volume: Volume): Promise<void> => {
    for (let fills = 0; fills < FILLS; fills++) {
      const ballast = await volume.hold('fill');
      attempt.onHeal(() => ballast.stop());
      if ((await volume.writeError()) === 'ENOSPC')
        return attempt.saw('WriteRefused', volume.name, 'a write failed with ENOSPC');
    }
    throw new Error(`volume ${volume.name} still accepts writes`);
  };
  await allOf(volumes.map(fill));
}

export async function stallDisks(host: FaultHost, pods: readonly RunningPod[], attempt: Attempt): Promise<void> {
  const volumes = requireVolumes(host, pods);
  attempt.hold(volumes.map(({ resource }) => resource));
  const stall = async (volume: Volume): Promise<void> => {
    const freezer = await volume.hold('freeze');
    let blocked: Promise<unknown> | null = null;
    attempt.onHeal(async () => {
      // The `freezer` process thaws the file system when it ends. If that process was killed, the file system is still
      // frozen, so thaw it directly.
      await freezer.end().catch(() => volume.thaw());
      await blocked;
    });
    const writer = await volume.writer();
    let returned = false;
    blocked = Promise.allSettled([writer.write(1)]).then(() => {
      returned = true;
    });
    await observe(
      host.clock,
      `no write to ${volume.name} blocked`,
      () => returned || processStat(writer.pid)?.[0] === 'D',
    );
    await sleep(host.clock, BLOCKED_MS);
    if (returned) throw new Error(`volume ${volume.name} still accepts writes`);
    attempt.saw(
      'WriteBlocked',
      volume.name,
      `a write was still blocked in the kernel after ${BLOCKED_MS} ms`,
      BLOCKED_MS,
    );
  };
  await allOf(volumes.map(stall));
}

export async function slowDisks(host: FaultHost, scope: Scope, iops: number, attempt: Attempt): Promise<void> {
  const pods = (await podsIn(host, scope)).filter(({ containers }) => containers.length > 0);
  requireVolumes(host, pods);
  attempt.hold(pods.map(({ name }) => `the I/O limit of pod ${name}`));
  const groups = new Set<string>();
  const seen = new Map<string, string[]>();
  let timer: Timer | null = null;
  let healed = false;
  attempt.onHeal(() => {
    healed = true;
    timer?.cancel();
    for (const group of groups) unthrottle(group);
  });
  /** Applies the IOPS limit to the pod's containers, and returns the cgroup of one of them. */
  const limit = async (pod: RunningPod): Promise<string | undefined> => {
    // New PIDs mean that the containers restarted, possibly after a power cut. A power cut can move a volume to a new
    // loop device, so look up the devices again whenever the PIDs change.
    const key = pod.containers.map(({ pid }) => pid).join();
    const devices = seen.get(key) ?? (await Promise.all(volumesOf(host, [pod]).map((volume) => volume.device())));
    if (healed || key === '' || devices.length === 0) return undefined;
    seen.set(key, devices);
    const table = new ProcessTable();
    const name = throttleName(host.directory, attempt.id);
    const own = pod.containers.map(({ pid }) => {
      const group = throttle(name, { pid, processes: table.containerOf(pid) }, devices, iops);
      groups.add(group);
      return group;
    });
    return own[0];
  };
  const follow = (): void => {
    timer = host.clock.setTimer(FOLLOW_MS, async () => {
      // Setting the limit fails while a container is exiting or a volume is being remounted. Ignore that, because the
      // timer fires again.
      await Promise.allSettled((await podsIn(host, scope)).map(limit));
      if (!healed) follow();
    });
  };
  const slow = async (pod: RunningPod): Promise<void> => {
    const group = await limit(pod);
    if (group !== undefined)
      await allOf(volumesOf(host, [pod]).map((volume) => proveSlow(volume, group, iops, attempt)));
  };
  await allOf(pods.map(slow));
  follow();
}

async function proveSlow(volume: Volume, group: string, iops: number, attempt: Attempt): Promise<void> {
  const count = Math.ceil(iops / 2) + 2;
  const writer = await volume.writer();
  moveInto(group, writer.pid);
  const { error, tookMs } = await writer.write(count);
  if (error !== null) throw new Error(`a test write to ${volume.name} failed with ${error}`);
  // Require only half of the expected duration, because the kernel lets a short burst through.
  if (tookMs < (count / iops) * 500) throw new Error(`${count} synced writes to ${volume.name} took only ${tookMs} ms`);
  const eachMs = Math.round(tookMs / count);
  attempt.saw('WriteSlowed', volume.name, `${count} synced writes took ${eachMs} ms each`, eachMs);
}
