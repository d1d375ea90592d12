import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { cgroupName } from '../../node/runtimes/process/cgroups.ts';
import { readText } from '../../node/runtimes/process/processes.ts';
import type { DataDirectory } from '../data-directory.ts';

const ROOT = '/sys/fs/cgroup';
const BLKIO = join(ROOT, 'blkio');
const V1_LIMIT = 'blkio.throttle.write_iops_device';
/** The maximum number of scans when emptying a cgroup. One scan is not enough, because a process can fork during it. */
const PASSES = 20;

/** The cgroup version that can throttle writes on this host, or null. */
function throttleVersion(): 1 | 2 | null {
  if (existsSync(join(BLKIO, V1_LIMIT))) return 1;
  return readText(join(ROOT, 'cgroup.controllers'))?.split(' ').includes('io') === true ? 2 : null;
}

/**
 * Whether this host can throttle writes. With cgroup v2, a kernel can have the io controller but no io.max file, and
 * the only way to find out is to create a cgroup.
 */
export function canThrottle(): boolean {
  const version = throttleVersion();
  if (version !== 2) return version === 1;
  try {
    writeFileSync(join(ROOT, 'cgroup.subtree_control'), '+io');
    const trial = mkdtempSync(join(ROOT, 'perdure-trial-'));
    const hasLimits = existsSync(join(trial, 'io.max'));
    rmdirSync(trial);
    return hasLimits;
  } catch {
    return false;
  }
}

const linesOf = (file: string): string[] => (readText(file) ?? '').split('\n').filter((line) => line !== '');

/** The cgroup of a process. `controller` is 'blkio' for cgroup v1 and '' for v2. */
function groupOf(pid: number | 'self', controller: 'blkio' | ''): string | undefined {
  const fields = linesOf(`/proc/${pid}/cgroup`).map((line) => line.split(':'));
  return fields.find(([, controllers]) => controllers === controller)?.[2];
}

/** Moves a process into a cgroup. Ignores a process that has exited. */
export function moveInto(group: string, pid: number | string): void {
  try {
    writeFileSync(join(group, 'cgroup.procs'), String(pid));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}

/**
 * Limits a container's write IOPS on the devices, and returns its cgroup. Limits are only set in Perdure's own cgroups:
 * a limit in the root cgroup would outlive the volume and affect the next user of its loop device.
 */
export function throttle(
  name: string,
  container: { readonly pid: number; readonly processes: readonly number[] },
  devices: readonly string[],
  iops: number,
): string {
  if (throttleVersion() === 1) {
    const group = join(BLKIO, name);
    mkdirSync(group, { recursive: true });
    const limits = linesOf(join(group, V1_LIMIT));
    for (const limit of devices.map((device) => `${device} ${iops}`))
      if (!limits.includes(limit)) writeFileSync(join(group, V1_LIMIT), limit);
    const members = new Set(linesOf(join(group, 'cgroup.procs')).map(Number));
    for (const pid of container.processes) if (!members.has(pid)) moveInto(group, pid);
    return group;
  }
  const own = /^\/perdure-[0-9a-f]{8}\/[0-9a-f]{64}/.exec(groupOf(container.pid, '') ?? '')?.[0];
  if (own === undefined) throw new Error(`process ${container.pid} is not in one of Perdure's cgroups`);
  const group = join(ROOT, own);
  for (const parent of [ROOT, dirname(group)]) writeFileSync(join(parent, 'cgroup.subtree_control'), '+io');
  const limits = linesOf(join(group, 'io.max'));
  for (const device of devices)
    if (!limits.some((line) => line.startsWith(`${device} `) && line.endsWith(`wiops=${iops}`)))
      writeFileSync(join(group, 'io.max'), `${device} wiops=${iops}`);
  return group;
}

export function unthrottle(group: string): void {
  for (const line of linesOf(join(group, 'io.max')))
    writeFileSync(join(group, 'io.max'), `${line.split(' ')[0]} wiops=max`);
  if (!group.startsWith(`${BLKIO}/`) || !existsSync(group)) return;
  for (const line of linesOf(join(group, V1_LIMIT))) {
    try {
      writeFileSync(join(group, V1_LIMIT), `${line.split(' ')[0]} 0`);
    } catch {
      // The device no longer exists, so there is no limit to remove.
    }
  }
  const inherited = join(BLKIO, groupOf('self', 'blkio') ?? '');
  const home = existsSync(inherited) ? inherited : BLKIO;
  for (let pass = 1; ; pass++) {
    for (const pid of linesOf(join(group, 'cgroup.procs'))) moveInto(home, pid);
    try {
      rmdirSync(group);
      return;
    } catch (error) {
      if (pass < PASSES) continue;
      // A process that is exiting cannot be moved. The limit is gone, so the group that remains is harmless.
      if ((error as NodeJS.ErrnoException).code === 'EBUSY') return;
      throw error;
    }
  }
}

export const throttleName = (directory: DataDirectory, id: string): string =>
  `${cgroupName(directory.instance)}-slow-${id}`;

const groupsIn = (parent: string): string[] =>
  existsSync(parent)
    ? readdirSync(parent, { withFileTypes: true }).flatMap((entry) =>
        entry.isDirectory() ? [join(parent, entry.name)] : [],
      )
    : [];

/** Every cgroup in which this cluster may have set a limit. */
export function throttledGroups(directory: DataDirectory, nodes: readonly string[]): string[] {
  if (throttleVersion() === 1)
    return groupsIn(BLKIO).filter((group) => group.startsWith(join(BLKIO, throttleName(directory, ''))));
  return nodes.flatMap((node) => groupsIn(join(ROOT, cgroupName(join(directory.instance, 'nodes', node)))));
}
