import { spawnSync } from 'node:child_process';
import { describe, expect, it } from 'vitest';
import type { Peer } from '../../driver.ts';
import MASTER from '../testing/valkey-9-master.txt?raw' with { type: 'text' };
import REPLICA from '../testing/valkey-9-replica.txt?raw' with { type: 'text' };
import COMMANDS from './commands.sh?raw' with { type: 'text' };
import { counts, nextToBalance, nextToJoin } from './grow.ts';
import { areReplicated, nextToSettle } from './moving-keys.ts';
import { type Node, nodeOf } from './nodes.ts';
import { layoutOf, type Move, nextToLeave, nextToReturn, nextWithoutSource } from './plan.ts';
import { redisCluster } from './profile.ts';
import { closeOnReplicas, repairSlots, tellOwners } from './repair.ts';
import { mayStop, successorOf, whyUnhealthy } from './verdicts.ts';

const peer = (name: string, volume: object = { persistentVolumeClaim: {} }) =>
  ({
    ...{ name, leaving: false, outdated: false },
    container: { volumeMounts: [{ name: 'data', mountPath: '/data' }] },
    pod: { spec: { volumes: [{ name: 'data', ...volume }] } },
  }) as unknown as Peer;
const recorded = { ...nodeOf(peer('db-0'), MASTER)!, runId: 'source' };

/** A number is a master with that many slots; `'>1'` is a replica of db-1. Members from `replicas` on are leaving. */
function clusterOf(
  layout: readonly (number | string)[],
  replicas = layout.length,
  changes: Record<number, Partial<Node>> = {},
) {
  let next = 0;
  const nodes = layout.map((each, ordinal): Node => {
    const slots = typeof each === 'number' ? each : 0;
    next += slots;
    return {
      ...{ ...recorded, name: `db-${ordinal}`, id: `id${ordinal}`, leaving: ordinal >= replicas, linkUp: true, slots },
      masterId: typeof each === 'string' ? `id${each.slice(1)}` : null,
      ranges: slots > 0 ? [`${next - slots}-${next - 1}`] : [],
      ...changes[ordinal],
    };
  });
  return { nodes: nodes.map((node): Node => ({ ...node, view: nodes })), maxLag: 0 };
}
const THREE = [5461, 5462, 5461, '>0', '>1', '>2'];
const FOUR = [4096, 4096, 4096, 4096, '>0', '>1', '>2', '>3'];
const without = (name: string, { nodes }: { nodes: readonly Node[] }) => ({
  nodes: nodes.filter((node) => node.name !== name),
  maxLag: 0,
});

function summary(move: Move | undefined): string | undefined {
  if (move?.kind === 'reshard') return `${move.slots} slots ${move.from.name} > ${move.to.name}`;
  if (move?.kind === 'replicate') return `${move.replica.name} replicates ${move.master.name}`;
  if (move?.kind === 'failover') return `failover to ${move.to.name}`;
  return move && `${move.kind} ${move.why.reason}`;
}

it("reshards through the pod's address, which the other members use as the target of MIGRATE", async () => {
  const ranges = ['0-99', '100-199', '200-299', '300-16383'];
  const members = ranges.map((_, n) => ({
    ...peer(`${n}`),
    leaving: n === 3,
    pod: { spec: {}, status: { podIP: `10.0.0.${n}` } },
  }));
  let sent = '';
  const exec = async ({ name }, [, , , ...args]) => {
    if (args[1] === 'reshard')
      sent = spawnSync('sh', ['-c', `port=6379; cli() { echo "$@"; false; }\n${COMMANDS}`, ...args]).stderr.toString();
    if (args[1] === 'count')
      return args
        .slice(2)
        .map((slot) => `slot ${slot}\n1\n`)
        .join('');
    const lines = ranges.map(
      (slots, n) => `${`${n}`.repeat(40)} :1@2 ${`${n}` === name ? 'myself,' : ''}master - 0 0 1 connected ${slots}`,
    );
    return ['cluster_state:ok', 'expired_keys:0', 'cmdstat_info:calls=1', ...lines].join('\n');
  };
  await redisCluster.driver.actions.drain({ members, exec, maxLag: 0 }, { member: '3', state: '{"shard":[]}' });
  expect(sent).toMatch(/^--cluster reshard 10.0.0.0:6379 --cluster-from 3+ /);
});

