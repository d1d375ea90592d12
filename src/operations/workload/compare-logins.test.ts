import { expect, it } from 'vitest';
import { accessHarms } from './compare-logins.ts';
import { parseLogins } from './logins.ts';

const hex = (text: string) => Buffer.from(text).toString('hex');
const account = (user: string, password = 'old') => ['account', hex(user), '00', 1, password];
const TABLE = ['object', '16400', 't'];
const SELECT = ['privilege', hex('app'), 'SELECT', '16400', 't'];
const logins = (rows?: unknown[][]) => rows && parseLogins(rows.map((row) => `${row.join('\t')}\n`).join(''), null);

it.each([
  ['nothing has changed', [account('app'), TABLE, SELECT], [account('app'), TABLE, SELECT], undefined],
  ['a password is back', [account('app', 'new')], [account('app')], 'earlier login of app'],
  ['a Secret has that password', [account('root', 'new')], [account('root')], undefined],
  ['a dropped account is back', [], [account('app')], 'earlier login of app'],
  ['a later account is missing', [account('app')], [], 'lacks the later account of app'],
  ['a privilege is back', [TABLE], [TABLE, SELECT], 'earlier privileges of app'],
  ['its table had been dropped', [['object', '16500', 't']], [TABLE, SELECT], undefined],
  [
    'an upgrade has changed the IDs',
    [
      ['identity', 'b'],
      ['object', '16500', 't'],
    ],
    [['identity', 'a'], TABLE, SELECT],
    'earlier privileges of app',
  ],
  ['TLS is off', [['safeguard', 'ssl = on']], [], 'had ssl = on'],
  ['the replaced database is silent', undefined, [account('app'), account('root')], /could not be asked.* of app$/],
  ['only Secrets have passwords', undefined, [account('root')], undefined],
  ['the restored database is silent', [], undefined, 'could not be read'],
])('judges the access if %s', (_, before, after, harm) => {
  const replacement = { before: logins(before), after: logins(after), isDescendant: true };
  const harms = accessHarms({ ...replacement, hasSecret: (user) => user === 'root' });
  expect(harms.map(({ text }) => text)).toEqual(harm === undefined ? [] : [expect.stringMatching(harm)]);
});
