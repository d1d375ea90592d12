import { expect, it } from 'vitest';
import { redisBackup } from '../../databases/redis/backup.ts';
import { sharedPeers } from './peers.ts';

const isShared = (text: string, move = {}) =>
  sharedPeers([{ kind: 'ConfigMap', metadata: { name: 'c' }, data: { text } }], (line) => line.includes('sentinel'), {
    ...{ from: 'shop', to: 'copy', isRenamed: false, ...move },
  }).length > 0;

it.each([
  ['redis-cli -h sentinel.shop.svc.cluster.local', true],
  ['redis-cli -h sentinel.shop -p 26379', true],
  ['HOST=watch.shop\nredis-cli -h $HOST sentinel masters', true],
  ['redis-cli -h sentinel.shared.svc', true],
  ['sentinel monitor main 10.0.0.7 6379 2', true],
  ['sentinel monitor main db-0.db.copy.svc 6379 2\nlogs.shared.svc', false],
  ['sentinel monitor main 127.0.0.1 6379 2', false],
  ['curl https://kubernetes.default.svc/sentinel', false],
  ['# sentinel\nlogs.shop.svc', false],
])('%j leads to the source from another namespace: %s', (text, expected) => expect(isShared(text)).toBe(expected));

it("refuses only a renamed copy in the source's namespace", () => {
  expect([true, false].map((isRenamed) => isShared('sentinel', { to: 'shop', isRenamed }))).toEqual([true, false]);
});

it.each([
  ['redis-cli -h watch -p $PORT SENTINEL get-master-addr-by-name main', true],
  ['sentinel monitor main db-0.db 6379 2', true],
  ['redis-server /etc/watch.conf --sentinel', true],
  ['SENTINEL_HOST=10.0.0.5', true],
  ['SENTINEL_ENABLED=false', false],
  ['user sentinel on nopass', false],
])('takes %s for a use of Sentinel: %s', (line, expected) => {
  expect(redisBackup.namesPeers(line)).toBe(expected);
});

it.each([
  ['kafka-0.kafka:9093', 0],
  ['kafka-0.kafka.kafka:9093', 1],
  ['other.kafka:9093', 1],
])('tells a Service from a namespace of the same name in %s', (text, count) => {
  const objects = ['ConfigMap', 'Service'].map((kind) => ({
    kind,
    metadata: { name: 'kafka' },
    data: { text },
    spec: {},
  }));
  expect(sharedPeers(objects, () => true, { from: 'kafka', to: 'copy', isRenamed: false })).toHaveLength(count);
});
