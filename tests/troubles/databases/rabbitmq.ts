import { declaration, rabbitmqImage } from '../../rig/databases/rabbitmq.ts';
import { until } from '../../rig/waiting.ts';
import { adapterOf } from '../../rig/writer.ts';
import type { Stage } from '../stage.ts';
import type { Subject } from '../subject.ts';
import { fullDisk, hangingMember, PASSWORD, swapVolume } from './common.ts';

const evaluate = (s: Stage, pod: string, expression: string) => s.exec(pod, ['rabbitmqctl', 'eval', expression]);
const nodeOf = (s: Stage, pod: string) => `rabbit@${pod}.rabbitmq-nodes.${s.kube.namespace}.svc.cluster.local`;
/** The Raft server of the writer's queue on the local node. */
const SERVER = "{'%2F_numbers', node()}";

async function stopReplicas(s: Stage, ...pods: string[]) {
  for (const pod of pods) await evaluate(s, pod, `ok = ra:stop_server(quorum_queues, ${SERVER}).`);
  return () => Promise.all(pods.map((pod) => evaluate(s, pod, `ra:restart_server(quorum_queues, ${SERVER}).`)));
}

/** The leader is that of the writer's quorum queue. */
export const rabbitmq: Subject = {
  name: 'rabbitmq',
  example: 'rabbitmq',
  sets: { rabbitmq: 3 },
  image: 'rabbitmq:4.2.5',
  install: () => [rabbitmqImage('4.2.5', { RABBITMQ_CTL_ERL_ARGS: '+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none' })],
  fewest: 2,
  slow: true,
  adapt({ kind, spec }) {
    if (kind !== 'StatefulSet') return;
    const [{ args }] = spec.template.spec.containers;
    args[2] = `[ ! -e ~/options ] || . ~/options\n${args[2]}`;
  },
  client: { adapter: adapterOf('rabbitmq'), packages: ['amqplib@0.10.9'], env: { PASSWORD, NO_STREAM: 'true' } },
  // A queue keeps the size that it was declared with, and a healthy cluster must be able to lose a node.
  async prepare(s) {
    // Each read returns the messages to the queue. RabbitMQ 3 would take -1, which means no limit in 4, literally.
    const settings = ', {<<"x-quorum-initial-group-size">>, long, 2}, {<<"x-delivery-limit">>, long, 1000000}';
    await evaluate(s, 'rabbitmq-0', declaration('numbers', 'quorum', settings));
    await evaluate(
      s,
      'rabbitmq-0',
      '[rabbit_quorum_queue:grow(N, <<".*">>, <<".*">>, all, voter) || N <- rabbit_nodes:list_members()].',
    );
  },
  leader: async (s) =>
    /@(rabbitmq-\d)/.exec(await evaluate(s, 'rabbitmq-0', `{ok, _, Leader} = ra:members(${SERVER}), Leader.`))[1],
  readAll: (s) => s.writer.call('peek', 'numbers'),
  async replicates(s) {
    const states = await evaluate(
      s,
      'rabbitmq-0',
      `{ok, All, _} = ra:members(${SERVER}), [maps:get(state, ra:key_metrics(M)) || M <- All].`,
    );
    return states.match(/leader|follower/g).length === 3;
  },
  // The backup has the definition of the writer's queue, and no messages.
  inBackup: () => 'x-quorum-initial-group-size',
  troubles: {
    'stopped-link': async (s, { replica }) => ({ writes: 'quiet', repair: await stopReplicas(s, replica) }),
    // A replica acknowledges nothing while its write-ahead log is suspended.
    async 'far-behind'(s, { replica }) {
      await evaluate(s, replica, 'ok = sys:suspend(ra_log_wal).');
      await s.writer.call('send', 'numbers', '0', 200);
      return { repair: () => evaluate(s, replica, 'sys:resume(ra_log_wal).') };
    },
    // The tools log in with the cookie file. The running nodes keep the old cookie.
    async 'wrong-password'(s) {
      const setCookie = (value: string) =>
        Promise.all(s.members.map((pod) => s.exec(pod, ['sh', '-c', `printf %s "${value}" > ~/.erlang.cookie`])));
      await setCookie('other');
      return { backupRefusal: /cookie/, repair: () => setCookie('$COOKIE') };
    },
    async 'read-only'(s, { replica }) {
      const limit = (size: string) => s.exec(replica, ['rabbitmqctl', 'set_disk_free_limit', size]);
      await limit('1000GB');
      return { writes: 'refused', repair: () => limit('50MB') };
    },
    async 'sole-copy'(s) {
      const member = s.members.at(-1);
      await evaluate(s, member, declaration('single', 'classic'));
      await s.writer.call('send', 'single', 'sole');
      const keepsSoleCopy = async () => (await s.writer.call('peek', 'single')).includes('sole');
      return {
        member,
        isConfigured: true,
        keepsSoleCopy,
        repair: () => s.exec(member, ['rabbitmqctl', 'delete_queue', 'single']),
      };
    },
    'no-leader': async (s, { leader, replica }) => ({
      writes: 'refused',
      unreadable: true,
      repair: await stopReplicas(s, replica, leader),
    }),
    async 'empty-replica'(s, { leader, replica }) {
      await evaluate(s, replica, `ok = ra:force_delete_server(quorum_queues, ${SERVER}).`);
      const change = (verb: string) => s.exec(leader, ['rabbitmq-queues', verb, 'numbers', nodeOf(s, replica)]);
      return { writes: 'quiet', repair: () => change('delete_member').then(() => change('add_member')) };
    },
    async 'foreign-member'(s, { replica }) {
      const repair = await swapVolume(
        s,
        replica,
        "echo 'COOKIE=other RABBITMQ_DEFAULT_USER=other; unset RABBITMQ_CONFIG_FILE' > options",
      );
      await until(`${replica} is Ready`, () => s.isReady(replica));
      return { repair };
    },
    'hanging-member': hangingMember,
    'full-disk': async (s, cast) => ({ ...(await fullDisk(s, cast)), unreadable: true }),
    'two-leaders': 'a quorum queue has one leader in a term, and a leader without a majority confirms nothing',
    'empty-leader': 'Raft does not elect a replica that lacks committed entries',
  },
};
