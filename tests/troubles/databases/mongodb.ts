import { mongoImage } from '../../rig/databases/mongodb.ts';
import { retry, until } from '../../rig/waiting.ts';
import { adapterOf } from '../../rig/writer.ts';
import type { Stage } from '../stage.ts';
import type { Subject } from '../subject.ts';
import { fullDisk, hangingMember, hasSole, PASSWORD, SOLE, swapVolume, theOneThat } from './common.ts';

const run = (s: Stage, pod: string, command: object, database = 'admin') =>
  s.writer.call('command', `${pod}.mongodb`, database, command);
const hello = (s: Stage, pod: string) => s.writer.call('command', `${pod}.mongodb`, 'admin', { hello: 1 }, false);

/** Only a client on the server's own host may do this before a user exists. */
async function initiate(s: Stage, name: string, pods: readonly string[]) {
  const members = pods.map((pod, _id) => ({ _id, host: `${pod}.mongodb.${s.kube.namespace}.svc.cluster.local:27017` }));
  const script = `rs.initiate(${JSON.stringify({ _id: name, members: members.slice(0, 1) })});
    while (!db.hello().isWritablePrimary) sleep(200);
    db.createUser({ user: 'root', pwd: '${PASSWORD}', roles: ['root'] });
    db.auth('root', '${PASSWORD}');
    for (const member of ${JSON.stringify(members.slice(1))}) rs.add(member);`;
  await retry(`${pods[0]} answers`, () => hello(s, pods[0]));
  await s.exec(pods[0], ['env', 'HOME=/tmp', 'mongosh', '--quiet', 'admin', '--eval', script]);
}

/** Turns one of the server's fail points on, and returns how to turn it off. */
async function failPoint(s: Stage, configureFailPoint: string, ...pods: string[]) {
  const set = (mode: string) => Promise.all(pods.map((pod) => run(s, pod, { configureFailPoint, mode })));
  await set('alwaysOn');
  return () => set('off');
}

const fallsBehind = (s: Stage, leader: string, pod: string, seconds: number) =>
  until(`${pod} is ${seconds} s behind`, async () => {
    await s.writer.call('burst', 1);
    const writtenAt = async (name: string) => Date.parse((await hello(s, name)).lastWrite.lastWriteDate);
    return (await writtenAt(leader)) - (await writtenAt(pod)) > seconds * 1000;
  });

export const mongodb: Subject = {
  name: 'mongodb',
  example: 'mongodb',
  sets: { mongodb: 3 },
  image: 'mongo:8.0.23',
  install: () => [mongoImage('8.0.23')],
  slow: true,
  onePassword: true,
  adapt({ kind, data }) {
    if (kind !== 'ConfigMap') return;
    const parameters = [
      'enableTestCommands=1',
      'shutdownTimeoutMillisForSignaledShutdown=1000',
      'diagnosticDataCollectionEnabled=false',
    ];
    const options = `$(cat /data/db/options 2>/dev/null || echo --replSet rs0) --quiet --oplogSize 50 ${parameters.map((each) => `--setParameter ${each}`).join(' ')}`;
    // The example starts mongosh at every start of a member, which costs more than the server.
    data['start.sh'] = data['start.sh'].replace(/^\(until.*/m, '').replace('--replSet rs0', options);
  },
  client: {
    adapter: adapterOf('mongodb'),
    packages: ['mongodb@6.22.0'],
    env: { URL: `mongodb://root:${PASSWORD}@mongodb-0.mongodb,mongodb-1.mongodb,mongodb-2.mongodb/?replicaSet=rs0` },
  },
  prepare: (s) => initiate(s, 'rs0', s.members),
  leader: theOneThat(async (s, pod) => (await hello(s, pod)).isWritablePrimary),
  read: async (s, pod) => (await run(s, pod, { distinct: 'numbers', key: '_id' }, 'trial')).values,
  inBackup: (n) => Buffer.concat([Buffer.from('\x10_id\0'), Buffer.from(Int32Array.of(n).buffer)]),
  troubles: {
    async 'stopped-link'(s, { leader, replica, last }) {
      await s.faults.partition(replica, [leader, last]);
      await until(`${replica} is unreachable`, async () =>
        (await run(s, leader, { replSetGetStatus: 1 })).members.some(({ health }) => !health),
      );
      return { writes: 'quiet' };
    },
    async 'far-behind'(s, { leader, replica }) {
      const repair = await failPoint(s, 'stopReplProducer', replica);
      await fallsBehind(s, leader, replica, 35);
      return { repair };
    },
    // Users are replicated, so it is the policy that has the wrong one.
    async 'wrong-password'(s) {
      await s.configure({ connection: { passwordVariable: 'POD_NAME' } });
      return { repair: () => s.configure({ connection: { passwordVariable: null } }) };
    },
    async 'read-only'(s, { leader }) {
      await run(s, leader, { fsync: 1, lock: true });
      const repair = async () =>
        (await run(s, leader, { currentOp: 1, op: 'none' })).fsyncLock && run(s, leader, { fsyncUnlock: 1 });
      return { member: leader, writes: 'refused', repair };
    },
    async 'sole-copy'(s, { leader, replica, last }) {
      const resume = await failPoint(s, 'stopReplProducer', replica, last);
      await s.witness.refusesWrites();
      await run(s, leader, { insert: 'numbers', documents: [{ _id: SOLE }], writeConcern: { w: 1, j: true } }, 'trial');
      const repair = () =>
        resume().then(() => run(s, leader, { delete: 'numbers', deletes: [{ q: { _id: SOLE }, limit: 1 }] }, 'trial'));
      return { member: leader, writes: 'refused', keepsSoleCopy: hasSole(s), repair };
    },
    async 'no-leader'(s, { leader, replica, last }) {
      for (const pod of [replica, last]) await run(s, pod, { replSetFreeze: 3600 });
      await run(s, leader, { replSetStepDown: 3600, secondaryCatchUpPeriodSecs: 0, force: true });
      // A member that has become the primary refuses the command.
      return {
        writes: 'refused',
        repair: () => Promise.allSettled(s.members.map((pod) => run(s, pod, { replSetFreeze: 0 }))),
      };
    },
    async 'empty-replica'(s, { leader, replica }) {
      const hang = 'failpoint.initialSyncHangBeforeCopyingDatabases={"mode":"alwaysOn"}';
      const repair = await swapVolume(s, replica, `echo '--replSet rs0 --setParameter ${hang}' > options`);
      await until('the initial sync has begun', async () =>
        (await run(s, leader, { replSetGetStatus: 1 })).members.some(({ stateStr }) => stateStr === 'STARTUP2'),
      );
      return { repair };
    },
    async 'foreign-member'(s, { replica }) {
      const repair = await swapVolume(s, replica, 'echo --replSet other > options');
      await initiate(s, 'other', [replica]);
      return { repair };
    },
    'hanging-member': hangingMember,
    'full-disk': fullDisk,
    'two-leaders': 'a primary without a majority steps down; the primary of another replica set is a foreign member',
    'empty-leader': 'a member cannot be elected before its initial sync has ended',
  },
};
