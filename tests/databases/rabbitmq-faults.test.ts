import { expect } from 'vitest';
import { declaration, rabbitmqImage, VERSION } from '../rig/databases/rabbitmq.ts';
import { describeFaults } from '../rig/trials/fault-trial.ts';
import type { TrialSet } from '../rig/trials/trial-set.ts';
import { retry } from '../rig/waiting.ts';
import { adapterOf } from '../rig/writer.ts';

const LAST = 'rabbitmq-3';
const MESSAGES = 200;
/** Of each type, before each scale-down. Perdure changes 20 replicas in a step, so the move takes several. */
const QUEUES = 20;
const SIZE_ARGUMENTS = { quorum: 'x-quorum-initial-group-size', stream: 'x-initial-cluster-size' };
const REPLICA_NODES =
  'lists:usort(lists:append([maps:get(nodes, amqqueue:get_type_state(Q)) || Q <- rabbit_amqqueue:list()])).';
const declared: string[] = [];

const podOf = (node: string): string => /@([^.]+)/.exec(node)[1];
const queues = async (t: TrialSet) =>
  JSON.parse(await t.sh('rabbitmq-0', 'rabbitmqctl list_queues -q -t 20 name members messages --formatter json'));

/** Gives the last node queues and streams of which it has the only replica. */
async function fillLastNode(t: TrialSet) {
  const added = Object.entries(SIZE_ARGUMENTS).flatMap(([type, size]) =>
    Array.from({ length: QUEUES }, (_, index) => {
      const name = `${declared.length + index}-${type}`;
      return { name, erlang: declaration(name, type, `, {<<"${size}">>, long, 1}`).slice(0, -1) };
    }),
  );
  await t.sh(LAST, 'rabbitmqctl eval', `${added.map(({ erlang }) => erlang).join(', ')}.`);
  for (const { name } of added) await t.writer.call('send', name, name, MESSAGES);
  declared.push(...added.map(({ name }) => name));
  await t.exec(LAST, ['sync']);
}

describeFaults({
  profile: 'rabbitmq',
  images: [rabbitmqImage(VERSION)],
  adapt({ kind, data, spec }) {
    if (kind === 'DataPolicy') spec.observeSeconds = 8;
    if (kind === 'ConfigMap') data['rabbitmq.conf'] += 'net_ticktime = 12\n';
    if (kind === 'StatefulSet') spec.template.spec.containers[0].image = `rabbitmq:${VERSION}`;
  },
  sizes: [3, 4],
  members: 4,
  directions: ['down'],
  prepare: (t) =>
    t.writer.startIdle({
      adapter: adapterOf('rabbitmq'),
      packages: ['amqplib@0.10.9'],
      env: { PASSWORD: 'change-me' },
    }),
  async before(t, direction) {
    if (direction === 'down') await fillLastNode(t);
    else await t.kube.ok(['delete', 'pvc', `data-${LAST}`, '--ignore-not-found']);
  },
  async moving(t) {
    if ((await t.status()).action?.name !== 'drain') return undefined;
    await t.sh('rabbitmq-0', 'rabbitmqctl await_online_nodes 4 -t 5');
    const doubled = (await queues(t)).find(({ members }) => members.length > 1);
    return doubled && { from: LAST, to: doubled.members.map(podOf).find((pod) => pod !== LAST), what: doubled.name };
  },
  isUnfinished: async (t, _, survivor) =>
    (await t.sh(survivor, 'rabbitmqctl eval', REPLICA_NODES)).includes(`@${LAST}.`),
  async hasNoticed(t, victim, witness) {
    const connected = await t.sh(witness, "rabbitmqctl eval 'nodes().'");
    return !connected.includes(`rabbit@${victim}.`);
  },
  async expectData(t) {
    const counts = new Map((await retry('the queues are listed', () => queues(t))).map((each) => [each.name, each]));
    for (const name of declared) expect(counts.get(name)).toMatchObject({ messages: MESSAGES });
  },
});
