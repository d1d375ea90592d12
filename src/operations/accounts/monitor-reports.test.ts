import { expect, it } from 'vitest';
import { ENGINES } from './engines.ts';
import { parseMonitorReport, whyMonitorsObject, whyNotFollowing } from './monitor-reports.ts';

const SERVERS = ['db-0', 'db-1'].map((name) => ({ name, id: `run-${name}`, monitors: ['0a1b'] }));
const sentinel = (...lines: readonly string[]) => parseMonitorReport('s-0', ['id 0a1b2c', ...lines].join('\n'));
const [OLD, BOTH] = ['login accepted rejected', 'login accepted accepted'];

it.each([
  [OLD, 'old'],
  [BOTH, 'both'],
  ['open', undefined],
  ['login rejected rejected', undefined],
  ['login unknown unknown', 'unknown'],
])('reads the own password of a Sentinel from "%s"', (line, accepts) => {
  expect(sentinel(line).accepts).toBe(accepts);
});

it.each([
  [[OLD, 'master main old yes run-db-0'], undefined],
  [['open', 'master main old yes run-db-0', 'master cache other yes elsewhere'], undefined],
  [[OLD, 'master main foreign yes run-db-0'], undefined],
  [[OLD, 'master main old yes run-db-0', 'master cache old yes elsewhere'], /same password for cache/],
  [[OLD, 'master main other yes run-db-0'], /another password/],
  [[OLD, 'obstacle an ACL file'], /an ACL file/],
  [['master main old yes run-db-0'], /login failed/],
])('judges the start of a rotation with %j', (lines, why) => {
  expect(whyMonitorsObject([sentinel(...lines)], SERVERS)).toEqual(why && expect.stringMatching(why));
});

it('refuses if a server is monitored by a Sentinel that was not found', () => {
  const servers = [...SERVERS, { name: 'db-2', id: 'x', monitors: ['0a1b', 'ffff'] }];
  expect(whyMonitorsObject([sentinel(OLD)], servers)).toMatch(/ffff monitors db-2/);
});

it.each([
  [[BOTH, 'peers new', 'master main new yes x'], undefined],
  [['login rejected rejected', 'peers other', 'master main new yes x'], undefined],
  [[BOTH, 'peers old', 'master main new yes x'], /old password/],
  [[BOTH, 'peers new', 'master main old yes x'], /old password/],
  [[BOTH, 'peers new', 'master main new no x'], /too few/],
])('judges whether a Sentinel with %j follows', (lines, why) => {
  expect(whyNotFollowing(sentinel(...lines), SERVERS)).toEqual(why && expect.stringMatching(why));
});

it('does not take a stored password as proof that a Sentinel can log in', () => {
  const servers = [SERVERS[0], { ...SERVERS[1], monitors: [] }];
  expect(whyNotFollowing(sentinel(BOTH, 'peers new', 'master main new yes x'), servers)).toMatch(
    /not logged in to db-1/,
  );
});

it('rejects passwords that Sentinel cannot read back from its file', () => {
  const { whyBadPassword } = ENGINES.get('redis').monitors;
  expect(['a b', 'a"b', "a'b", 'a\\b', 'ü', 'a$#;b_1'].filter((each) => !whyBadPassword(each))).toEqual(['a$#;b_1']);
});
