import { existsSync, lstatSync, realpathSync } from 'node:fs';
import { dirname } from 'node:path';
import type { MemoryVolumes } from '../../volumes/memory-volumes.ts';
import { machineMounts } from './machine-mounts.ts';
import type { Step } from './steps.ts';
import { carryOut } from './tasks.ts';

/** Volumes in memory, as mounts of the machine: they outlive containers, and us. Needs root. */
export function memoryVolumes(shim: string): MemoryVolumes {
  return {
    mount(path, bytes) {
      // There from before a restart of ours.
      if (lstatSync(path).dev !== lstatSync(dirname(path)).dev) return;
      const size = bytes === null ? '' : `,size=${Math.max(4096, bytes)}`;
      carryOut(shim, [['mount', 'tmpfs', path, 'sd', `mode=1777${size}`]]);
    },
    unmount: (path) => carryOut(shim, [['unmount', path]]),
    unmountBelow(directory) {
      if (!existsSync(directory)) return;
      const left = machineMounts().filter(({ path }) => path.startsWith(`${realpathSync(directory)}/`));
      if (left.length > 0)
        carryOut(
          shim,
          left.reverse().map(({ path }): Step => ['unmount', path]),
        );
    },
  };
}
