import { srvr, ZOOKEEPER_CLIENT, zookeeperImage } from '../../rig/databases/zookeeper.ts';
import { until } from '../../rig/waiting.ts';
import type { Stage } from '../stage.ts';
import type { Subject } from '../subject.ts';
import { fullDiskMendedBy, hangingMember, swapVolume, theOneThat } from './common.ts';

async function isolate(s: Stage, pod: string) {
  await s.faults.partition(
    pod,
    s.members.filter((name) => name !== pod),
  );
  await until(`${pod} has left the quorum`, async () => (await srvr(s, pod)).includes('not currently serving'));
}

export const zookeeper: Subject = {
  name: 'zookeeper',
  example: 'zookeeper',
  sets: { zookeeper: 3 },
  image: 'zookeeper:3.8.4',
  install: () => [zookeeperImage('3.8.4')],
  // A configuration on the volume takes precedence.
  adapt({ kind, spec }) {
    if (kind !== 'StatefulSet') return;
    const [{ command }] = spec.template.spec.containers;
    command[2] = command[2].replace('/conf/zoo.cfg', '`ls /data/zoo.cfg 2>/dev/null || echo $&`');
  },
  client: ZOOKEEPER_CLIENT,
  leader: theOneThat(async (s, pod) => (await srvr(s, pod)).includes('Mode: leader')),
  read: (s, pod) => s.writer.call('readAll', `${pod}.zookeeper`),
  inBackup: (n) => `${String.fromCharCode(`/number-${n}`.length)}/number-${n}`,
  troubles: {
    'stopped-link': (s, { replica }) => isolate(s, replica).then(() => ({ writes: 'quiet' })),
    async 'no-leader'(s, { leader, replica }) {
      for (const pod of [replica, leader]) await isolate(s, pod);
      return { writes: 'refused', unreadable: true };
    },
    async 'foreign-member'(s, { replica }) {
      const repair = await swapVolume(s, replica, 'grep -v ^server /conf/zoo.cfg > zoo.cfg');
      await until(`${replica} runs alone`, async () => (await srvr(s, replica)).includes('Mode: standalone'));
      // The foreign member would acknowledge writes too.
      await s.faults.partition('writer', [replica]);
      return { looksLike: 'two-leaders', repair };
    },
    'hanging-member': hangingMember,
    // The server does not start with a transaction log whose 16-byte header is incomplete.
    'full-disk': fullDiskMendedBy("find . -path '*/version-2/log.*' -size -16c -print -delete"),
    'far-behind': 'the leader drops a follower after syncLimit, which is a stopped link',
    'wrong-password': 'the queries need no login',
    'read-only': 'only a server without a quorum is read-only, which is a stopped link',
    'empty-replica': 'a follower serves only once it has copied the leader; until then it has a stopped link',
    'sole-copy': 'a write is acknowledged only once a majority has it',
    'two-leaders': 'a leader without a majority steps down; the leader of another ensemble is a foreign member',
    'empty-leader': 'the server with the highest zxid is elected',
  },
};