describe('the copy of the keys that are moving', () => {
  const movingKeys = {
    targetId: 'id3',
    replicaIds: ['id7'],
    runId: 'first',
    sourceRunId: 'source',
    ageSeconds: 5,
    missing: 0,
    doubtful: 0,
    isWanted: false,
    path: '/data/perdure-moving-keys',
  };
  const next = (changes: Record<number, Partial<Node>>, layout = FOUR) =>
    nextToSettle(clusterOf(layout, 8, { 0: { movingKeys }, 3: { runId: 'first' }, ...changes }).nodes);

  it('is read from the survey', () => {
    const text = `${MASTER}moving_keys:id3,id7 first source 5 0 0 no /data/perdure-moving-keys\n`;
    expect(nodeOf(peer('db-0'), text).movingKeys).toEqual(movingKeys);
    expect(nextToSettle(clusterOf(FOUR).nodes)).toBeUndefined();
  });

  it('is not put back if the target has run all the time', () => {
    expect(next({})).toMatchObject({ kind: 'settle', shards: [{ name: 'db-3' }] });
    expect(next({})).not.toHaveProperty('recovery');
  });

  it('is checked after a restart or failover of the target', () => {
    expect(next({ 3: { runId: 'other' } })).toMatchObject({ kind: 'settle', why: { reason: 'CheckingMovedKeys' } });
    expect(next({}, [4096, 4096, 4096, '>7', '>0', '>1', '>2', 4096])).toHaveProperty('recovery');
  });

  it('has an open slot finished from the shard that owns it, also after a failover', () => {
    expect(next({ 3: { open: [0] } }).repair).toMatchObject({
      slots: [0],
      from: { name: 'db-0' },
      to: { name: 'db-3' },
    });
    expect(next({ 2: { open: [8192] }, 3: { open: [8192] } }).repair).toBeUndefined();
    const afterFailover = next({ 3: { open: [12_288] } }, ['>4', 4096, 4096, 4096, 4096, '>1', '>2', '>3']);
    expect(afterFailover.repair).toMatchObject({ slots: [12_288], from: { name: 'db-4' }, to: { name: 'db-3' } });
  });

  it('has an open slot finished to the replica that has taken over from a target that stays down', () => {
    const layout = [4096, 4096, 4096, '>7', '>0', '>1', '>2', 4096];
    const { nodes } = clusterOf(layout, 8, { 0: { movingKeys, open: [0] } });
    const { repair } = nextToSettle(nodes.filter(({ id }) => id !== 'id3'));
    expect(repair).toMatchObject({ slots: [0], from: { name: 'db-0' }, to: { name: 'db-7' } });
  });

  it('is checked after a restart of the source', () => {
    expect(next({ 0: { movingKeys, runId: 'other' } })).toHaveProperty('recovery.source.name', 'db-0');
  });

  it('is checked whole once the source has given away its last slot', () => {
    const dissolved = ['>3', 4096, 4096, 8192, '>3', '>1', '>2', '>3'];
    expect(next({}, dissolved)).not.toHaveProperty('recovery');
    expect(next({ 3: { runId: 'other' } }, dissolved).recovery).toHaveProperty('source', undefined);
  });

  it('stops the move at a shortfall, until a person asks for the keys', () => {
    const short = { ...movingKeys, missing: 3 };
    expect(summary(next({ 0: { movingKeys: short } }))).toBe('blocked MovedKeysMissing');
    expect(summary(next({ 0: { movingKeys: { ...short, isWanted: true } } }))).toBe('settle PuttingKeysBack');
  });

  it('has stray keys returned to the owner of their slot', () => {
    const { repair } = next({ 0: { movingKeys, open: [12_288] } });
    expect(repair).toMatchObject({ state: 'stray', slots: [12_288], from: { name: 'db-0' }, to: { name: 'db-3' } });
    const ofEarlierBatch = next({ 0: { movingKeys, open: [0, 4096] } }).repair;
    expect(ofEarlierBatch).toMatchObject({ state: 'stray', slots: [4096], to: { name: 'db-1' } });
  });

  it('tells that source the owner of all those slots before it moves a key', async () => {
    const sent = [];
    const members = ['db-0', 'db-3'].map((name) => ({ name, pod: { status: { podIP: name } } }));
    const exec = async ({ name }, command) => sent.push(`${name} ${command.slice(4).join(' ')}`);
    await repairSlots({ members, exec }, next({ 0: { movingKeys, open: [12_288, 12_289] } }).repair);
    expect(sent.slice(0, 2)).toEqual([12_288, 12_289].map((slot) => `db-0 CLUSTER SETSLOT ${slot} NODE id3`));
    expect(sent.join()).not.toContain('REPLACE');
  });

  it('tells a node who has taken over a slot that it imports', async () => {
    const sent = [];
    const { nodes } = clusterOf(FOUR, 8, { 0: { open: [4096, 8192] } });
    const exec = async (_, command) => sent.push(command.slice(6).join(' '));
    await tellOwners({ members: nodes, exec }, nodes.with(0, { ...nodes[0], view: nodes.toSpliced(1, 1) }));
    expect(sent).toEqual(['4096 NODE id1', '4096 IMPORTING id1']);
  });

  it('has a master close a slot that is open only on its replica', async () => {
    const sent = [];
    const { nodes } = clusterOf(FOUR, 8, { 3: { open: [1] }, 7: { open: [0, 1] } });
    const exec = async ({ name }, command) => sent.push(`${name} ${command.slice(6).join(' ')}`);
    await closeOnReplicas({ members: nodes, exec }, nodes);
    expect(sent).toEqual(['db-3 0 STABLE']);
  });

  it('reunites a shard whose replica took over without the newest slot', () => {
    const { repair } = next({}, [4096, 4096, 4096, 1, '>0', '>1', '>2', 4095]);
    expect(repair).toMatchObject({ slots: [12_288], from: { name: 'db-3' }, to: { name: 'db-7' } });
  });

  it('has the slots reassigned that a restarted target has forgotten', () => {
    const { nodes } = clusterOf(FOUR, 8, { 0: { movingKeys } });
    const forgetful = nodes.with(3, { ...nodes[3], ranges: ['12290-16383'], slots: 4094 });
    expect(nextToSettle(forgetful).repair).toMatchObject({ state: 'forgotten', slots: [12_288, 12_289] });
  });

  it('waits for open slots to be closed, and for a person if it is old', () => {
    expect(summary(next({ 3: { runId: 'other', open: [0] } }))).toBe('fix SlotsMigrating');
    const old = { 0: { movingKeys: { ...movingKeys, ageSeconds: 4000 } }, 3: { runId: 'other' } };
    expect(summary(next(old))).toBe('blocked MovedKeysOutdated');
  });

  it.for([
    [true, {}],
    [false, { 7: { offset: recorded.offset - 1 } }],
    [false, { 7: { linkUp: false } }],
    [false, { 3: { runId: 'other' } }],
  ] as const)('may go (%s) with %j', ([mayGo, changes]) => {
    expect(areReplicated([clusterOf(FOUR).nodes[3]], clusterOf(FOUR, 8, changes).nodes)).toBe(mayGo);
  });

  it('stays while a replica of the target is silent', () => {
    const cluster = clusterOf(FOUR);
    expect(areReplicated([cluster.nodes[3]], without('db-7', cluster).nodes)).toBe(false);
  });
});

