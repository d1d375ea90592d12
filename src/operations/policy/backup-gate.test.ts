import { expect, it } from 'vitest';
import { verifiedUntil } from './backup-gate.ts';

const TIME = '2026-01-15T12:00:00Z';
const set = { metadata: { name: 'db', uid: 'u', creationTimestamp: '2026-01-01T00:00:00Z' } };
const VERIFIED = { holdsUntil: TIME, verifiedAt: '2026-01-16T00:00:00Z', verifiedBy: ['contents'] };
const parts = [{ workload: 'sts/db' }];

it.each([
  ['a verified backup, by the time of its data', 'u', VERIFIED, Date.parse(TIME)],
  ['its application', 'release shop', { ...VERIFIED, parts }, Date.parse(TIME)],
  ['no untested one', 'u', { holdsUntil: TIME }, undefined],
  ['none whose latest test failed', 'u', { ...VERIFIED, testFailedAt: TIME }, undefined],
  ['no live copy of files', 'u', { ...VERIFIED, consistency: 'live', verifiedBy: ['files', 'ready'] }, undefined],
  ['none that an earlier release called verified', 'u', { ...VERIFIED, verifiedBy: undefined }, undefined],
  ['none of an earlier StatefulSet with its name', 'v', VERIFIED, undefined],
  [
    'no application from before it existed',
    'release shop',
    { ...VERIFIED, parts, holdsUntil: '2025-12-01T00:00:00Z' },
    undefined,
  ],
])('a rollout counts %s', (_, uid, status, expected) => {
  expect(verifiedUntil([{ spec: { uid }, status }], [set])).toBe(expected);
});
