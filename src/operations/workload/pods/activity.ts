// Tells a helper pod that is slow from one that does nothing.
import { compact } from '../../databases/shell/script.ts';
import SCRIPT from './activity.sh?raw' with { type: 'text' };

interface Task {
  readonly ticks: number;
  readonly bytes: number;
  readonly waits: number;
}

export interface Activity {
  readonly tasks: ReadonlyMap<string, Task>;
  /** A task is in uninterruptible sleep. */
  readonly awaitsDisk: boolean;
  /** The sectors that the claims' block devices have written. */
  readonly written: number;
}

export const SAMPLE_MS = 5000;
/** More than an idle server or a polling script does between two samples. */
const LEAST: Task = { ticks: 10, bytes: 24 * 1024, waits: 170 };
const COUNTERS = ['ticks', 'bytes', 'waits'] as const;

export const activityCommand = (mounts: readonly string[]): readonly string[] => [
  'sh',
  '-c',
  compact(SCRIPT),
  'sh',
  'activity',
  ...mounts,
];

export function activityIn(printed: string): Activity {
  const rows = printed.split('\n').map((line) => line.split(' '));
  const tasks = rows.filter(([kind]) => kind === 'task');
  return {
    tasks: new Map(
      tasks.map(([, id = '', , ticks, bytes, waits]) => [
        id,
        { ticks: Number(ticks), bytes: Number(bytes), waits: Number(waits) },
      ]),
    ),
    awaitsDisk: tasks.some(([, , state]) => state === 'D'),
    written: rows.reduce((sum, [kind, , count]) => sum + (kind === 'disk' ? Number(count) : 0), 0),
  };
}

export function hasAdvanced(before: Activity, now: Activity): boolean {
  // A task that syncs does nothing itself while the kernel writes its pages.
  if (now.awaitsDisk && now.written > before.written) return true;
  return [...now.tasks].some(([id, task]) =>
    COUNTERS.some((counter) => task[counter] - (before.tasks.get(id)?.[counter] ?? 0) >= LEAST[counter]),
  );
}
