import type { ApiServer } from '../apiserver/server.ts';
import { BACKUP_SCHEDULES } from '../operations/base/backup-schedule.ts';
import { STANDBYS } from '../operations/base/standby.ts';
import type { BackupSchedules, BackupSchedulesOptions } from '../operations/schedules/controller.ts';
import type { ResourceId } from '../schema/object.ts';

/** The image for the Jobs that a BackupSchedule starts. It is built in, and runs this installation of Perdure. */
const JOB_IMAGE = 'example/perdure';

type Controller = Pick<BackupSchedules, 'start' | 'stop' | 'writeMetrics'>;
type Load = () => Promise<new (options: BackupSchedulesOptions) => Controller>;

const CONTROLLERS: readonly (readonly [ResourceId, Load])[] = [
  [BACKUP_SCHEDULES, async () => (await import('../operations/schedules/controller.ts')).BackupSchedules],
  [STANDBYS, async () => (await import('../operations/schedules/standby/controller.ts')).Standbys],
];

/**
 * Runs the controllers of BackupSchedules and Standbys. The code of each is not loaded until such an object exists.
 * Returns a function that stops them.
 */
export function followBackupSchedules(
  options: BackupSchedulesOptions,
  server: Pick<ApiServer, 'alsoExpose'>,
): () => void {
  const running: Controller[] = [];
  let stopped = false;
  const start = async (load: Load): Promise<void> => {
    const Loaded = await load();
    if (stopped) return;
    const controller = new Loaded({ ...options, jobImage: JOB_IMAGE });
    running.push(controller);
    server.alsoExpose((text) => controller.writeMetrics(text));
    await controller.start();
  };
  for (const [resource, load] of CONTROLLERS) {
    let isLoading = false;
    const informer = options.informers.informer(resource);
    informer.on({
      add() {
        if (!isLoading) start(load).catch((error: unknown) => options.onError?.('', error));
        isLoading = true;
      },
    });
    void informer.start();
  }
  return () => {
    stopped = true;
    for (const each of running) each.stop();
  };
}