it('lets an emptied master leave a cluster without replicas', () => {
  expect(summary(nextToLeave('db-3', clusterOf([5461, 5462, 5461, '>0'], 3)))).toBeUndefined();
});

describe('the answers of Valkey 9', () => {
  it('give the version of Valkey, the slots and the master', () => {
    expect(recorded).toMatchObject({
      version: '9.1.0',
      slots: 5461,
      masterId: null,
      offset: 14112,
      keys: 359,
      busPort: 16379,
    });
    expect(nodeOf(peer('db-4'), REPLICA)).toMatchObject({
      masterId: recorded.id,
      linkUp: true,
      offset: 14235,
      epoch: 1,
    });
  });

  it('do not count an open slot as served', () => {
    const text = MASTER.replace(/(myself.* 0-5460)/, '$1 7000 [12->-66805d08] [9000-<-66805d08]');
    expect(nodeOf(peer('db-0'), text)).toMatchObject({ slots: 5462, open: [12, 9000] });
  });

  it('show data as durable only if it is saved on a claim', () => {
    const durable = (more: string, volume?: object) => nodeOf(peer('db-0', volume), MASTER + more)!.durable;
    expect(durable('persistent:true\ndirectory=/data\n')).toBe(true);
    expect(durable('persistent:true\ndirectory=/data\n', { emptyDir: {} })).toBe(false);
    expect(durable('persistent:true\ndirectory=/tmp\n')).toBe(false);
    expect(durable('persistent:\ndirectory=/data\n')).toBe(false);
  });
});

