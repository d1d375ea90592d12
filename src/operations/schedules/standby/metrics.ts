import type { MetricsText } from '../../../base/prometheus.ts';
import { parseTime } from '../../../base/time.ts';
import type { Standby, StandbyStatus } from '../../base/standby.ts';

/** An unknown value produces no sample, so that it is never mistaken for 0. */
const FAMILIES: readonly (readonly [string, string, (status: StandbyStatus) => number | undefined])[] = [
  [
    'current',
    'Whether the Standby follows its source, with data that is recent enough. Absent while the database leads here.',
    ({ conditions = [] }) => {
      const current = conditions.find(({ type }) => type === 'Current');
      return current?.reason === 'Leads' ? undefined : Number(current?.status === 'True');
    },
  ],
  [
    'data_time_seconds',
    'The Standby has all writes up to this time.',
    ({ holdsUntil }) => (holdsUntil === undefined ? undefined : parseTime(holdsUntil) / 1000),
  ],
  ['leads', 'Whether the database is in service in this cluster.', ({ role }) => Number(role === 'Leader')],
];

export function writeStandbyMetrics(text: MetricsText, standbys: readonly Standby[]): void {
  for (const [name, help, sampleOf] of FAMILIES) {
    text.family(`perdure_standby_${name}`, 'gauge', help);
    for (const { metadata, status = {} } of standbys) {
      const value = sampleOf(status);
      if (value !== undefined)
        text.sample({ namespace: metadata.namespace ?? '', standby: metadata.name ?? '' }, value);
    }
  }
}
