// Every way to stop a member makes the same checks and keeps the same copy. The control plane and the guard are real, and
// Redis is a script's answers.

import { afterEach, beforeEach, expect, it } from 'vitest';
import { DATA_POLICIES } from '../../src/operations/base/data-policy.ts';
import { recreate } from '../../src/operations/index.ts';
import { END_OF_OUTPUT, memberTransport } from '../../src/operations/members/transport.ts';
import { DatabaseClient } from '../../src/operations/policy/database-client.ts';
import { Guard } from '../../src/operations/policy/guard.ts';
import { PolicyReader } from '../../src/operations/policy/reader.ts';
import { refusalReason } from '../../src/operations/policy/refusal.ts';
import { whyRestartUnsafe } from '../../src/operations/policy/restart-effects.ts';
import { withAnswers } from '../../src/operations/policy/status.ts';
import { resources, startCluster, type TestCluster } from '../../src/testing/index.ts';
import { intercepted } from '../rig/simulated/interrupt.ts';

const namespace = 'default';
let cluster: TestCluster;
beforeEach(async () => {
  cluster = await startCluster({ nodes: 1 });
});
afterEach(() => cluster.stop());

const configMap = (text: string) => ({
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: { name: 'conf' },
  data: { 'redis.conf': text },
});
const setWith = (env = []) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db' },
  spec: {
    serviceName: 'db',
    selector: { matchLabels: { app: 'db' } },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      },
    ],
    template: {
      metadata: { labels: { app: 'db' } },
      spec: {
        volumes: [{ name: 'conf', configMap: { name: 'conf' } }],
        containers: [
          {
            name: 'db',
            image: 'redis:7.4',
            env,
            volumeMounts: [
              { name: 'data', mountPath: '/data' },
              { name: 'conf', mountPath: '/conf/redis.conf', subPath: 'redis.conf' },
            ],
          },
        ],
      },
    },
  },
});

const INFO = `redis_version:7.4.0\nredis_mode:standalone\nloading:0\npersistent:true\nrole:master
master_replid:a\nmaster_repl_offset:9\ndb0:keys=1000,expires=0\n`;

/** `checks` is what the checks of the next start print. */
async function database({ checks = '', rollout = {}, info = INFO } = {}) {
  await cluster.apply([configMap('save 5 1'), setWith()]);
  await cluster.waitFor({ ...resources.STATEFUL_SETS, namespace }, 'db', ({ status }) => status?.readyReplicas === 1);
  let policy = { metadata: { namespace, name: 'db', uid: 'p' }, spec: { rollout } };
  const done: string[] = [];
  const answerTo = (words: readonly string[]): string => {
    const text = words.join();
    if (text.includes('NUMSUB')) return info;
    if (words.includes('/conf/redis.conf')) return 'save 5 1\x1e';
    if (text.includes('BGSAVE failed')) done.push(`save ${words.at(-1)}`);
    if (words.includes('keep-copy')) return `/data/${words.at(-1)}\n/data/dump.rdb\n`;
    return text.includes('running-%s') ? checks : '';
  };
  const servers = intercepted(async (call, verb, [request, second]) => {
    if (request?.resource === DATA_POLICIES.resource && verb === 'get') return policy;
    if (request?.resource === DATA_POLICIES.resource && verb === 'update') policy = second;
    if (request?.resource === DATA_POLICIES.resource && verb === 'update') return policy;
    return verb === 'exec' ? void second.output.write(answerTo(request.command) + END_OF_OUTPUT) : call();
  });
  const withAccess = (work) =>
    cluster.operate((context) => {
      const { client, clock } = servers(context);
      return work({ client, clock, transport: memberTransport(client, clock) });
    });
  const stop = (kind: 'evict' | 'delete', dryRun = false) =>
    withAccess(async (access) => {
      const object = await access.client.get({ ...resources.PODS, namespace }, 'db-0');
      return new Guard(access).judge({ kind, object, user: 'admin', dryRun, force: false }).then(
        () => 'allowed',
        (error) => refusalReason(error)?.reason ?? Promise.reject(error),
      );
    });
  const scaleToZero = () =>
    withAccess(async (access) => {
      const object = await access.client.get({ ...resources.STATEFUL_SETS, namespace }, 'db');
      const next = { ...object, spec: { ...object.spec, replicas: 0 } };
      return new Guard(access).judge({ kind: 'update', object, next, user: 'admin', dryRun: true, force: false }).then(
        () => 'allowed',
        (error) => refusalReason(error)?.reason ?? Promise.reject(error),
      );
    });
  const rollOut = () =>
    withAccess(async (access) => {
      const members = new DatabaseClient(access);
      const target = await new PolicyReader(access).find(namespace, 'db');
      const snapshot = withAnswers(target.snapshot, await members.query(target), access.clock.now());
      return (await whyRestartUnsafe(members, { ...target, snapshot }, 'db-0', true))?.reason ?? 'allowed';
    });
  const manifest = setWith([{ name: 'EDITION', value: '2' }]);
  manifest.spec.podManagementPolicy = 'Parallel';
  const change = () =>
    cluster
      .operate((context) => recreate({ namespace, name: 'db', manifest, dryRun: true }, servers(context)))
      .then(
        () => 'allowed',
        (error) => (error.message.includes('--accept side-effects') ? 'refused' : Promise.reject(error)),
      );
  const verdicts = async () => [await stop('evict', true), await stop('delete', true), await rollOut(), await change()];
  return { stop, scaleToZero, verdicts, done, status: () => policy.status };
}

