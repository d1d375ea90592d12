import { expect, it } from 'vitest';
import { renamed } from './rename.ts';

const labels = { app: 'redis', tier: 'cache' };
const workload = (container) => ({
  kind: 'StatefulSet',
  metadata: { name: 'redis', annotations: { 'meta.helm.sh/release-name': 'shop' } },
  spec: {
    serviceName: 'redis',
    selector: { matchLabels: { app: 'redis' } },
    template: {
      metadata: { labels },
      spec: {
        containers: [{ name: 'redis', image: 'redis:7', ...container }],
        volumes: [
          { configMap: { name: 'settings' } },
          { secret: { secretName: 'unsaved' } },
          { persistentVolumeClaim: { claimName: 'redis-files' } },
        ],
      },
    },
  },
});
const OTHERS = [
  { kind: 'Service', metadata: { name: 'redis' }, spec: { selector: labels, ports: [{ port: 1, nodePort: 30_001 }] } },
  { kind: 'ConfigMap', metadata: { name: 'settings' }, data: {} },
  { kind: 'PersistentVolumeClaim', metadata: { name: 'redis-files' }, spec: {} },
  { kind: 'ServiceAccount', metadata: { name: 'redis' } },
  {
    kind: 'DataPolicy',
    metadata: { name: 'all' },
    spec: { sets: ['redis', 'other'], services: { leader: 'redis-rw' } },
  },
];

it('shares no object and no selected label with the source', () => {
  const [set, service, ...rest] = renamed([workload({}), ...OTHERS], 'copy', 'shop').objects;
  expect(rest.map(({ metadata }) => metadata.name)).toEqual(['copy-settings', 'copy-files', 'redis', 'copy']);
  expect(rest[3].spec).toEqual({ services: { leader: 'copy-rw' } });
  expect(service.spec).toEqual({ selector: { app: 'copy', tier: 'copy-cache' }, ports: [{ port: 1 }] });
  expect(set.metadata).toEqual({ name: 'copy', annotations: {} });
  expect(set.spec).toMatchObject({
    ...{ serviceName: 'copy', selector: { matchLabels: { app: 'copy' } } },
    template: {
      metadata: { labels: service.spec.selector },
      spec: {
        containers: [{ name: 'redis', image: 'redis:7' }],
        volumes: [
          { configMap: { name: 'copy-settings' } },
          { secret: { secretName: 'unsaved' } },
          { persistentVolumeClaim: { claimName: 'copy-files' } },
        ],
      },
    },
  });
});

it.each([
  ['--replicaof redis-0.redis 6379', '--replicaof copy-0.copy 6379', false],
  ['redis-$i.redis.shop.svc', 'copy-$i.copy.shop.svc', false],
  ['$(POD).redis.$(NS).svc', '$(POD).copy.$(NS).svc', false],
  ['redis-cli -h redis-rw', 'redis-cli -h copy-rw', false],
  ['tcp://user@redis:6379', 'tcp://user@copy:6379', false],
  ['redis-server /etc/redis/redis.conf', 'redis-server /etc/redis/redis.conf', false],
  ['connect redis 6379', 'connect redis 6379', true],
])('rewrites addresses, and reports what may be one: %s', (text, expected, isReported) => {
  const { objects, mentions } = renamed([workload({ args: [text] }), ...OTHERS], 'copy', 'shop');
  expect([objects[0].spec.template.spec.containers[0].args[0], mentions.length > 0]).toEqual([expected, isReported]);
});
