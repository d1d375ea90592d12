import { join } from 'node:path';
import { expect } from 'vitest';
import { declaration, OTHER_VERSION, rabbitmqImage, VERSION } from '../rig/databases/rabbitmq.ts';
import { soon } from '../rig/soon.ts';
import { describeTrial } from '../rig/trials/trial.ts';
import type { TrialSet } from '../rig/trials/trial-set.ts';

const declare = (t: TrialSet, pod: string, name: string, type: string, more = '') =>
  t.sh(pod, 'rabbitmqctl eval', declaration(name, type, more));
const remove = (t: TrialSet, name: string) => t.sh('rabbitmq-0', `rabbitmqctl delete_queue ${name}`);
const replicas = async (t: TrialSet) =>
  JSON.parse(await t.sh('rabbitmq-0', 'rabbitmqctl list_queues -q name members --formatter json'));
const LAST = 'rabbit@rabbitmq-3.rabbitmq-nodes.default.svc.cluster.local';
const FIRST = 'rabbit@rabbitmq-0.rabbitmq-nodes.default.svc.cluster.local';

describeTrial({
  profile: 'rabbitmq',
  variant: OTHER_VERSION,
  folder: 'rabbitmq',
  images: [rabbitmqImage(VERSION)],
  version: VERSION,
  // Each query starts an Erlang VM.
  adapt(object) {
    if (object.kind === 'DataPolicy') object.spec.observeSeconds = 5;
    if (object.kind === 'StatefulSet') object.spec.template.spec.containers[0].image = `rabbitmq:${VERSION}`;
  },
  olderImage: 'rabbitmq:3.12.14',
  client: {
    adapter: join(import.meta.dirname, '../rig/writers/clients/rabbitmq.mjs'),
    packages: ['amqplib@0.10.9'],
    env: { PASSWORD: 'change-me' },
  },
  async prepare(t) {
    await declare(t, 'rabbitmq-0', 'numbers', 'quorum');
    await declare(t, 'rabbitmq-0', 'log', 'stream');
  },
  facts: (members) => expect(members).toMatchObject(Array(3).fill({ voters: 3, mayStop: { value: true } })),
  unsafe: {
    code: 'QuorumCritical',
    async make(t) {
      await declare(t, 'rabbitmq-1', 'pair', 'quorum', ', {<<"x-quorum-initial-group-size">>, long, 2}');
      await t.settled();
      return 'rabbitmq-1';
    },
    undo: (t) => remove(t, 'pair'),
  },
  // A fourth node takes over the replicas of the first, so that they must move back before it may leave.
  async beforeScaleDown(t) {
    await t.scale(4);
    await t.settled();
    await t.sh('rabbitmq-0', `rabbitmq-queues add_member numbers ${LAST}`);
    await soon(() => t.sh('rabbitmq-0', `rabbitmq-streams add_replica log ${LAST}`)).toBeDefined();
    await t.settled();
    await t.sh(
      'rabbitmq-0',
      `rabbitmq-queues delete_member numbers ${FIRST} && rabbitmq-streams delete_replica log ${FIRST}`,
    );
  },
  halfway: async (t) => (await t.db.status()).action?.remaining > 0,
  async afterScaleDown(t) {
    for (const { members } of await replicas(t)) expect([members.length, members.includes(LAST)]).toEqual([3, false]);
    expect(await t.sh('rabbitmq-0', 'rabbitmqctl cluster_status')).not.toContain(LAST);
  },
  extra: {
    async 'holds a scale-down below the size of a queue, and one that would lose a classic queue'(t) {
      const blockedBy = (reason: string) =>
        soon(async () => (await t.db.status()).action).toMatchObject({ blocked: true, progress: { reason } });
      await t.scale(2);
      await blockedBy('NoNodeForReplica');
      await declare(t, 'rabbitmq-2', 'single', 'classic');
      await blockedBy('HostsClassicQueue');
      await t.scale(3);
      await t.settled();
      await t.sh('rabbitmq-2', 'rabbitmqctl stop_app');
      await soon(async () => (await t.facts()).members[2].soleCopies).toMatchObject({ value: { count: 1 } });
      await t.sh('rabbitmq-2', 'rabbitmqctl start_app');
      await t.settled();
      await remove(t, 'single');
    },
    async 'takes a forgotten node back on a new volume'(t) {
      await t.kube.ok(['delete', 'pvc', 'data-rabbitmq-3']);
      await t.scale(4);
      await t.settled(300_000);
    },
  },
});
