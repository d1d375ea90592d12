import { expect, it } from 'vitest';
import type { Answer } from '../../answer.ts';
import { type Index, isAmong, partsOf, primaryOf, whyUnfit } from './layout.ts';

const HOSTS = [0, 1, 2].map((n) => `shard-1-${n}.db.shop.svc:27018`);
const shards = [{ name: 'one', address: `rs/${HOSTS}` }];
const [CONFIG, SHARD] = partsOf({ id: '', config: 'cfg/config-0.db:27019', shards });
const configOf = (hosts: readonly string[], arbiter = -1) => ({
  version: 1,
  members: hosts.map((host, _id) => ({ _id, host, arbiterOnly: _id === arbiter, priority: 1, votes: 1 })),
});
const behindBy = (...lags: number[]) =>
  HOSTS.map((host, n) => ({ host, state: 'SECONDARY', reachable: true, behind: lags[n] }));
const PRIMARY: Answer = {
  ...{ pod: 'shard-1-0', host: HOSTS[0], setName: 'rs', state: 'PRIMARY', term: 1, lock: null },
  ...{ config: configOf(HOSTS), members: behindBy(0, 0, 99) },
};

it('finds the primary beside a lagging member and a foreign primary', () => {
  const foreign = { ...PRIMARY, pod: 'shard-1-2', setName: 'other', term: 9 };
  expect(primaryOf(SHARD, [foreign, PRIMARY])).toBe(PRIMARY);
});

it.each([
  [{ state: 'SECONDARY' }, 'shard-1-0: SECONDARY'],
  [{ lock: 'db.fsyncLock()' }, 'has locked shard-1-0'],
  [{ members: behindBy(0, 99, 99), defaultW: 1 }, 'do not reach a majority'],
  [{ config: configOf(HOSTS, 2) }, `has the member ${HOSTS[2]}`],
  [{ config: configOf([...HOSTS, 'hidden-0.db:27018']) }, 'has the member hidden-0'],
  [{ pod: 'other-0' }, 'no StatefulSet of this namespace'],
  [{ host: 'shard-1-0.db.copy', config: configOf(['shard-1-0.db.copy']) }, 'no StatefulSet of this namespace'],
])('refuses a shard that cannot be read or recreated: %#', (change, reason) => {
  expect(() => primaryOf(SHARD, [{ ...PRIMARY, ...change }])).toThrow(reason);
});

it('refuses a config shard', () => {
  expect(() => primaryOf({ ...SHARD, shard: 'config' }, [PRIMARY])).toThrow('also a shard');
});

it('restores only a whole cluster', () => {
  const index = { parts: [CONFIG, SHARD], routers: ['router'] } as unknown as Index;
  expect(whyUnfit(index, ['config-0', 'shard-1-0', 'router-0'])).toBeNull();
  expect(whyUnfit(index, ['config-0', 'router-0'])).toContain('lacks shard-1');
});

it.each([
  ['db-0.db.copy.svc.cluster.local:27017', true],
  ['db-0.db:27017', true],
  ['db-0.db.shop.svc.cluster.local:27017', false],
  ['db-0.db.co:27017', false],
])("tells a restored pod from the source's: %s", (address, isOwn) => {
  expect(isAmong(address, ['db-0.db.copy.svc'])).toBe(isOwn);
});
