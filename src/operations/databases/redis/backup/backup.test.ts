import { describe, expect, it } from 'vitest';
import { nodeOf } from '../cluster/nodes.ts';
import { judgeMaster } from './sentinels.ts';
import { copyRounds, whyChanged, whyNotWhole } from './shards.ts';

const peer = (n: number) => ({ name: `db-${n}`, pod: { spec: {}, status: { podIP: `10.0.0.${n}` } } });
const id = (n: number) => `${n}`.repeat(40);

describe('the shards', () => {
  /** Two masters, and a replica of the first. */
  function node(n: number, info = '', slots = ['0-99', '100-16383']) {
    const line = (m: number) =>
      `${id(m)} :1@2 ${m === n ? 'myself' : 'x'} ${m === 2 ? id(0) : '-'} 0 0 1 connected ${slots[m] ?? ''}`;
    return nodeOf(
      peer(n),
      ['loading:0\nmaster_replid:a\ndb0:keys=1,expires=0', info, ...[0, 1, 2].map(line)].join('\n'),
    );
  }
  const healthy = [node(0), node(1), node(2)];

  it('are whole with or without their replicas', () => {
    expect([whyChanged(healthy, healthy), whyNotWhole(healthy.slice(0, 2))]).toEqual([undefined, undefined]);
  });

  it.each([
    ['is migrating slot 5', [node(0, '', [`0-99 [5->-${id(1)}]`, '100-16383']), node(1)]],
    ['1 slots are not assigned', [0, 1].map((n) => node(n, '', ['1-99', '100-16383']))],
    ['serves 100 of the slots', [node(1), node(2)]],
    ['disagree', [node(0), node(1, '', ['0-98', '99-16382'])]],
    ['another replication stream', [node(0, 'master_replid:b'), node(1), node(2)]],
  ])('are refused with the wording "%s"', (reason, nodes) => expect(whyNotWhole(nodes)).toContain(reason));

  it.each(['run_id:new', 'cluster_my_epoch:9'])('have changed if a master reports %s', (info) => {
    expect(whyChanged(healthy, [node(0), node(1, info)])).toContain('db-1');
  });
});

const REPLICA = 'master_host:service\nmaster_link_status:up\nmaster_replid:a';
it.each([
  [['db-0.db,1,2', '10.0.0.0,1,2', 'db-1.db,1,1'], []],
  [['service,1,2', 'service,1,2'], []],
  [['db-0.db,1,2', 'db-0.db,1,2', 'db-1.db,1,3'], ['refusal']],
  [['db-0.db,1,2'], ['warning']],
  [['elsewhere,1,2', 'elsewhere,1,2'], ['warning']],
  [[], ['warning']],
])('three Sentinels that announce %j give %j for db-0', (masters, expected) => {
  const hellos = masters.map((master, n) => `s,26379,${id(n)},3,main,${master}`);
  const texts = [['sentinels:3\nrole:master\nmaster_replid:a', ...hellos].join('\n'), REPLICA];
  expect(
    Object.keys(
      judgeMaster(
        'db-0',
        texts.map((text, n) => ({ peer: peer(n), text })),
      ),
    ),
  ).toEqual(expected);
});

it('copies three shards at a time, and never two from one node', () => {
  expect(copyRounds(['a', 'a', 'b', 'c', 'd', 'a'])).toEqual([[0, 2, 3], [1, 4], [5]]);
});
