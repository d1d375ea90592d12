import type { Stage } from '../stage.ts';
import type { Subject } from '../subject.ts';
import { fullDisk, hangingMember, PASSWORD } from './common.ts';
import { cli, REDIS_MEMBERS, REDIS_RELEASE, redisClient, shows, startOtherMaster } from './redis.ts';

const SENTINEL = '-p 26379 SENTINEL';
const MASTER = 'redis-data-0.redis-data 6379';
const sentinel = (s: Stage, pod: string, ...commands: string[]) =>
  cli(s, pod, ...commands.map((each) => `${SENTINEL} ${each}`));
const monitor = (s: Stage, pod: string, name: string, address: string) =>
  sentinel(s, pod, `MONITOR ${name} ${address} 2`, `SET ${name} auth-pass ${PASSWORD} down-after-milliseconds 10000`);
const askWithEitherPassword = (s: Stage, pod: string, command: string) =>
  sentinel(s, pod, command).catch(() => cli(s, pod, `-a other ${SENTINEL} ${command}`));
const askAll = (s: Stage, command: string) =>
  Promise.all(
    s.members.map((pod) => (s.faults.paused.has(pod) ? '' : askWithEitherPassword(s, pod, command).catch(() => ''))),
  );
const watching = async (s: Stage) =>
  (await askAll(s, 'MASTER main')).filter((text) => /^port\n6379$/m.test(text) && /^flags\nmaster$/m.test(text));

/** Three Sentinels in their own StatefulSet. They serve as long as a quorum of them watches the master. */
export const sentinels: Subject = {
  ...REDIS_RELEASE,
  name: 'sentinel',
  example: 'redis-sentinel',
  sets: { 'redis-sentinel': 3 },
  client: redisClient({ SENTINELS: [0, 2].map((ordinal) => `redis-sentinel-${ordinal}.redis-sentinel`).join() }),
  // Sentinels are equals.
  leader: async () => 'redis-sentinel-0',
  serves: async (s) => (await watching(s)).length >= 2,
  replicates: async (s) =>
    (await watching(s)).filter((text) => /num-slaves\n[1-9]\nnum-other-sentinels\n2/.test(text)).length === 3,
  backedUp: 'redis-data',
  inBackup: REDIS_MEMBERS.inBackup,
  troubles: {
    async 'stopped-link'(s, { replica }) {
      await sentinel(s, replica, 'SET main auth-pass other');
      await shows(s, replica, `${SENTINEL} MASTER main`, /s_down/);
      return { repair: () => sentinel(s, replica, `SET main auth-pass ${PASSWORD}`) };
    },
    async 'wrong-password'(s, { replica }) {
      const change = (from: string, to: string) =>
        cli(s, replica, `-p 26379 -a ${from} ACL SETUSER default resetpass '>${to}'`);
      await change(PASSWORD, 'other');
      return { repair: () => change('other', PASSWORD).catch(() => sentinel(s, replica, 'MYID')) };
    },
    async 'no-leader'(s) {
      await cli(s, 'redis-data-1', 'CONFIG SET replica-priority 0');
      for (const pod of s.members) await shows(s, pod, `${SENTINEL} REPLICAS main`, /slave-priority\n0/);
      await s.faults.pause('redis-data-0');
      for (const pod of s.members) await shows(s, pod, `${SENTINEL} MASTER main`, /s_down/);
      async function repair() {
        await s.healthy();
        await cli(s, 'redis-data-1', 'CONFIG SET replica-priority 100');
      }
      return { writes: 'refused', unreadable: true, repair };
    },
    async 'empty-replica'(s, { replica }) {
      await sentinel(s, replica, 'REMOVE main');
      return { repair: () => monitor(s, replica, 'main', MASTER) };
    },
    async 'foreign-member'(s, { replica }) {
      await startOtherMaster(s, 'redis-data-1');
      await sentinel(s, replica, 'REMOVE main');
      await monitor(s, replica, 'main', 'redis-data-1.redis-data 6390');
      return { repair: () => sentinel(s, replica, 'REMOVE main').then(() => monitor(s, replica, 'main', MASTER)) };
    },
    async 'sole-copy'(s, { last }) {
      await startOtherMaster(s, 'redis-data-1');
      await monitor(s, last, 'other', 'redis-data-1.redis-data 6390');
      return {
        member: last,
        isConfigured: true,
        keepsSoleCopy: async () => (await askAll(s, 'MASTER other')).some(Boolean),
        repair: () => sentinel(s, last, 'REMOVE other'),
      };
    },
    'hanging-member': hangingMember,
    'full-disk': fullDisk,
    'far-behind': 'Sentinels have no log to fall behind in',
    'read-only': 'Sentinels take no writes',
    'two-leaders': 'Sentinels have no lasting leader; one that names another master is a foreign member',
    'empty-leader': 'Sentinels have no lasting leader',
  },
};
