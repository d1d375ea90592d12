// Reads a pod's memory cgroups on the host, so that measuring adds nothing to them.
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

const V1 = '/sys/fs/cgroup/memory';
const isV1 = existsSync(join(V1, 'memory.stat'));
const ROOT = isV1 ? V1 : '/sys/fs/cgroup';

const numberIn = (file: string, name: string): number =>
  Number(new RegExp(`^${name} (\\d+)`, 'm').exec(readFileSync(file, 'utf8'))![1]);

/** The memory of the container that has a process with this variable. */
export function containerMemory(variable: string) {
  const hasVariable = (pid: string): boolean => {
    try {
      return readFileSync(`/proc/${pid}/environ`, 'latin1').includes(`${variable}\0`);
    } catch {
      return false;
    }
  };
  const cgroups = readFileSync(`/proc/${readdirSync('/proc').find(hasVariable)}/cgroup`, 'utf8');
  const directory = join(ROOT, (isV1 ? /:memory:(.*)/ : /^0::(.*)/m).exec(cgroups)![1]);
  const stat = (name: string): number => numberIn(join(directory, 'memory.stat'), name);
  return {
    /** Without the page cache, which the kernel can reclaim. */
    bytes: (): number => (isV1 ? stat('total_rss') + stat('total_shmem') : stat('anon') + stat('shmem')),
    kills: (): number => numberIn(join(directory, isV1 ? 'memory.oom_control' : 'memory.events'), 'oom_kill'),
  };
}
