import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../src/base/clock.ts';
import type { SetDataFacts } from '../../src/operations/base/member-facts.ts';
import { healthy } from '../../src/operations/base/testing/objects.ts';
import type { Report } from '../../src/operations/databases/driver.ts';
import { PROFILES } from '../../src/operations/databases/index.ts';
import { serviceIn } from '../../src/operations/databases/mysql/service.ts';
import { validityOf } from '../../src/operations/databases/service.ts';
import { CERTIFICATE } from '../../src/operations/databases/shell/script.ts';
import { assessData } from '../../src/operations/members/assess.ts';
import { factsOf } from '../../src/operations/members/facts.ts';
import { whyNotHealthy } from '../../src/operations/members/health.ts';
import { readMemberLogs, withLogFindings } from '../../src/operations/members/logs.ts';
import { explain } from '../../src/operations/why/explain.ts';

const [NOW, DAY] = [Date.parse('2026-06-01T12:00:00Z'), 86_400_000];
const profileOf = (name: string) => ({ ...PROFILES.find((each) => each.name === name), reports: [] });
function dataOf(report: Report, profile = 'postgresql'): SetDataFacts {
  const whole: Report = report.silent ? report : { role: 'leader', term: 1, received: 1, applied: 1, ...report };
  const members = [factsOf('web-0', whole, profileOf(profile), NOW)];
  return { set: 'web', namespace: 'shop', profile, unit: 'bytes', votes: false, members };
}
const found = (data: SetDataFacts) =>
  assessData(data)
    .problems.map(({ severity, why }) => `${severity} ${why.reason}`)
    .join();
const slots = (used: number, scope?: string) => ({ connections: [{ used, scope, limit: 10, setting: 'limit' }] });
const valid = (from: number, until: number) => ({ certificate: { from: NOW + from * DAY, until: NOW + until * DAY } });

it.for([
  [slots(8), ''],
  [slots(9), 'risk ConnectionsLow'],
  [slots(10), 'blocking ConnectionsExhausted'],
  [slots(10, 'role app'), 'warning ConnectionLimitReached'],
  [{ loginError: 'FATAL:  sorry, too many clients already' }, 'blocking ConnectionsExhausted'],
  [{ lockWait: { sessions: 1, seconds: 30 } }, 'warning LockWaits'],
  [valid(-360, 8), ''],
  [valid(-360, 6), 'warning CertificateExpiring'],
  [valid(-0.7, 0.3), ''],
  [valid(-90, -1), 'warning CertificateExpired'],
  [{ collationMismatch: 'shop' }, 'warning CollationMismatch'],
  [{ oldest: { name: 'shop', age: 1.7e9 } }, 'warning TransactionIdsLow'],
] as const)('judges %j as "%s", which the gates do not see', ([service, expected]) => {
  const data = dataOf({ service });
  expect([found(data), whyNotHealthy(data.members[0], data, 0)]).toEqual([expected, null]);
});

it.for([
  ['postgresql', 'FATAL:  remaining connection slots are reserved for roles with the SUPERUSER attribute'],
  ['mysql-group-replication', 'ERROR 1040 (HY000): Too many connections'],
  ['mariadb-galera', 'ERROR 1040 (08004): Too many connections'],
  ['redis-sentinel', 'AUTH failed: ERR max number of clients reached'],
  ['redis-cluster', 'ERR max number of clients + cluster connections reached'],
])('recognizes a full server by the rejected login: %s', ([profile, silent]) => {
  expect(found(dataOf({ silent }, profile))).toBe('blocking ConnectionsExhausted');
  expect(found(dataOf({ silent: 'Access denied' }, profile))).toBe('');
});

it("does not count Perdure's own connection, and leaves out what MySQL did not answer", () => {
  expect(serviceIn('Threads_connected\t10\nmax_connections\t10\n<?xml\nno_waits\t0')).toEqual({
    connections: [{ used: 9, limit: 10, setting: 'max_connections' }],
  });
});

