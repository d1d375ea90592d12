import type { ApiServer } from '../apiserver/server.ts';
import { BACKUP_SCHEDULES } from '../operations/base/backup-schedule.ts';
import type { BackupSchedules, BackupSchedulesOptions } from '../operations/schedules/controller.ts';

/** The image for the Jobs that a BackupSchedule starts. It is built in, and runs this installation of Perdure. */
const JOB_IMAGE = 'example/perdure';

/**
 * Runs the BackupSchedule controller. Its code is not loaded until a BackupSchedule exists. Returns a function that
 * stops the controller.
 */
export function followBackupSchedules(
  options: BackupSchedulesOptions,
  server: Pick<ApiServer, 'alsoExpose'>,
): () => void {
  let schedules: BackupSchedules | undefined;
  let loading: Promise<void> | undefined;
  let stopped = false;
  const load = async (): Promise<void> => {
    const { BackupSchedules: Loaded } = await import('../operations/schedules/controller.ts');
    if (stopped) return;
    schedules = new Loaded({ ...options, jobImage: JOB_IMAGE });
    server.alsoExpose((text) => schedules?.writeMetrics(text));
    await schedules.start();
  };
  const informer = options.informers.informer(BACKUP_SCHEDULES);
  informer.on({
    add() {
      loading ??= load().catch((error: unknown) => options.onError?.('', error));
    },
  });
  void informer.start();
  return () => {
    stopped = true;
    schedules?.stop();
  };
}
