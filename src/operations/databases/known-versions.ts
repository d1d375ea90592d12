import { type Reason, reason } from '../base/reason.ts';

/**
 * The oldest and newest major version that a profile was written for. The key is the first word of the profile's name.
 */
const MAJORS = new Map<string, readonly [number, number]>([
  ['cassandra', [4, 5]],
  ['elasticsearch', [7, 8]],
  ['etcd', [3, 3]],
  ['kafka', [3, 4]],
  ['mariadb', [10, 11]],
  ['mongodb', [6, 8]],
  ['mysql', [8, 9]],
  ['opensearch', [2, 3]],
  ['patroni', [13, 18]],
  ['postgresql', [13, 18]],
  ['rabbitmq', [3, 4]],
  ['redis', [6, 9]],
  ['zookeeper', [3, 3]],
]);

/** A warning if the server's major version is outside its profile's range. */
export function whyVersionUnknown(profile: string, version: string | null): Reason | null {
  const range = MAJORS.get(profile.split('-')[0]!);
  // Patroni reports PostgreSQL 15.18 as 150018.
  const major = Number.parseInt(version?.replace(/^(\d+)\d{4}$/, '$1') ?? '', 10);
  if (range === undefined || Number.isNaN(major) || (major >= range[0] && major <= range[1])) return null;
  return reason(
    'MajorVersionUnknown',
    { profile, major, known: [...new Set(range)].join(' to ') },
    (p) => `profile ${p.profile} knows major version ${p.known}, and may misread version ${p.major}`,
  );
}
