import { fromConda } from '../../rig/images/releases.ts';
import { imageOf } from '../../rig/trials/trial.ts';
import { until } from '../../rig/waiting.ts';
import { adapterOf } from '../../rig/writer.ts';
import type { Stage } from '../stage.ts';
import type { Cast, Cause, Subject } from '../subject.ts';
import { fullDisk, hangingMember, hasSole, PASSWORD, SOLE, swapVolume, theOneThat } from './common.ts';

/** Runs each command with the server's own client, and fails at the first error. */
export function cli(s: Stage, pod: string, ...commands: string[]) {
  const client = s.subject.image.startsWith('valkey') ? 'valkey-cli' : 'redis-cli';
  return s.exec(pod, ['sh', '-efc', commands.map((command) => `timeout 20 ${client} -e ${command}`).join('\n')]);
}
export const shows = (s: Stage, pod: string, command: string, pattern: RegExp) =>
  until(`${command} on ${pod} shows ${pattern}`, async () => pattern.test(await cli(s, pod, command)));

/** Starts an unrelated master on port 6390 of a pod. */
export async function startOtherMaster(s: Stage, pod: string) {
  await s.exec(pod, [
    'sh',
    '-c',
    `cd /tmp && redis-server --port 6390 --daemonize yes --requirepass ${PASSWORD} --repl-diskless-sync-delay 0`,
  ]);
  await shows(s, pod, '-p 6390 SET other 1', /OK/);
}

const relink = (s: Stage, pod: string) => cli(s, pod, `CONFIG SET masterauth ${PASSWORD}`);
async function unlink(s: Stage, ...pods: string[]) {
  for (const pod of pods) {
    await cli(s, pod, 'CONFIG SET masterauth other', 'CLIENT KILL TYPE master');
    await shows(s, pod, 'INFO replication', /master_link_status:down/);
  }
  return () => Promise.all(pods.map((pod) => relink(s, pod)));
}

/** In a cluster, the tag puts a key into the first shard. */
const [SOLE_KEY, BALLAST] = [`{b}number:${SOLE}`, '{b}ballast'];
const KEEP_NODE_ID = '[ ! -e .old/nodes.conf ] || cp .old/nodes.conf .';
const writeSole = (s: Stage, pod: string) => cli(s, pod, 'CONFIG SET min-replicas-to-write 0', `SET ${SOLE_KEY} 1`);

/** Lets a file on the volume add options to a start script's server. */
export const withOptions = (script: string) => script.replace(/^exec .*/m, '$& $(cat /data/options 2>/dev/null)');
export const redisClient = (env: object) => ({
  adapter: adapterOf('redis'),
  packages: ['ioredis@5.8.2'],
  env: { PASSWORD, ...env },
});
export const REDIS_RELEASE = {
  image: 'redis:7.4.0',
  install: () => [imageOf('redis:7.4.0', fromConda('redis-server=7.4.0', 'redis-server'))],
};
export const REDIS_MEMBERS = {
  leader: theOneThat(async (s: Stage, pod: string) => (await cli(s, pod, 'ROLE')).startsWith('master')),
  read: async (s: Stage, pod: string) => (await cli(s, pod, 'KEYS *number:*')).match(/\d+/g) ?? [],
  inBackup: (n: number) => `${String.fromCharCode(`number:${n}`.length)}number:${n}`,
};

export const REPLICATION_TROUBLES = {
  'stopped-link': async (s, { replica }) => ({ writes: 'quiet', repair: await unlink(s, replica) }),
  async 'far-behind'(s, { leader, replica }) {
    await cli(s, replica, 'CLIENT PAUSE 3600000 WRITE');
    await cli(
      s,
      leader,
      `EVAL "for i = 1, 8 do redis.call('SET', KEYS[1], string.rep('x', 1e6)) end" 1 ${BALLAST}`,
      `DEL ${BALLAST}`,
    );
    return { repair: () => cli(s, replica, 'CLIENT UNPAUSE') };
  },
  async 'wrong-password'(s, { replica }) {
    await cli(s, replica, 'CONFIG SET requirepass other');
    return {
      repair: () => cli(s, replica, `-a other CONFIG SET requirepass ${PASSWORD}`).catch(() => cli(s, replica, 'PING')),
    };
  },
  async 'read-only'(s, { leader }) {
    await cli(s, leader, 'CONFIG SET maxmemory 1');
    return { member: leader, writes: 'refused', repair: () => cli(s, leader, 'CONFIG SET maxmemory 0') };
  },
  async 'sole-copy'(s, { leader, replica, last }) {
    const link = await unlink(s, replica, last);
    const setting = (await cli(s, leader, 'CONFIG GET min-replicas-to-write')).replace('\n', ' ');
    await writeSole(s, leader);
    return {
      member: leader,
      keepsSoleCopy: hasSole(s),
      repair: () => cli(s, leader, `-c DEL ${SOLE_KEY}`, `CONFIG SET ${setting}`).then(link),
    };
  },
  async 'empty-replica'(s, { replica }) {
    const repair = await swapVolume(s, replica, `${KEEP_NODE_ID}; echo --masterauth other > options`);
    await shows(s, replica, 'DBSIZE', /^0$/);
    return { writes: 'quiet', repair };
  },
  // Connected replicas would copy the empty data set at once, and leave nothing to protect.
  async 'empty-leader'(s, { leader, replica, last }) {
    const link = await unlink(s, replica, last);
    const putBack = await swapVolume(s, leader, KEEP_NODE_ID);
    await shows(s, leader, 'DBSIZE', /^0$/);
    return { member: leader, writes: 'unreliable', repair: () => putBack().then(link) };
  },
  'hanging-member': hangingMember,
  'full-disk': fullDisk,
} satisfies Record<string, Cause>;

const follow = (s: Stage, pod: string, { leader }: Cast) =>
  cli(s, pod, `REPLICAOF ${leader}.redis 6379`, 'CONFIG SET min-replicas-to-write 1');

/** The example without its Sentinels, which would repair several of the troubles. */
export const redis: Subject = {
  ...REDIS_RELEASE,
  ...REDIS_MEMBERS,
  name: 'redis',
  example: 'redis',
  sets: { redis: 3 },
  fixedLeader: true,
  adapt({ kind, data, spec }) {
    if (kind === 'ConfigMap') data['redis.sh'] = withOptions(data['redis.sh']);
    if (kind === 'StatefulSet') spec.template.spec.containers.pop();
    if (kind === 'Service') spec.ports.pop();
  },
  client: redisClient({ HOST: 'redis-0.redis' }),
  troubles: {
    ...REPLICATION_TROUBLES,
    async 'no-leader'(s, { leader }) {
      await cli(s, leader, 'REPLICAOF 127.0.0.1 1');
      return { member: leader, writes: 'refused', repair: () => cli(s, leader, 'REPLICAOF NO ONE') };
    },
    async 'two-leaders'(s, cast) {
      await cli(s, cast.last, 'REPLICAOF NO ONE');
      await writeSole(s, cast.last);
      return { member: cast.last, keepsSoleCopy: hasSole(s), repair: () => follow(s, cast.last, cast) };
    },
    async 'foreign-member'(s, cast) {
      await startOtherMaster(s, cast.replica);
      await cli(s, cast.replica, 'REPLICAOF 127.0.0.1 6390');
      await shows(s, cast.replica, 'GET other', /^1$/);
      return { repair: () => follow(s, cast.replica, cast) };
    },
  },
};
