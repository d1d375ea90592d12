import { deepEqual } from '../../base/json.ts';
import type { MetricsText } from '../../base/prometheus.ts';
import { BackupSchedules, type BackupSchedulesOptions } from '../schedules/controller.ts';
import { type Scope, serves } from './scope.ts';

export interface Schedules extends Pick<BackupSchedules, 'stop' | 'writeMetrics'> {
  setScope(scope: Scope): void;
}

/** Starts the BackupSchedule controller, for the namespaces that the operator serves. */
export function startSchedules(options: BackupSchedulesOptions): Schedules {
  let scope: Scope = {};
  const schedules = new BackupSchedules({ ...options, serves: (namespace) => serves(scope, namespace) });
  schedules.start().catch((error: unknown) => options.onError?.('backup schedules', error));
  return {
    writeMetrics: (text: MetricsText) => schedules.writeMetrics(text),
    setScope(next) {
      if (deepEqual(next, scope)) return;
      scope = next;
      schedules.resync();
    },
    stop: () => schedules.stop(),
  };
}
