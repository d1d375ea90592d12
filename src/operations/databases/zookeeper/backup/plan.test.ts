import { expect, it } from 'vitest';
import { leaderIn, logsFrom, outsiderIn, snapshotsIn } from './plan.ts';

it('takes two snapshots, and the logs from before the first', () => {
  const files = 'snapshot.10.gz snapshot.2 snapshot.f snapshot.11.tmp log.1 log.12 log.4 currentEpoch'.split(' ');
  expect(snapshotsIn(files)).toEqual(['snapshot.f', 'snapshot.10.gz']);
  expect(logsFrom(0xfn, files)).toEqual(['log.4', 'log.12']);
  expect(logsFrom(0n, files)).toEqual(['log.1', 'log.4', 'log.12']);
});

it('copies only a sole leader that completes a session', () => {
  const among = (...serving: boolean[]) =>
    leaderIn(new Map(serving.map((serves, n) => [`zk-${n}`, { mode: 'leader', serves }])));
  expect(among(false, true)[0]).toBe('zk-1');
  expect(() => among(false)).toThrow('no leader');
  expect(() => among(true, true)).toThrow('each report');
});

it('finds hosts outside the StatefulSet', () => {
  const own = ['0.0.0.0', 'zk-1.hs', 'zk-1.hs.copy.svc.cluster.local'];
  const others = ['zk-1.hs.shop.svc', 'zk-b-0.hs', '10.0.0.1'];
  expect([...own, ...others].filter((host) => outsiderIn({ ensemble: [{ host }] }, 'zk', 'copy'))).toEqual(others);
});