it('allows every kind of stop of a healthy member, and a dry run touches nothing', async () => {
  const { verdicts, done } = await database();
  expect(await verdicts()).toEqual(['allowed', 'allowed', 'allowed', 'allowed']);
  expect(done).toEqual([]);
});

it('lets only a rollout apply an edited ConfigMap', async () => {
  const { verdicts } = await database();
  await cluster.advance(5000);
  await cluster.apply([configMap('appendonly yes')]);
  expect(await verdicts()).toEqual(['SettingsUntried', 'SettingsUntried', 'allowed', 'refused']);
});

it('holds every kind of stop if the new pod could not start', async () => {
  const { verdicts } = await database();
  await cluster.operate(({ client }) => client.delete({ ...resources.CONFIG_MAPS, namespace }, 'conf'));
  expect(await verdicts()).toEqual(['NextStartDiffers', 'NextStartDiffers', 'NextStartDiffers', 'refused']);
});

it.each([
  [
    'unknown files the CONFIG command is renamed',
    {},
    ['RestartUnchecked', 'RestartUnchecked', 'RestartUnchecked', 'refused'],
  ],
  ['unknown files the CONFIG command is renamed', { allowUnchecked: true }, Array(4).fill('allowed')],
  ['too-large', {}, Array(4).fill('allowed')],
])('judges every kind of stop alike after "%s", with %j', async (line, rollout, expected) => {
  const { verdicts } = await database({ checks: `${line}\n`, rollout });
  expect(await verdicts()).toEqual(expected);
});

it.each(['evict', 'delete'] as const)('saves a leader and keeps its copy before a client may %s it', async (kind) => {
  const { stop, done, status } = await database();
  expect(await stop(kind)).toBe('allowed');
  expect(status().restart).toMatchObject({ member: 'db-0', phase: 'Kept', items: 1000 });
  // The pod is still there, so something else has refused the request. Retries must not keep its writes paused.
  await stop(kind);
  expect(done).toEqual(['save 45', 'save 0']);
});

it('does not pause a leader for an eviction that its budget refuses', async () => {
  const { stop, done } = await database();
  const spec = { minAvailable: 1, selector: { matchLabels: { app: 'db' } } };
  await cluster.apply([{ apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', metadata: { name: 'db' }, spec }]);
  expect([await stop('evict'), done]).toEqual(['BudgetExhausted', []]);
});

it.each([
  [true, {}, 'allowed'],
  [false, {}, 'ScaleToZeroLosesData'],
  [false, { allowDataLoss: true }, 'allowed'],
])('judges scaling to 0 with persistence %s and %j', async (persistent, rollout, expected) => {
  const { scaleToZero } = await database({
    rollout,
    info: INFO.replace('persistent:true', `persistent:${persistent}`),
  });
  expect(await scaleToZero()).toBe(expected);
});
