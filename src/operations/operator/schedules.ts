import { deepEqual } from '../../base/json.ts';
import type { MetricsText } from '../../base/prometheus.ts';
import { BackupSchedules, type BackupSchedulesOptions } from '../schedules/controller.ts';
import { Standbys } from '../schedules/standby/controller.ts';
import { type Scope, serves } from './scope.ts';

export interface Schedules extends Pick<BackupSchedules, 'stop' | 'writeMetrics'> {
  setScope(scope: Scope): void;
}

/** Starts the controllers of BackupSchedules and Standbys, for the namespaces that the operator serves. */
export function startSchedules(options: BackupSchedulesOptions): Schedules {
  let scope: Scope = {};
  const scoped = { ...options, serves: (namespace: string) => serves(scope, namespace) };
  const controllers = [new BackupSchedules(scoped), new Standbys(scoped)];
  for (const each of controllers) each.start().catch((error: unknown) => options.onError?.('backup schedules', error));
  return {
    writeMetrics(text: MetricsText) {
      for (const each of controllers) each.writeMetrics(text);
    },
    setScope(next) {
      if (deepEqual(next, scope)) return;
      scope = next;
      for (const each of controllers) each.resync();
    },
    stop() {
      for (const each of controllers) each.stop();
    },
  };
}
