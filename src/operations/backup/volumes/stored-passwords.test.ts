import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { checkNoStoredPassword } from './stored-passwords.ts';

const DEEP = 'srv/base/db/15/data';
const reader = { text: async ([program, ...args]) => String(execFileSync(program, args)) };

it.each([
  ['master.info', '33\nbinlog.000001\n4\ndb-0\nroot\nsecret\n3306\n', true],
  ['master.info', '33\nbinlog.000001\n4\ndb-0\nroot\n\n3306\n', false],
  ['postgresql.auto.conf', "primary_conninfo = 'user=copy password=secret host=db-0'\n", true],
  ['postgresql.auto.conf', "primary_conninfo = 'user=copy passfile=/run/pgpass'\npassword_encryption = md5\n", false],
  ['postgresql.auto.conf', "archive_command = 'AWS_SECRET_ACCESS_KEY=secret upload %p'\n", true],
  ['postgresql.auto.conf', "archive_command = 'AWS_SECRET_ACCESS_KEY=$KEY upload %p'\n", false],
  ['.my.cnf', '[client]\npassword=secret\n', true],
  ['.pgpass', '*:5432:*:copy:secret\n', true],
  ['sentinel.conf', 'sentinel auth-pass main secret\n', true],
  ['redis.conf', '# requirepass foobared\nrequirepass ""\n', false],
])('refuses %s with %j: %s', async (name, text, isRefused) => {
  const volume = mkdtempSync(join(tmpdir(), 'perdure-passwords-'));
  onTestFinished(() => rmSync(volume, { recursive: true }));
  mkdirSync(join(volume, DEEP), { recursive: true });
  writeFileSync(join(volume, DEEP, name), text);
  const refusal = await checkNoStoredPassword({}, reader, volume, 'claim a').catch(({ message }) => message);
  expect(refusal).toEqual(isRefused ? expect.stringContaining(`${DEEP}/${name}`) : undefined);
});

it('fails if the directory cannot be searched', () =>
  expect(checkNoStoredPassword({}, reader, '/no/such/volume', 'claim a')).rejects.toThrow('/no/such/volume'));
