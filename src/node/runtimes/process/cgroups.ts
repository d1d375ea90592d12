import { createHash, randomUUID } from 'node:crypto';
import {
  accessSync,
  constants,
  existsSync,
  mkdirSync,
  readFileSync,
  realpathSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import type { ContainerSpec } from '../runtime.ts';
import { delegatedCgroup, CGROUP_MOUNT as ROOT } from './cgroup-delegation.ts';

/**
 * The cgroup v1 controllers that containers join besides memory and cpu. No limit is set in them, but a JVM that does
 * not find them ignores its container's limits.
 */
const ALSO_JOINED = ['cpuacct', 'cpuset'];

/** The directories under which a Perdure instance may have cgroups, for both v1 and v2. */
export const cgroupRoots = (): string[] => [
  delegatedCgroup() ?? ROOT,
  ...['memory', 'cpu', ...ALSO_JOINED].map((name) => join(ROOT, name)),
];

/** Returns the name of a Perdure instance's directory in each cgroup hierarchy. */
export const cgroupName = (instance: string): string =>
  `perdure-${createHash('sha256').update(instance).digest('hex').slice(0, 8)}`;

type Limits = ContainerSpec['limits'];

/** Converts a CPU request to `cpu.shares`: 1024 per core, clamped to the kernel's range. */
const sharesOf = (milliCpu: number): number => Math.min(262_144, Math.max(2, Math.trunc((milliCpu * 1024) / 1000)));

/**
 * Converts cgroup v1 `cpu.shares` to cgroup v2 `cpu.weight`. The curve maps the minimum, default and maximum shares to
 * the minimum, default and maximum weight (KEP-2254).
 */
function weightOf(shares: number): number {
  const log = Math.log2(shares);
  return Math.min(10_000, Math.max(1, Math.ceil(10 ** ((log * log + 125 * log) / 612 - 7 / 34))));
}

/** Enforces container memory and CPU limits with cgroup v1 or v2. */
export class Cgroups {
  readonly #version: 0 | 1 | 2;
  /** This instance's cgroup directories. With v1, the memory and cpu ones come first. */
  readonly #bases: readonly string[] = [];
  readonly #leaving = new Set<string>();

  /**
   * `prefix` is the name of this Perdure instance's directory in each cgroup hierarchy. If `wanted` is false, cgroups
   * are not used.
   */
  constructor(prefix: string, wanted = true) {
    this.#version = wanted ? writableCgroups() : 0;
    if (this.#version === 0) return;
    try {
      this.#bases = this.#version === 2 ? [makeUnifiedBase(prefix)] : makeSplitBases(prefix);
    } catch {
      this.#version = 0;
    }
  }

  get available(): boolean {
    return this.#version !== 0;
  }

  /** Creates a container's cgroups. Returns the directories its first process must join, or none without cgroups. */
  create(id: string, limits: Limits): string[] {
    if (this.#version === 0) return [];
    this.sweep();
    const directories = this.#bases.map((base) => join(base, id));
    for (const directory of directories) makeGroup(directory);
    const memory = directories[0]!;
    this.update(id, limits);
    if (this.#version === 2) {
      // As the kubelet does, disable swap and make an OOM kill end all processes of the container.
      tryWrite(join(memory, 'memory.oom.group'), '1');
      tryWrite(join(memory, 'memory.swap.max'), '0');
    }
    return directories;
  }

  /** Returns a container's existing cgroup directories. An earlier Perdure release may not have created all of them. */
  directories(id: string): string[] {
    return this.#version === 0 ? [] : this.#bases.map((base) => join(base, id)).filter(existsSync);
  }

  /** Changes the limits of a running container. Throws the kernel's error, e.g. if usage already exceeds the new limit. */
  update(id: string, limits: Limits): void {
    if (this.#version === 0) return;
    const [memory = '', cpu = memory] = this.#bases.map((base) => join(base, id));
    if (limits.memoryBytes !== undefined) {
      const bytes = String(limits.memoryBytes);
      // In cgroup v1, swap is disabled by setting the memory-plus-swap limit (memsw) equal to the memory limit. The
      // kernel requires memsw >= memory at all times, so an increase must write memsw first and a decrease must write
      // it last. Writing it twice covers both cases.
      const limitSwap = (): void => tryWrite(join(memory, 'memory.memsw.limit_in_bytes'), bytes);
      if (this.#version === 1) limitSwap();
      writeFileSync(join(memory, this.#version === 2 ? 'memory.max' : 'memory.limit_in_bytes'), bytes);
      if (this.#version === 1) limitSwap();
    }
    if (limits.cpuMillis !== undefined) {
      const quota = String(Math.max(1000, limits.cpuMillis * 100));
      if (this.#version === 2) writeFileSync(join(cpu, 'cpu.max'), `${quota} 100000`);
      else writeFileSync(join(cpu, 'cpu.cfs_quota_us'), quota);
    }
    const shares = sharesOf(limits.cpuRequestMillis ?? 0);
    if (this.#version === 2) writeFileSync(join(cpu, 'cpu.weight'), String(weightOf(shares)));
    else writeFileSync(join(cpu, 'cpu.shares'), String(shares));
  }

  /** Whether the OOM killer killed a process in the container. */
  oomKilled(id: string): boolean {
    if (this.#version === 0) return false;
    const file = join(this.#bases[0]!, id, this.#version === 2 ? 'memory.events' : 'memory.oom_control');
    try {
      return /^oom_kill [1-9]/m.test(readFileSync(file, 'latin1'));
    } catch {
      return false;
    }
  }

  /** Removes a container's cgroups. If its last process is still exiting, a later `sweep` removes them. */
  remove(id: string): void {
    if (this.#version === 0) return;
    this.#leaving.add(id);
    this.sweep();
  }

  /** Retries removing cgroups that were busy. Returns true if none is left. */
  sweep(): boolean {
    for (const id of this.#leaving) {
      if (this.#bases.every((base) => removed(join(base, id)))) this.#leaving.delete(id);
    }
    return this.#leaving.size === 0;
  }

  /** Removes this instance's cgroup directories, unless containers still run in them. */
  close(): void {
    this.sweep();
    for (const base of this.#version === 0 ? [] : this.#bases) removed(base);
  }
}

/**
 * Creates a cgroup. In the cpuset hierarchy, also copies the parent's CPUs and memory nodes, because no process can
 * join a cpuset that has none.
 */
function makeGroup(directory: string): void {
  if (!existsSync(dirname(directory))) makeGroup(dirname(directory));
  mkdirSync(directory, { recursive: true });
  if (!directory.startsWith(`${ROOT}/cpuset/`)) return;
  for (const file of ['cpuset.cpus', 'cpuset.mems'])
    writeFileSync(join(directory, file), readFileSync(join(dirname(directory), file)));
}

/** Creates this instance's directory in a controller's hierarchy. Co-mounted controllers share one directory. */
function makeBase(controller: string, prefix: string): string {
  const base = join(realpathSync(join(ROOT, controller)), prefix);
  makeGroup(base);
  return base;
}

function makeSplitBases(prefix: string): string[] {
  const limiting = ['memory', 'cpu'].map((name) => makeBase(name, prefix));
  return [...new Set([...limiting, ...ALSO_JOINED.flatMap((name) => tryBase(name, prefix) ?? [])])];
}

/**
 * Creates the cgroup v2 parent of this Perdure instance's containers. The parent is outside the cgroup that Perdure
 * itself runs in, so the pods keep running if Perdure's systemd unit crashes.
 */
function makeUnifiedBase(prefix: string): string {
  const top = delegatedCgroup() ?? ROOT;
  const base = join(top, prefix);
  writeFileSync(join(top, 'cgroup.subtree_control'), '+memory +cpu');
  makeGroup(base);
  writeFileSync(join(base, 'cgroup.subtree_control'), '+memory +cpu');
  return base;
}

function tryBase(controller: string, prefix: string): string | null {
  try {
    return makeBase(controller, prefix);
  } catch {
    removed(join(ROOT, controller, prefix));
    return null;
  }
}

/** Writes a cgroup setting and ignores errors, because not every kernel has the setting. */
function tryWrite(path: string, text: string): void {
  try {
    writeFileSync(path, text);
  } catch {
    // The setting is optional. The main limit is enforced either way.
  }
}

/** Removes a cgroup. Returns false if it still contains processes or child cgroups. */
function removed(directory: string): boolean {
  try {
    rmdirSync(directory);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT';
  }
}

/** The cgroup version that this process can write to, or 0 if there is none. */
function writableCgroups(): 0 | 1 | 2 {
  try {
    if (existsSync(join(ROOT, 'cgroup.controllers'))) return delegatedCgroup() === null ? 0 : 2;
    accessSync(join(ROOT, 'memory'), constants.W_OK);
    accessSync(join(ROOT, 'cpu'), constants.W_OK);
    return 1;
  } catch {
    return 0;
  }
}

/**
 * Whether this process can create a cgroup with memory and CPU limits. The check creates a test cgroup and removes it
 * again.
 */
export function canSetLimits(): boolean {
  const cgroups = new Cgroups(cgroupName(randomUUID()));
  try {
    return cgroups.create('trial', { memoryBytes: 2 ** 26, cpuMillis: 100 }).length > 0;
  } catch {
    return false;
  } finally {
    cgroups.remove('trial');
    cgroups.close();
  }
}
