import type { MetricLabels, MetricsText } from '../../base/prometheus.ts';
import { parseTime } from '../../base/time.ts';
import { type BackupSchedule, type ScheduleStatus, TASKS } from '../base/backup-schedule.ts';
import { isReadiness } from '../base/readiness.ts';

/** Returns a metric's samples. An unknown value produces no sample, so that it is never mistaken for 0. */
type Samples = (status: ScheduleStatus) => readonly (readonly [MetricLabels, number | undefined])[];

const seconds = (time: string | undefined): number | undefined =>
  time === undefined ? undefined : parseTime(time) / 1000;

const ofWindows =
  (end: 'from' | 'until'): Samples =>
  ({ windows = [] }) =>
    windows.toReversed().map((each, index) => [{ window: String(index) }, seconds(each[end])]);

const FAMILIES: readonly (readonly [string, 'gauge' | 'counter', string, Samples])[] = [
  [
    'condition',
    'gauge',
    'Whether a condition of the BackupSchedule is true. Absent while it is unknown.',
    ({ conditions = [] }) =>
      conditions
        .filter((each) => !isReadiness(each))
        .map(({ type, status }) => [{ condition: type }, status === 'Unknown' ? undefined : Number(status === 'True')]),
  ],
  [
    'condition_reason',
    'gauge',
    'Why a condition of the BackupSchedule is false. The value is always 1.',
    ({ conditions = [] }) =>
      conditions
        .filter((each) => !isReadiness(each) && each.status === 'False')
        .map(({ type, reason }) => [{ condition: type, reason }, 1]),
  ],
  [
    'data_time_seconds',
    'gauge',
    'The time of the newest data in the store.',
    ({ holdsUntil }) => [[{}, seconds(holdsUntil)]],
  ],
  [
    'window_start_time_seconds',
    'gauge',
    'The start of each period that the log can recover. Window 0 is the latest.',
    ofWindows('from'),
  ],
  ['window_end_time_seconds', 'gauge', 'The end of each period that the log can recover.', ofWindows('until')],
  [
    'window_gaps',
    'gauge',
    'The number of gaps between those periods.',
    ({ windows = [] }) => [[{}, windows.length === 0 ? undefined : windows.length - 1]],
  ],
  [
    'verified_time_seconds',
    'gauge',
    'When a restore test last proved a backup.',
    ({ verifiedAt }) => [[{}, seconds(verifiedAt)]],
  ],
  [
    'restore_duration_seconds',
    'gauge',
    'How long the latest restore test took.',
    ({ lastTest }) => [[{}, lastTest?.rtoSeconds]],
  ],
  [
    'runs_total',
    'counter',
    'The runs of each task by their result.',
    ({ tasks = {} }) =>
      TASKS.flatMap((task) =>
        (['succeeded', 'failed', 'skipped'] as const).map(
          (result) => [{ task, result }, tasks[task] && (tasks[task][result] ?? 0)] as const,
        ),
      ),
  ],
];

export function writeScheduleMetrics(text: MetricsText, schedules: readonly BackupSchedule[]): void {
  for (const [name, type, help, samples] of FAMILIES) {
    text.family(`perdure_backup_${name}`, type, help);
    for (const { metadata, status = {} } of schedules)
      for (const [labels, value] of samples(status))
        if (value !== undefined)
          text.sample({ namespace: metadata.namespace ?? '', schedule: metadata.name ?? '', ...labels }, value);
  }
}
