import { expect, it } from 'vitest';
import { whyMayBeUnique } from '../../members/health.ts';
import { derive } from './replication.ts';

it('keeps the members whose roles a restart would swap back', () => {
  const container = { command: ['sh', '-c', '[ $POD = r-0 ] || X="--replicaof r-0.r 6379"; exec redis-server $X'] };
  const objections = (...roles) => {
    const all = roles.map((role, n) => ({ peer: { name: `r-${n}`, pod: {}, container }, answers: [`role:${role}\n`] }));
    return all.map((own) => derive(own, all).mayStop?.why.reason);
  };
  expect(objections('master', 'slave', 'slave')).toEqual([undefined, undefined, undefined]);
  expect(objections('slave', 'master', 'slave')).toEqual(['RoleNotConfigured', 'RoleNotConfigured', undefined]);
});

it.each([
  ['a limit below its data', 'maxmemory:4000', 'maxmemory:0', 'ReplicaOverMaxMemory'],
  ['a limit above its data', 'maxmemory:9000', 'maxmemory:0', undefined],
  ["its master's limit", 'maxmemory:4000', 'maxmemory:4000', undefined],
  ['no chance of promotion', 'maxmemory:4000\nslave_priority:0', 'maxmemory:0', undefined],
])('judges a replica under Sentinel with %s', (_, ofReplica, ofMaster, expected) => {
  const all = [`role:master\n${ofMaster}`, `role:slave\nmaster_link_status:up\n${ofReplica}`].map((info, n) => ({
    peer: { name: `r-${n}`, pod: {}, container: {} },
    answers: [`${info}\nmaster_replid:a\nused_memory:5000\nwatchers:1\n`],
  }));
  expect(derive(all[1], all).healthy?.why.reason).toBe(expected);
});

it.each([
  ['watchers:3', [0, 0], ['NoPromotableReplica']],
  ['watchers:3', [0, 100], undefined],
  ['watchers:0', [0, 0], undefined],
  ['master0:name=m\nckquorum:NOQUORUM 1 usable Sentinels. Not enough', [100], ['FailoverQuorumLost']],
  ['master0:name=m\nckquorum:OK 3 usable Sentinels. Quorum', [100], undefined],
])('says why a master with %j and the replica priorities %j would not be replaced', (watch, priorities, expected) => {
  const all = [`role:master\n${watch}`, ...priorities.map((each) => `role:slave\nslave_priority:${each}`)].map(
    (info, n) => ({ peer: { name: `r-${n}`, pod: {}, container: {} }, answers: [`${info}\n`] }),
  );
  expect(derive(all[0], all).notices?.map(({ why }) => why.reason)).toEqual(expected);
});

it.each([
  ['an idle master', 0, 150, 'SoleCopies'],
  ['a master whose writes could explain them', 5000, 150, 'FactUnknown'],
  ['a busy master', 5000, 100, undefined],
])('judges the keys of a replica beside %s', (_, gap, keys, expected) => {
  const own = [`role:master\ndb0:keys=100,expires=0`, `role:slave\nslave_read_only:1\ndb0:keys=${keys},expires=0`];
  const all = own.map((info, n) => ({
    peer: { name: `r-${n}`, pod: {}, container: {} },
    answers: [`${info}\nmaster_replid:a\nmaster_repl_offset:${9000 + n * gap}\n`],
  }));
  const soleCopies = { known: true, value: derive(all[1], all).soleCopies };
  expect(whyMayBeUnique({ name: 'r-1', soleCopies })?.reason).toBe(expected);
});