describe('the health of a member', () => {
  it.each<[Partial<Node>, string | undefined]>([
    [{}, undefined],
    [{ offset: recorded.offset - 1 }, 'ReplicaBehind'],
    [{ linkUp: false }, 'MasterLinkDown'],
    [{ syncing: true }, 'FullSyncRunning'],
    [{ flags: ['slave', 'fail?'] }, 'MarkedAsFailing'],
    [{ stateOk: false }, 'ClusterStateFail'],
    [{ masterId: 'another' }, 'MasterNotObserved'],
  ])('with %o is %s', (change, code) => {
    const cluster = clusterOf(THREE, 6, { 3: change });
    expect(whyUnhealthy(cluster.nodes[3]!, cluster)?.reason).toBe(code);
  });

  it('needs the masters to know it', () => {
    const cluster = clusterOf(THREE);
    expect(whyUnhealthy({ ...recorded, slots: 0 }, cluster)?.reason).toBe('NotInCluster');
  });

  it('does not depend on another shard', () => {
    const cluster = without('db-1', clusterOf(THREE, 6, { 0: { stateOk: false }, 1: { flags: ['master', 'fail'] } }));
    expect(whyUnhealthy(cluster.nodes[0]!, cluster)).toBeUndefined();
  });
});

describe('a restart', () => {
  const verdict = (ordinal: number, cluster: ReturnType<typeof clusterOf>) => {
    const { value, why, downtimeOnly = false } = mayStop(cluster.nodes[ordinal]!, cluster);
    return value || [why?.reason, downtimeOnly];
  };

  it('is safe for a replica, and for a master whose replica has caught up', () => {
    expect([0, 3].map((ordinal) => verdict(ordinal, clusterOf(THREE)))).toEqual([true, true]);
    expect(verdict(0, clusterOf(THREE, 6, { 0: { durable: true }, 3: { offset: 0 } }))).toEqual([
      'SlotsWithoutReplica',
      false,
    ]);
  });

  it('is only downtime for a master without replicas if its data is durable', () => {
    const masters = THREE.slice(0, 3);
    expect(verdict(0, clusterOf(masters, 3, { 0: { durable: true } }))).toEqual(['SlotsWithoutReplica', true]);
    expect(verdict(0, clusterOf(masters))).toEqual(['SlotsWithoutReplica', false]);
  });

  it('respects open slots and min-replicas-to-write', () => {
    expect(verdict(0, clusterOf(THREE, 6, { 0: { open: [7] } }))).toEqual(['SlotsMigrating', false]);
    expect(verdict(3, clusterOf(THREE, 6, { 0: { minReplicas: 1 } }))).toEqual(['MinReplicasToWrite', true]);
    expect(verdict(3, clusterOf([...THREE, '>0'], 7, { 0: { minReplicas: 1 } }))).toBe(true);
  });

  it('fails over to an updated replica, and never to one that leaves', () => {
    const successor = (replicas: number) => {
      const cluster = clusterOf([...THREE, '>0'], replicas, { 3: { outdated: true } });
      return successorOf(cluster.nodes[0]!, cluster)?.name;
    };
    expect([successor(7), successor(6)]).toEqual(['db-6', 'db-3']);
  });
});

