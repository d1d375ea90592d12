import { expect, it } from 'vitest';
import { frozenValues, isNewer } from './frozen-config.ts';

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
