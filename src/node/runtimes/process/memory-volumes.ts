import { existsSync, lstatSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import type { MemoryVolumes } from '../../volumes/memory-volumes.ts';
import { hostMounts } from './host-mounts.ts';
import type { Step } from './steps.ts';
import { carryOut } from './tasks.ts';

/**
 * Implements memory-backed volumes as tmpfs mounts on the host. The mounts outlive containers and this process. Needs
 * root.
 */
export function memoryVolumes(shim: string): MemoryVolumes {
  return {
    mount(path, bytes) {
      // Do nothing if the tmpfs is already mounted, as it is after a restart of Perdure.
      if (lstatSync(path).dev !== lstatSync(dirname(path)).dev) return;
      const size = bytes === null ? '' : `,size=${Math.max(4096, bytes)}`;
      carryOut(shim, [['mount', 'tmpfs', path, 'sd', `mode=1777${size}`]]);
    },
    unmount: (path) => carryOut(shim, [['unmount', path]]),
    unmountBelow(directory) {
      if (!existsSync(directory)) return;
      const left = hostMounts().filter(({ path }) => path.startsWith(`${realpathSync(directory)}/`));
      if (left.length > 0)
        carryOut(
          shim,
          left.reverse().map(({ path }): Step => ['unmount', path]),
        );
    },
  };
}
