import { expect, it } from 'vitest';
import { systemClock } from '../../base/clock.ts';
import { redis } from '../databases/redis/profile.ts';
import { END_OF_OUTPUT, memberTransport } from '../members/transport.ts';
import { byConfigMaps, frozenValues, isNewer } from './frozen-config.ts';

const configMap = { metadata: { name: 'conf' }, data: { PGDATA: '/new', MODE: 'a', 'redis.conf': 'appendonly yes' } };
const pod = {
  metadata: { creationTimestamp: '2026-01-02T00:00:00Z' },
  spec: { volumes: [{ name: 'conf', configMap: { name: 'conf' } }] },
};

it('finds the variables and subPath files of a ConfigMap, but no overridden variable or live file', () => {
  const container = {
    envFrom: [{ configMapRef: { name: 'conf' }, prefix: 'X_' }],
    env: [
      { name: 'X_MODE', value: 'own' },
      { name: 'PGDATA', valueFrom: { configMapKeyRef: { name: 'conf', key: 'PGDATA' } } },
    ],
    volumeMounts: [
      { name: 'conf', mountPath: '/live' },
      { name: 'conf', mountPath: '/etc/redis.conf', subPath: 'redis.conf' },
    ],
  };
  expect(Object.fromEntries(frozenValues(container, pod, [configMap]))).toEqual({
    X_PGDATA: '/new',
    'X_redis.conf': 'appendonly yes',
    PGDATA: '/new',
    '/etc/redis.conf': 'appendonly yes',
  });
});

it('sees a ConfigMap that was edited or replaced after the pod was created', () => {
  const [before, after] = ['2026-01-01T00:00:00Z', '2026-01-03T00:00:00Z'];
  const written = (creationTimestamp, time) =>
    isNewer({ metadata: { creationTimestamp, managedFields: [{ time }] } }, pod);
  expect([written(before, before), written(before, after), written(after, undefined)]).toEqual([false, true, true]);
});

it.each([
  ['dir /other', [expect.stringContaining('has updated /live/redis.conf')]],
  ['dir /data\nhz 20', []],
])('judges the edit %j before it has reached the container', async (text, dangers) => {
  const containers = [{ name: 'db', image: 'redis', volumeMounts: [{ name: 'conf', mountPath: '/live' }] }];
  const spec = { ...pod.spec, containers };
  const set = { metadata: {}, spec: { template: { metadata: {}, spec } } };
  const client = {
    get: async () => ({
      metadata: { name: 'conf', creationTimestamp: '2026-01-03T00:00:00Z' },
      data: { 'redis.conf': text },
    }),
    async exec(_, { output }) {
      output.write(`dir /data\n\x1e${END_OF_OUTPUT}`);
    },
  };
  const database = { client, transport: memberTransport(client, systemClock) };
  expect(await byConfigMaps(database, { facts: { set }, profile: redis }, set, { ...pod, spec })).toMatchObject({
    dangers,
  });
});
