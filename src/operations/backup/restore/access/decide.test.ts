import { expect, it } from 'vitest';
import { decoded } from '../../../accounts/sources.ts';
import { backupMethodOf } from '../../../databases/backup-methods.ts';
import { PROFILES } from '../../../databases/index.ts';
import { outlineOf } from '../../secret-outlines.ts';
import { provide } from './decide.ts';

const secret = (name: string, texts: Record<string, string>) => ({
  kind: 'Secret',
  metadata: { name },
  data: Object.fromEntries(Object.entries(texts).map(([key, text]) => [key, btoa(text)])),
});
const outline = (name: string, ...keys: string[]) =>
  outlineOf(secret(name, Object.fromEntries(keys.map((key) => [key, 'omitted']))), true);
const variable = (name: string, key: string, from = 'db') => ({
  name,
  valueFrom: { secretKeyRef: { name: from, key } },
});
const WHOLE = { envFrom: [{ secretRef: { name: 'db' } }] };

function decide(database: string, container: object, more: object, pod = {}) {
  const profile = PROFILES.find(({ name }) => name === database);
  const containers = [{ name: 'db', image: database.replace('postgresql', 'postgres'), ...container }];
  let count = 0;
  const { secrets, ...rest } = provide({
    set: { metadata: { name: 'db' }, spec: { template: { spec: { containers, ...pod } } } },
    profile,
    commands: backupMethodOf(profile),
    saved: [],
    present: [],
    configMaps: [],
    replacesWorkload: false,
    newPassword: () => `new-${++count}`,
    ...more,
  });
  return { ...rest, values: Object.fromEntries(secrets.map((each) => [each.metadata.name, decoded(each)])) };
}

it.each([
  ['postgresql', 'POSTGRES_PASSWORD'],
  ['patroni', 'PATRONI_REPLICATION_PASSWORD'],
  ['mariadb', 'MARIADB_ROOT_PASSWORD'],
  ['mysql', 'MYSQL_ROOT_PASSWORD'],
  ['redis', 'REDIS_PASSWORD'],
])('generates the password of %s, and no token or pull Secret', (database, name) => {
  const saved = [outline('db', 'password', 'token'), outline('pull', '.dockerconfigjson')];
  const pod = { imagePullSecrets: [{ name: 'pull' }] };
  const { values, required, leftOut } = decide(database, { env: [variable(name, 'password')] }, { saved }, pod);
  expect(values).toEqual({ db: { password: 'new-1' } });
  expect(required).toEqual([]);
  expect(leftOut).toEqual([
    { name: 'db', keys: ['token'] },
    { name: 'pull', keys: ['.dockerconfigjson'] },
  ]);
});

it("keeps a present Secret, without the backup's values or the keys that were removed", () => {
  const saved = [secret('db', { POSTGRES_PASSWORD: 'leaked', token: 'revoked' })];
  const present = [secret('db', { POSTGRES_PASSWORD: 'rotated' })];
  expect(decide('postgresql', WHOLE, { saved, present }).values).toEqual({ db: { POSTGRES_PASSWORD: 'rotated' } });
  expect(decide('postgresql', WHOLE, { saved }).values.db).toEqual({ POSTGRES_PASSWORD: 'leaked', token: 'revoked' });
});

it('gives all keys of one account the same password', () => {
  const env = [variable('REDIS_PASSWORD', 'a'), variable('REDISCLI_AUTH', 'b', 'cli')];
  expect(decide('redis', { env }, {}).values).toEqual({ db: { a: 'new-1' }, cli: { b: 'new-1' } });
  expect(decide('redis', { env }, { present: [secret('cli', { b: 'mine' })] }).values.db).toEqual({ a: 'mine' });
});

it('asks for a user name, and then adds the password', () => {
  const saved = [outline('db', 'POSTGRES_USER', 'POSTGRES_PASSWORD')];
  expect(decide('postgresql', WHOLE, { saved }).required).toEqual([{ name: 'db', keys: ['POSTGRES_USER'] }]);
  const { values, required } = decide('postgresql', WHOLE, {
    saved,
    present: [secret('db', { POSTGRES_USER: 'shop' })],
  });
  expect([values.db, required]).toEqual([{ POSTGRES_USER: 'shop', POSTGRES_PASSWORD: 'new-1' }, []]);
});

it.each([
  ['a token that a container needs', 'redis', { env: [variable('TOKEN', 'token')] }],
  ['the variables of a server whose password it does not know', 'redis', WHOLE],
  ['a password that it cannot set', 'etcd', { env: [variable('ETCD_ROOT_PASSWORD', 'token')] }],
])('invents nothing for %s', (_, database, container) => {
  const { values, required } = decide(database, container, { saved: [outline('db', 'token')] });
  expect([values, required]).toEqual([{}, [{ name: 'db', keys: ['token'] }]]);
});
