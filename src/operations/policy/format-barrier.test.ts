import { expect, it } from 'vitest';
import { container, over, pod } from '../base/testing/objects.ts';
import { PROFILES } from '../databases/index.ts';
import { formatBarrier } from './format-barrier.ts';
import { snapshotOf } from './testing/scene.ts';

function barrier(name, [from, version, format = null], to, { rollout, annotations = {} } = {}) {
  const profile = PROFILES.find((each) => each.name === name);
  const scene = snapshotOf({ profile, rollout, reports: { 0: { version, format } } });
  const members = [{ ...scene.facts.members[0], pod: pod(0, { spec: { containers: [container({ image: from })] } }) }];
  const status = { formats: format === null ? [] : [{ image: from, formats: [format] }] };
  const snapshot = { ...scene, status, facts: { ...scene.facts, members } };
  return formatBarrier(['web-0'], snapshot, to, over(scene.facts.set, { metadata: { annotations } }))?.reason;
}

const BITNAMI = ['bitnami/postgresql:17.6.0-debian-12-r4', '17.6', '17'];
const REDIS = ['redis:8.0.2', '8.0.2'];

it.each([
  ['postgresql', BITNAMI, 'postgres:17.6', 'ImageCannotTakeOver'],
  ['postgresql', BITNAMI, 'mirror.example/postgres:17.7', 'ImageCannotTakeOver'],
  ['postgresql', ['postgres:17.5', '17.5', '17'], BITNAMI[0], 'ImageCannotTakeOver'],
  ['postgresql', BITNAMI, 'bitnamilegacy/postgresql:17.6.0', undefined],
  ['postgresql', BITNAMI, 'mirror.example/postgres:17.6.0-debian-12-r0', undefined],
  ['postgresql', ['postgres:17.6-trixie', '17.6', '17'], 'postgres:17.6', undefined],
  ['postgresql', ['postgres:17.6', '17.6', '17'], 'postgres:16.9-trixie', 'ImageOlderThanData'],
  ['postgresql', ['timescaledb:2.17.2-pg17', '17.2', '17'], 'timescaledb:2.18.0-pg16', 'ImageOlderThanData'],
  ['mysql', ['mysql:8.4.2', '8.4.2', '8.4'], 'mariadb:11.8', 'ImageCannotTakeOver'],
  ['redis', REDIS, 'valkey/valkey:9.1.1', 'ImageCannotTakeOver'],
  ['redis', REDIS, 'redis:7.2.8', 'ImageCannotTakeOver'],
  ['redis', ['valkey/valkey:9.1.0', '9.1.0'], 'redis:8.8', 'ImageCannotTakeOver'],
  ['redis', REDIS, 'redis:7.4.0', undefined],
  ['redis', ['redis:7.2.8', '7.2.8'], 'valkey/valkey:8.1', undefined],
  ['redis', ['team/redis:1.4', '8.0.2'], 'team/redis:1.5', undefined],
  ['redis', ['bitnami/redis:8.0.2', '8.0.2'], 'mirror.example/redis:8.0.2', undefined],
])('judges %s from %j to %s', (profile, from, to, expected) => {
  expect(barrier(profile, from, to)).toBe(expected);
});

it('leaves the image of a cache alone, and one that perdure upgrade has judged', () => {
  const image = 'valkey/valkey:9.1.1';
  expect(barrier('redis', REDIS, image, { rollout: { allowDataLoss: true } })).toBeUndefined();
  const annotations = { 'perdure.dev/upgrade': JSON.stringify({ to: { image } }) };
  expect(barrier('redis', REDIS, image, { annotations })).toBeUndefined();
  expect(barrier('redis', REDIS, 'valkey/valkey:9.1.2', { annotations })).toBe('ImageCannotTakeOver');
});