it('reads a certificate, and no key, from a file that has both', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'perdure-pem-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const key = '-----BEGIN KEY-----\nsecret\n-----END KEY-----';
  writeFileSync(join(cwd, 'pem'), [key, rootCertificates[0], key, rootCertificates[1]].join('\n'));
  const { stdout } = spawnSync('sh', ['-c', `${CERTIFICATE}\nfirst_certificate pem`], { cwd, encoding: 'utf8' });
  expect(stdout).toBe(rootCertificates[0].replace(/-.*-|\n/g, ''));
  expect([validityOf(stdout)?.until, validityOf('junk')]).toEqual([expect.any(Number), undefined]);
});

async function withLog(data: SetDataFacts, logs: () => Promise<string>): Promise<SetDataFacts> {
  const { statefulSets, pods } = healthy();
  const access = { sets: [{ set: statefulSets[0], pods }], profile: profileOf(data.profile) } as const;
  return withLogFindings(data, await readMemberLogs(access, { logs }, systemClock));
}
const logged =
  (line: string, secondsAgo = 1) =>
  async () =>
    `${new Date(NOW - secondsAgo * 1000).toISOString()} ${line}\n`;
const PREFIX = '2026-06-01 11:59:59.000 UTC [1]';
const KILLED = 'LOG:  server process (PID 70) was terminated by signal 9: Killed';

it.for([
  [`${PREFIX} ${KILLED}`, 599, 'warning ProcessKilled'],
  [`${PREFIX} ${KILLED}`, 601, ''],
  [`${PREFIX} ${KILLED.replace('server', 'untracked child')}`, 1, ''],
  [`${PREFIX} STATEMENT:  select '${KILLED}'`, 1, ''],
  [`${PREFIX} LOG:  statement: select '${KILLED}'`, 1, ''],
  [`\t${PREFIX} ${KILLED}`, 1, ''],
] as const)('judges the line %j after %i s as "%s"', async ([line, age, expected]) => {
  expect(found(await withLog(dataOf({}), logged(line, age)))).toBe(expected);
});

it.for([
  ['shop', 'warning CorruptionLogged'],
  ['mysql', ''],
])('judges a crashed table of database %s as "%s"', async ([database, expected]) => {
  const line = `2026-06-01  9:59:59 0 [ERROR] mariadbd: Table './${database}/db' is marked as crashed and should be repaired`;
  expect(found(await withLog(dataOf({}, 'mariadb'), logged(line)))).toBe(expected);
});

it("explains a failed login to MongoDB by its log's latest rejection", async () => {
  const line =
    '{"t":{"$date":""},"s":"I",  "ctx":"listener","msg":"Connection refused because there are too many open connections"}';
  const data = dataOf({ silent: 'connection closed' }, 'mongodb');
  expect(found(await withLog(data, logged(line)))).toBe('blocking ConnectionsExhausted');
  expect(found(await withLog(data, logged(line, 60)))).toBe('warning ConnectionsRejected');
});

it('says what it could not read, without an alarm', async () => {
  const data = await withLog(dataOf({ service: slots(1) }), () => Promise.reject(new Error('forbidden')));
  expect(assessData(data)).toMatchObject({
    health: 'healthy',
    notChecked: ['lock waits', 'certificates', 'container logs'],
  });
  expect(assessData(await withLog(dataOf({}), async () => 'x\n'.repeat(1000))).notChecked).toEqual(['some log lines']);
});

it('why names a rejected login with its fix, although the policy has recorded only older problems', () => {
  const health = { state: 'healthy', problems: [{ severity: 'risk', reason: 'PostgresFsyncOff', message: '' }] };
  const policy = { metadata: { namespace: 'shop', name: 'web' }, spec: {}, status: { health } };
  const reports = [dataOf({ silent: 'FATAL:  sorry, too many clients already' })];
  const subject = { kind: 'StatefulSet', namespace: 'shop', name: 'web' } as const;
  const { findings } = explain(subject, { ...healthy(), reports, policies: [policy] }, NOW);
  expect(findings.map(({ reason }) => reason)).toContain('PostgresFsyncOff');
  expect(findings.find(({ cause }) => cause === 'clients-affected')).toMatchObject({
    severity: 'blocks',
    ways: [{ does: expect.stringContaining('max_connections') }],
  });
});
