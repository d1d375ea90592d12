import type { MemberFacts } from '../member-facts.ts';
import { healthy } from './objects.ts';

const FOLLOWER = {
  role: 'follower',
  term: 1,
  received: 90,
  applied: 90,
  version: '17',
  format: null,
  voters: null,
  at: 0,
} as const;

/**
 * Builds a test fixture: the objects of a healthy StatefulSet, and a database status for each entry of `reported`. Each
 * status defaults to that of a follower with no lag.
 */
export function reporting(votes: boolean, ...reported: readonly Partial<MemberFacts>[]) {
  const members = reported.map((part, ordinal) => ({ ...FOLLOWER, name: `web-${ordinal}`, ...part }));
  return {
    world: healthy(),
    reports: [{ set: 'web', namespace: 'shop', profile: 'any', unit: 'bytes', votes, members }],
  };
}