describe('a scale-down', () => {
  it.each<[string, (number | string)[], Record<number, Partial<Node>>, string | undefined]>([
    ['a second replica', [...THREE, '>0'], {}, undefined],
    ['an empty master', [...THREE, 0], {}, undefined],
    ['a second replica, while the first is behind', [...THREE, '>0'], { 3: { offset: 0 } }, 'wait ReassigningReplica'],
    ['the only replica of one of three shards', THREE, {}, 'blocked TooFewShards'],
    ['the only replica, if another is spare', [5461, 5462, 5461, '>0', '>1', '>1', '>2'], {}, 'db-5 replicates db-2'],
    ['the only replica of one of four shards', FOUR, {}, '512 slots db-3 > db-0'],
    ['the same with many keys', FOUR, { 3: { keys: 40_960_000 } }, '10 slots db-3 > db-0'],
    ['the same with a full master', FOUR, { 0: { freeBytes: 1 } }, '512 slots db-3 > db-1'],
    [
      'the same without room',
      FOUR,
      { 0: { freeBytes: 1e5 }, 1: { freeBytes: 1e5 }, 2: { freeBytes: 1e5 } },
      'blocked MaxMemoryTooLow',
    ],
    [
      'the same after an interrupted batch',
      FOUR,
      { 0: { open: [12_288] }, 3: { open: [12_288] } },
      'fix SlotsMigrating',
    ],
    ["the same during the user's resharding", FOUR, { 0: { open: [1] }, 1: { open: [1] } }, 'blocked SlotsMigrating'],
    ['a master with two replicas', ['>6', 5462, 5461, '>6', '>1', '>2', 5461], {}, 'failover to db-0'],
    ['an empty master with a replica', [...THREE, '>7', 0], {}, 'db-6 replicates db-0'],
    ['a master of a cluster without replicas', [4096, 4096, 4096, 4096], {}, '512 slots db-3 > db-0'],
  ])('of %s', (_, layout, changes, expected) => {
    const last = layout.length - 1;
    expect(summary(nextToLeave(`db-${last}`, clusterOf(layout, last, changes)))).toBe(expected);
  });

  it('moves no slots to a member that leaves, or to a shard without a replica', () => {
    const layout = [4096, '>5', 4096, '>2', 4096, 4096, '>4'];
    expect(summary(nextToLeave('db-6', clusterOf(layout, 5)))).toBe('512 slots db-4 > db-2');
  });

  it('finishes the open slot of a source that was failed over, and then waits for its copy', () => {
    const layout = layoutOf('db-3', clusterOf(FOUR).nodes);
    const next = (slots: number, changes = {}) => {
      const failedOver = [8192 - slots, 4096, 4096, 0, '>0', '>1', '>2', slots];
      return nextWithoutSource(layout, without('db-3', clusterOf(failedOver, 7, changes)).nodes);
    };
    expect(next(4096)).toBeUndefined();
    expect(next(4096, { 0: { open: [12_288] } }).repair).toMatchObject({
      from: { name: 'db-7' },
      to: { name: 'db-0' },
    });
    expect(summary(next(4095))).toBe('blocked SourceSilent');
  });

  it('judges a member that does not respond by what the others know', () => {
    const next = (layout: (number | string)[]) => {
      const name = `db-${layout.length - 1}`;
      return summary(nextToLeave(name, without(name, clusterOf(layout, layout.length - 1))));
    };
    expect(next([...THREE, '>0'])).toBeUndefined();
    expect(next(THREE)).toBe('blocked TooFewShards');
    expect(next([4096, 4096, 4096, 4096])).toBe('blocked SlotsNotServed');
  });
});

