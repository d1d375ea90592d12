import { describe, expect, it } from 'vitest';
import type { Container, StatefulSet } from '../../../base/observed.ts';
import RECORDED from '../testing/redis-7-sentinel.txt?raw' with { type: 'text' };
import { redisSentinel } from './profile.ts';
import {
  nextReset,
  quorumNotices,
  type Sentinel,
  sentinelOf,
  whyNotLeave,
  whyNotStop,
  whyUnhealthy,
} from './verdicts.ts';

type Master = Sentinel['masters'][number];

/** A Sentinel for each letter of `running`. All know each other, and those of `gone` as down. */
const sentinels = (running: string, gone = '', master: Partial<Master> = {}, leaving = ''): Sentinel[] =>
  [...running].map((id) => {
    const peers = [...running, ...gone]
      .filter((peer) => peer !== id)
      .map((peer) => ({ id: peer, down: gone.includes(peer) }));
    const masters = [{ name: 'main', down: false, quorum: 2, epoch: 1, replicas: 1, peers, ...master }];
    return { name: id, id, leaving: leaving.includes(id), version: null, tilt: false, masters };
  });
const changed = ([first, ...others]: Sentinel[], master: Partial<Master>): Sentinel[] => [
  { ...first!, masters: [{ ...first!.masters[0]!, ...master }] },
  ...others,
];

it('the answer of Redis 7 gives the master, its replicas and the other Sentinels', () => {
  const peer = { id: expect.stringMatching(/^[0-9a-f]{40}$/), down: false };
  expect(sentinelOf({ name: 'a', leaving: false }, RECORDED)).toMatchObject({
    ...{ id: peer.id, version: '7.4.0', tilt: false },
    masters: [{ name: 'main', down: false, quorum: 2, epoch: 0, replicas: 1, peers: [peer, peer] }],
  });
});

it.each<[Partial<Master>, string | undefined]>([
  [{}, undefined],
  [{ peers: [] }, 'SentinelsNotDiscovered'],
  [{ epoch: 0 }, 'SentinelEpochOutdated'],
  [{ replicas: 0 }, 'ReplicasNotDiscovered'],
])('the health of a Sentinel with %o is %s', (master, code) => {
  const all = changed(sentinels('abc'), master);
  expect(whyUnhealthy(all[0]!, all)?.reason).toBe(code);
});

it.each<[string, Sentinel[], string | undefined]>([
  ['three', sentinels('abc'), undefined],
  ['a quorum of three', sentinels('abc', '', { quorum: 3 }), 'SentinelQuorumAtRisk'],
  ['a fourth that is gone but still counted', sentinels('abc', 'd'), 'SentinelQuorumAtRisk'],
  ['a master that is down', changed(sentinels('abc'), { down: true }), 'MonitoredMasterDown'],
])('a restart with %s', (_, all, code) => {
  expect(whyNotStop(all[2]!, all)?.reason).toBe(code);
});

describe('a scale-down', () => {
  it('must leave the quorum', () => {
    expect(whyNotLeave('e', sentinels('abcde', '', { quorum: 3 }, 'de'))).toBeUndefined();
    expect(whyNotLeave('e', sentinels('abcde', '', { quorum: 3 }, 'cde'))?.reason).toBe('SentinelQuorumAtRisk');
    expect(whyNotLeave('c', sentinels('ab', 'c'))).toBeUndefined();
  });

  it('resets one Sentinel at a time, and none while the master is down', () => {
    const next = (all: Sentinel[]) => {
      const step = nextReset('d', all);
      return step?.reset?.name ?? step?.why.reason;
    };
    expect(next(sentinels('abc', 'd'))).toBe('a');
    expect(next(changed(sentinels('abc', 'd'), { peers: [] }))).toBe('ResettingSentinel');
    expect(next(sentinels('abc', 'd', { down: true }))).toBe('MonitoredMasterDown');
    expect(next(sentinels('abc', 'x'))).toBeUndefined();
    expect(next(sentinels('abcd'))).toBeUndefined();
  });
});

it.each<[Partial<Container>, boolean]>([
  [{ image: 'bitnami/redis-sentinel:8' }, true],
  [{ command: ['redis-sentinel', '/etc/sentinel.conf'] }, true],
  [{ args: ['valkey-server', '/etc/s.conf', '--sentinel'] }, true],
  [{ ports: [{ containerPort: 26379 }] }, true],
  [{ command: ['sh', '-c', 'redis-cli -h redis-sentinel -p 26379 ping; exec redis-server'] }, false],
])('%j runs a Sentinel: %s', (container, expected) => {
  expect(redisSentinel.matches!({ name: 'db', image: 'redis', ...container }, {} as StatefulSet)).toBe(expected);
});

it.each([
  ['ab', 'c', 2, 0],
  ['ab', 'c', 3, 1],
  ['a', 'bc', 1, 1],
])('the Sentinels %s, with %s down and a quorum of %i, lack the quorum for %i masters', (up, down, quorum, count) => {
  expect(quorumNotices(sentinels(up, down, { quorum })[0]!)).toHaveLength(count);
});

it('does not take a peer that finds the master down for one that is down itself', () => {
  const text = RECORDED.replaceAll(/^(flags\r?\nsentinel)/gm, '$1,master_down');
  expect(text).not.toBe(RECORDED);
  expect(sentinelOf({ name: 'a', leaving: false }, text).masters[0]!.peers).toMatchObject([
    { down: false },
    { down: false },
  ]);
});

it('names the peers that are gone as the cause of a failover that does not happen', () => {
  expect(quorumNotices(sentinels('abc', 'defg', { down: true })[0]!)).toMatchObject([
    { severity: 'blocking', why: { params: { responding: 3, needed: 4, gone: 4 } } },
  ]);
});
