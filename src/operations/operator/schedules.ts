import type { Timer } from '../../base/clock.ts';
import type { MetricsText } from '../../base/prometheus.ts';
import { isStatus } from '../../schema/status.ts';
import { BACKUP_SCHEDULES } from '../base/backup-schedule.ts';
import { BackupSchedules, type BackupSchedulesOptions } from '../schedules/controller.ts';

const RETRY_MS = 30_000;

/**
 * Starts the BackupSchedule controller, retrying until its CRD and permissions exist. Both are missing if the operator
 * was installed with the manifests of an earlier release.
 */
export function startSchedules(options: BackupSchedulesOptions): Pick<BackupSchedules, 'stop' | 'writeMetrics'> {
  const { client, clock, onError } = options;
  let schedules: BackupSchedules | undefined;
  let retry: Timer | undefined;
  let isStopped = false;
  let hasWarned = false;
  const attempt = async (): Promise<void> => {
    try {
      await client.list(BACKUP_SCHEDULES, { limit: 1 });
      if (isStopped) return;
      schedules = new BackupSchedules(options);
      await schedules.start();
    } catch (error) {
      if (!hasWarned && !isStatus(error, 'NotFound')) onError?.('backup schedules', error);
      hasWarned = true;
      if (!isStopped) retry = clock.setTimer(RETRY_MS, () => void attempt());
    }
  };
  void attempt();
  return {
    writeMetrics: (text: MetricsText) => schedules?.writeMetrics(text),
    stop() {
      isStopped = true;
      retry?.cancel();
      schedules?.stop();
    },
  };
}