describe('a scale-down that is taken back', () => {
  const layout = layoutOf('db-7', clusterOf(FOUR).nodes);
  const next = (now: (number | string)[]) => summary(nextToReturn('db-7', layout, clusterOf(now)));

  it('returns slots from the shards that gained them', () => {
    expect(next([4196, 4396, 4096, 3696, ...FOUR.slice(4)])).toBe('300 slots db-1 > db-3');
    expect(next(FOUR)).toBeUndefined();
  });

  it('follows a failover in either shard', () => {
    expect(next(['>4', 4096, 4096, '>7', 4196, '>1', '>2', 3996])).toBe('100 slots db-4 > db-7');
  });

  it('leaves a dissolved shard as replicas', () => {
    expect(next([5461, 5462, 5461, '>2', '>0', '>1', '>2', '>2'])).toBeUndefined();
  });

  it('introduces a member that was forgotten', () => {
    const { nodes } = clusterOf(FOUR);
    const forgetful = nodes.with(1, { ...nodes[1]!, view: nodes.slice(0, 7) });
    expect(nextToReturn('db-7', layout, { nodes: forgetful, maxLag: 0 })).toMatchObject({
      kind: 'meet',
      by: { name: 'db-1' },
    });
  });
});

describe('a scale-up', () => {
  const balance = (layout, changes = {}, maxBytes = 2 ** 30) => {
    const cluster = clusterOf(layout, layout.length, changes);
    const added = cluster.nodes.slice(6).map(({ name }) => name);
    return summary(nextToBalance(added, cluster, maxBytes));
  };

  it('meets only an empty node', () => {
    const { nodes } = clusterOf(THREE);
    const own = { ...nodes[0], name: 'db-6', id: 'new', slots: 0, keys: 0 };
    const next = (change = {}) =>
      summary(nextToJoin('db-6', { nodes: [...nodes, { ...own, view: [own], ...change }], maxLag: 0 }));
    expect(next()).toBe('meet MeetingNode');
    for (const change of [{ keys: 1 }, { view: [own, { id: 'stranger', flags: [] }] }])
      expect(next(change)).toBe('blocked NodeNotEmpty');
  });

  it('counts a member that any unanswered entry could be', () => {
    expect([counts('db-6', clusterOf(THREE)), counts('db-6', without('db-5', clusterOf(THREE)))]).toEqual([
      false,
      true,
    ]);
    expect(() => counts('db-6', without('db-0', clusterOf(THREE)))).toThrow();
  });

  it('gives slots only to a complete shard, whose replica is on another node', () => {
    expect(balance([...THREE, 0])).toBeUndefined();
    expect(balance([...THREE, 0, 0, 0], { 6: { host: 'a' }, 7: { host: 'a' }, 8: { host: 'b' } })).toBe(
      'db-8 replicates db-6',
    );
    expect(balance([...THREE, 0, '>6'], { 7: { linkUp: false } })).toBe('wait MasterLinkDown');
    expect(balance([...THREE, 0, '>6'])).toBe('512 slots db-1 > db-6');
    expect(balance([4096, 4096, 4096, '>0', '>1', '>2', 4096, '>6'])).toBeUndefined();
  });

  it('keeps within its rate and maxmemory, and finishes only its own interrupted move', () => {
    const layout = [...THREE, 0, '>6'];
    expect(balance(layout, { 1: { dataBytes: 5462_000 } }, 10_000)).toBe('10 slots db-1 > db-6');
    expect(balance(layout, { 6: { freeBytes: 0 } })).toBe('blocked NewShardFull');
    expect(balance(layout, { 1: { open: [6000] }, 6: { open: [6000] } })).toBe('fix SlotsMigrating');
    expect(balance(layout, { 1: { open: [6000] }, 0: { open: [6000] } })).toBe('blocked SlotsMigrating');
  });
});
