import { expect, it } from 'vitest';
import { QUIET } from '../../databases/background-work.ts';
import { PROFILES } from '../../members/index.ts';
import { setApart } from '../apart.ts';
import { databaseOnly, unshared, withoutBystanders } from './isolation.ts';
import { offline } from './offline.ts';
import { tryLink } from './probe.ts';

const profile = (wanted = 'postgresql') => PROFILES.find(({ name }) => name === wanted)!;
const DATABASE = { name: 'db', image: 'postgres:17', volumeMounts: [{ name: 'config' }] };
const workload = (pod = {}) => ({
  kind: 'StatefulSet',
  metadata: { name: 'db', namespace: 'test' },
  spec: {
    serviceName: 'db',
    template: { spec: { containers: [DATABASE], volumes: [{ name: 'config', emptyDir: {} }], ...pod } },
  },
});
const config = (text: string) => ({ kind: 'ConfigMap', metadata: { name: 'config' }, data: { text } });

it.each([
  ['blocks only the confined pod', ['+', '-', '+'], 'enforced'],
  ['follows a label late', ['-+', '++-', '-+'], 'enforced'],
  ['blocks nothing', ['+', '+'], 'ignored'],
  ['loses one connection', ['+', '-+', '+'], 'ignored'],
  ['never connects', ['-', '-', '+'], 'unknown'],
  ['loses its listener', ['+', '-', '-'], 'unknown'],
])('judges a network that %s', async (_, phases, verdict) => {
  let [now, phase, attempt] = [0, 0, 0];
  const setTimer = (delayMs: number, fire: () => void): void => {
    now += delayMs;
    queueMicrotask(fire);
  };
  const link = {
    connects: async () => (phases[phase][attempt++] ?? phases[phase].at(-1)) === '+',
    async confine() {
      [phase, attempt] = [phase + 1, 0];
    },
  };
  expect(
    (await tryLink({ clock: { monotonic: () => now, setTimer }, signal: new AbortController().signal }, link)).is,
  ).toBe(verdict);
});

it('keeps the containers that supply files, and without a policy no sidecar', () => {
  const { volumeMounts } = DATABASE;
  const set = workload({
    initContainers: [
      { name: 'agent', restartPolicy: 'Always', volumeMounts },
      { name: 'register' },
      { name: 'configure', volumeMounts },
    ],
    containers: [DATABASE, { name: 'exporter' }],
  });
  expect(withoutBystanders(set, profile()).removed).toEqual(['container register', 'container exporter']);
  expect(databaseOnly(set, profile()).set.spec.template.spec).toMatchObject({
    initContainers: [{ name: 'configure' }],
    containers: [DATABASE],
  });
});

it('removes the ways around a NetworkPolicy', () => {
  const volumes = [
    { name: 'sockets', hostPath: { path: '/run/source' } },
    { name: 'zone', hostPath: { path: '/etc/localtime' } },
  ];
  const volumeMounts = volumes.map(({ name }) => ({ name, readOnly: true }));
  const containers = [
    { ...DATABASE, volumeMounts, lifecycle: { postStart: { httpGet: { host: 'source', port: 80 } } } },
  ];
  const text = JSON.stringify(unshared(workload({ volumes, containers })).set);
  expect([text.includes('source'), text.includes('localtime')]).toEqual([false, true]);
});

it.each([
  ['psql -h 10.1.2.3', 'psql -h unreachable.invalid'],
  ['-h queue.shop db.shop:1 menu.shop', '-h queue.unreachable.invalid db.unreachable.invalid:1 menu.shop'],
  ['redis://192.168.0.7/0', 'redis://unreachable.invalid/0'],
  ['queue.shop.svc.cluster.local:80', 'queue.unreachable.invalid:80'],
  ['db-0.db.test.svc 127.0.0.1 0.0.0.0 kubernetes.default.svc', undefined],
  ['host all all 10.0.0.0/8 md5\nhost all all 10.0.0.10 255.0.0.0 md5', undefined],
])('takes outside addresses, and no others, out of %j', (text, expected) => {
  expect(offline(workload(), [config(text)], profile(), 'shop').changed[0]?.data.text).toBe(expected);
});

it('leaves DNS only to a database that looks up its members', () => {
  const set = workload({ hostAliases: [{ ip: '10.0.0.1', hostnames: ['source'] }] });
  expect(offline(set, [], profile(), 'shop').set.spec.template.spec).toMatchObject({
    dnsPolicy: 'None',
    hostAliases: [{ ip: '127.0.0.1', hostnames: expect.arrayContaining(['db-0.db']) }],
  });
  expect(offline(set, [config('getent hosts db')], profile(), 'shop').keepsDns).toBe(true);
  for (const name of ['etcd', 'mongodb']) expect(offline(set, [], profile(name), 'shop').keepsDns).toBe(true);
});

it.each([
  ['mariadb', '[mysqld]\nevent_scheduler = "ON"', '[mysqld]\nevent_scheduler=OFF'],
  ['mysql', 'mysqld --event-scheduler --port=1', 'mysqld --event-scheduler=OFF --port=1'],
  ['postgresql', '-c cron.launch_active_jobs=$(JOBS)', '-c cron.launch_active_jobs=0'],
  ['redis', 'replicaof old.example 6379', 'replicaof no one'],
])('turns off the background work of %s, in a test only', (name, text, expected) => {
  const restored = (test: boolean) =>
    setApart([config(text)], {
      from: 'a',
      to: 'b',
      profile: profile(name),
      isPrivate: test,
      quiet: test ? QUIET.get(name) : undefined,
    }).objects[0].data.text;
  expect([restored(true), restored(false)]).toEqual([expected, text]);
});

it.each([
  [['old.example', '6379']],
  [['old.example 6379']],
])('turns off --replicaof with the arguments %j', (address) => {
  const containers = [{ name: 'db', args: ['--replicaof', ...address, '--dir', '/data'] }];
  const saved = { kind: 'StatefulSet', metadata: { name: 'db' }, spec: { template: { spec: { containers } } } };
  const [{ spec }] = setApart([saved], {
    from: 'a',
    to: 'b',
    profile: profile('redis'),
    isPrivate: true,
    quiet: QUIET.get('redis'),
  }).objects;
  expect(spec.template.spec.containers[0].args).toEqual(['--replicaof', 'no', 'one', '--dir', '/data']);
});
