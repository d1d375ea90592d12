// Each state that a failure can leave a move of slots in, on real servers. redis-cluster-faults.test.ts meets most by chance.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { survey } from '../../src/operations/databases/redis/cluster/client.ts';
import { slotOf } from '../../src/operations/databases/redis/cluster/markers.ts';
import { keepKeys, nextToSettle } from '../../src/operations/databases/redis/cluster/moving-keys.ts';
import { redisCluster } from '../../src/operations/databases/redis/cluster/profile.ts';
import { LooseRedisCluster } from '../rig/databases/loose-redis-cluster.ts';
import { fromConda } from '../rig/images/releases.ts';
import { until } from '../rig/waiting.ts';

const SOURCE = 0;
const TARGET = 2;
const REPLICA = 3;
const BATCH = Array.from({ length: 12 }, (_, slot) => slot);
const NAMES = Array.from({ length: 80_000 }, (_, n) => `key${n}`).filter((name) => slotOf(name) < BATCH.length);
const keyIn = (slot: number): string => NAMES.find((name) => slotOf(name) === slot);

describe.for([
  ['redis-server=7.2.8', 'redis-server'],
  ['valkey-server=9.1.0', 'valkey-server'],
])('a move of slots on %s', ([release, name]) => {
  const program = fromConda(release, name);
  let cluster: LooseRedisCluster;
  const inCopy = (file = ''): string => join(cluster.directory(SOURCE), 'perdure-moving-keys', file);
  const nodes = async () => (await survey(cluster.session)).nodes;
  const isServed = async () => (await nodes()).every(({ stateOk }) => stateOk);

  async function move(slots: number) {
    const [from, to] = await Promise.all([SOURCE, TARGET].map((member) => cluster.cli(member, 'CLUSTER MYID')));
    await cluster.manage('reshard', '--cluster-from', from, '--cluster-to', to, '--cluster-slots', `${slots}`);
  }

  async function restart(member: number, meanwhile = () => {}) {
    await cluster.kill(member);
    meanwhile();
    await cluster.start(member);
  }

  /** Runs Perdure's steps until the copy is gone, or it holds. Returns their reasons. */
  async function heal(): Promise<string[]> {
    const reasons: string[] = [];
    await until('the batch is settled', async () => {
      const { blocked, why } = await redisCluster.scaleUp.rebalance(cluster.session, { newMembers: [] });
      reasons.push(why?.reason);
      return blocked || !existsSync(inCopy());
    });
    return reasons;
  }

  async function expectAllBut(...deleted: readonly string[]) {
    await until('all slots are served', isServed);
    const answers = (await cluster.cli(1, NAMES.map((each) => `EXISTS ${each}`).join('\n'))).split('\n');
    expect(NAMES.filter((_, index) => answers[index] !== '1').toSorted()).toEqual(deleted.toSorted());
    const masters = (await nodes()).filter(({ masterId }) => masterId === null);
    expect(masters.reduce((sum, { keys }) => sum + keys, 0)).toBe(NAMES.length - deleted.length);
  }

  /** The target restarts with only the first half of the batch. */
  async function loseSecondHalf() {
    await move(6);
    await cluster.cli(TARGET, 'SAVE');
    await move(6);
    await restart(TARGET);
    await until('all slots are served', isServed);
  }

  beforeEach(async ({ skip }) => {
    if (program === null) skip();
    cluster = new LooseRedisCluster(program);
    await cluster.create();
    await until('all slots are served', isServed);
    await cluster.cli(SOURCE, `${NAMES.map((each) => `SET ${each} value`).join('\n')}\nSAVE`);
    const all = await nodes();
    await keepKeys(cluster.session, all[SOURCE], all[TARGET], BATCH);
  });
  afterEach(() => cluster?.remove());

  it('puts back what a restart has lost', async () => {
    await loseSecondHalf();
    await heal();
    await expectAllBut();
  });

  it('revives no key that was deleted in a slot that arrived whole', async () => {
    await cluster.cli(SOURCE, `DEL ${keyIn(1)}`);
    await move(12);
    await cluster.cli(TARGET, `DEL ${keyIn(2)}\nSAVE`);
    await restart(TARGET);
    await heal();
    await expectAllBut(keyIn(1), keyIn(2));
  });

  it('holds if a lost slot may have had a deleted key, and then puts back only the doubtful slots', async () => {
    await cluster.cli(SOURCE, `DEL ${keyIn(1)}`);
    await loseSecondHalf();
    expect((await heal()).at(-1)).toBe('MovedKeysInDoubt');
    writeFileSync(inCopy('put-back'), '');
    expect(await heal()).toContain('PuttingKeysBack');
    await expectAllBut(keyIn(1));
  });

  it('revives no deleted key that the source has loaded again', async () => {
    await cluster.cli(SOURCE, 'SAVE');
    await move(12);
    await cluster.cli(TARGET, `DEL ${keyIn(3)}`);
    await restart(SOURCE);
    await heal();
    await expectAllBut(keyIn(3));
  });

  it('holds if a slot has lost its keys with its marker, and puts them back on request', async () => {
    await move(12);
    const lost = await cluster.cli(TARGET, 'CLUSTER GETKEYSINSLOT 4 100');
    await cluster.cli(TARGET, `DEL ${lost.replaceAll('\n', '\nDEL ')}`);
    expect((await heal()).at(-1)).toBe('MovedKeysMissing');
    writeFileSync(inCopy('put-back'), '');
    await heal();
    await expectAllBut();
  });

  it('gives the target the slots that it has forgotten', async () => {
    const file = join(cluster.directory(TARGET), 'nodes.conf');
    await move(12);
    await restart(TARGET, () => writeFileSync(file, readFileSync(file, 'utf8').replace(' 0-11 ', ' 0-9 ')));
    expect(nextToSettle(await nodes())).toMatchObject({ repair: { state: 'forgotten', slots: [10, 11] } });
    await heal();
    await expectAllBut();
  });

  it('reunites a shard whose replica has taken over without the newest slots', async () => {
    await move(10);
    await until('the replica knows the slots', async () =>
      (await cluster.cli(REPLICA, 'CLUSTER NODES')).includes(' 0-9 '),
    );
    await cluster.cli(REPLICA, 'SAVE');
    await cluster.kill(REPLICA);
    await move(2);
    await cluster.cli(TARGET, 'SAVE');
    await cluster.kill(TARGET);
    // The others would tell the replica, and its new epoch must be higher than theirs.
    const file = join(cluster.directory(REPLICA), 'nodes.conf');
    writeFileSync(file, readFileSync(file, 'utf8').replace(/currentEpoch \d+/, 'currentEpoch 100'));
    for (const member of [0, 1]) cluster.signal(member, 'SIGSTOP');
    await cluster.start(REPLICA);
    await cluster.cli(REPLICA, 'CLUSTER FAILOVER TAKEOVER');
    await cluster.start(TARGET);
    for (const member of [0, 1]) cluster.signal(member, 'SIGCONT');
    expect(await heal()).toContain('ShardSplit');
    await expectAllBut();
  });
});
