import { writeFile } from 'node:fs';
import type { Progress } from '../operations/base/context.ts';
import { HEARTBEAT_VARIABLE } from '../operations/schedules/heartbeat.ts';

const LEAST_INTERVAL_MS = 5000;

/** In the Job of a BackupSchedule, also records each new report of progress for the pod's readiness probe. */
export function withHeartbeat(show: (progress: Progress) => void): (progress: Progress) => void {
  const file = process.env[HEARTBEAT_VARIABLE];
  if (!file) return show;
  let [last, touchedAt] = ['', 0];
  const touch = (): void => {
    touchedAt = performance.now();
    // A full scratch volume must not fail the run.
    writeFile(file, '', () => {});
  };
  touch();
  return (progress) => {
    const text = JSON.stringify(progress);
    if (text !== last && performance.now() - touchedAt >= LEAST_INTERVAL_MS) touch();
    last = text;
    show(progress);
  };
}
