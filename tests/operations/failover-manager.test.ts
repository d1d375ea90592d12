// A Redis whose Sentinels run in another StatefulSet, on the real control plane with simulated nodes and time.

import { afterEach, beforeEach, expect, it } from 'vitest';
import { explain, recreate } from '../../src/operations/index.ts';
import { END_OF_OUTPUT, memberTransport } from '../../src/operations/members/transport.ts';
import { DatabaseClient } from '../../src/operations/policy/database-client.ts';
import { PolicyReader } from '../../src/operations/policy/reader.ts';
import { whyRestartUnsafe } from '../../src/operations/policy/restart-effects.ts';
import { withAnswers } from '../../src/operations/policy/status.ts';
import { resources, startCluster, type TestCluster } from '../../src/testing/index.ts';
import { intercepted } from '../rig/simulated/interrupt.ts';

const namespace = 'default';
const SETS = { ...resources.STATEFUL_SETS, namespace };
let cluster: TestCluster;
beforeEach(async () => {
  cluster = await startCluster({ nodes: 2 });
});
afterEach(() => cluster.stop());

const setOf = (name, replicas, container, spec = {}) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name },
  spec: {
    serviceName: name,
    replicas,
    selector: { matchLabels: { app: name } },
    ...spec,
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      },
    ],
    template: {
      metadata: { labels: { app: name } },
      spec: {
        containers: [{ name, image: 'redis:7.4', volumeMounts: [{ name: 'data', mountPath: '/data' }], ...container }],
      },
    },
  },
});

const redis = (pod, watchers) => `redis_version:7.4.0\nredis_mode:standalone\nloading:0\npersistent:true
${pod === 'db-0' ? 'role:master' : 'role:slave\nmaster_link_status:up\nslave_read_only:1\nslave_priority:100'}
master_replid:a\nmaster_repl_offset:9\nwatchers:${watchers}\n`;

const sentinel = (pod, running) => {
  const peers = [0, 1, 2].filter((n) => pod !== `watch-${n}`);
  const listed = peers.map((n) => `name\nx\nrunid\nwatch-${n}\nflags\n${n < running ? '' : 's_down,'}sentinel\n`);
  return `redis_mode:sentinel\nmyid:${pod}\n== master\nname\nm\nquorum\n2\n== sentinels\n${listed.join('')}== replicas\n`;
};

it.each([
  [3, 'db-0.db', undefined, undefined],
  [1, 'db-0.db', 'FailoverQuorumLost', /^planned.*there is no quorum/],
  [0, 'db-0.db', 'FailoverManagerDown', /^nothing was changed: no member can take over from db-0/],
  [0, '$MASTER', 'FailoverManagerDown', /^nothing was changed: no member can take over from db-0/],
])('with %i of 3 Sentinels of %s', async (running, master, code, outcome) => {
  const command = ['sh', '-c', `configure ${master}; redis-server /data/conf --sentinel`];
  await cluster.apply([setOf('db', 2, {}), setOf('watch', running, { command })]);
  for (const name of ['db', 'watch'])
    await cluster.waitFor(SETS, name, ({ spec, status }) => (status?.readyReplicas ?? 0) === spec.replicas);
  const servers = intercepted(async (call, verb, [request, streams]) => {
    if (verb !== 'exec') return call();
    const { pod, command: words } = request;
    if (pod.startsWith('watch')) streams.output.write(sentinel(pod, running));
    else if (words.join().includes('NUMSUB')) streams.output.write(redis(pod, running));
    streams.output.write(END_OF_OUTPUT);
  });

  const explained = await cluster.operate((context) => explain({ subject: 'sts/db', namespace }, servers(context)));
  expect(/Failover(Manager|Quorum)\w+/.exec(JSON.stringify(explained))?.[0]).toBe(code);

  const held = await cluster.operate(async (context) => {
    const { client, clock } = servers(context);
    const reader = new PolicyReader({ client, clock, asUser: true });
    const database = new DatabaseClient({ client, clock, transport: memberTransport(client, clock) });
    const policy = { metadata: { namespace, name: 'db' } };
    const target = await reader.at(policy, await reader.sets(policy));
    const snapshot = withAnswers(target.snapshot, await database.query(target), clock.now());
    return whyRestartUnsafe(database, { ...target, snapshot }, 'db-0', false);
  });
  expect(held?.message, 'the last gate of a DataPolicy').toEqual(
    running === 0 ? expect.stringContaining('take over') : undefined,
  );

  const manifest = setOf('db', 2, { env: [{ name: 'EDITION', value: '2' }] }, { podManagementPolicy: 'Parallel' });
  const said = await cluster
    .operate((context) => recreate({ namespace, name: 'db', manifest, dryRun: true }, servers(context)))
    .then(
      ({ risks }) => `planned: ${risks}`,
      ({ message }) => message,
    );
  expect(said).toMatch(outcome ?? /^planned: $/);
});
