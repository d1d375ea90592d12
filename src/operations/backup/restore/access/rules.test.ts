import { expect, it } from 'vitest';
import { hasOtherRules, withPresentFiles } from './rules.ts';

it.each([
  ['pg_hba.conf', 'host all all all trust', 'host all all all scram-sha-256', 'present'],
  ['patroni.yml', 'pg_hba:\n- host all all 0.0.0.0/0 md5', 'pg_hba:\n- host all all 10.0.0.0/8 md5', 'present'],
  ['redis.conf', 'user app on >leaked', 'user app on >fresh', 'present'],
  ['my.cnf', '[mysqld]\nskip-grant-tables', '[mysqld]', 'present'],
  ['POSTGRES_HOST_AUTH_METHOD', 'trust', undefined, 'present'],
  ['POSTGRES_PASSWORD', 'leaked', 'fresh', 'present'],
  ['my.cnf', '[client]\npassword = leaked', '[client]\npassword = fresh', 'present'],
  ['postgresql.conf', 'work_mem = 4MB\nssl = on', 'work_mem = 8MB\nssl = on\n# ssl = off', 'saved'],
])('in %s, %j or %j: takes the %s one', (key, saved, present, wanted) => {
  const { data } = withPresentFiles({ data: { [key]: saved } }, { data: { [key]: present } });
  expect(data[key]).toBe({ saved, present }[wanted]);
});

it.each([
  [{ env: [{ name: 'POSTGRES_HOST_AUTH_METHOD', value: 'trust' }] }, {}, true],
  [{ args: ['--protected-mode', 'no'] }, { args: ['--protected-mode', 'yes'] }, true],
  [{ args: ['mongod'] }, { args: ['mongod', '--auth'] }, true],
  [{ args: ['-cssl=on', '-cwork_mem=4MB'] }, { args: ['-cssl=on', '-cwork_mem=8MB'] }, false],
])('the containers %j and %j have other rules: %s', (saved, present, differ) => {
  const [one, other] = [saved, present].map((container) => ({
    spec: { template: { spec: { containers: [container] } } },
  }));
  expect(hasOtherRules(one, other)).toBe(differ);
});
