import { expect, it } from 'vitest';
import { loginsAmong } from './clients.ts';

const secret = { name: 'app', key: 'key' };
const found = (plain: Record<string, string>, name: string, text: string) => {
  const values = new Map(Object.entries(plain).map(([key, each]) => [key, { text: each }]));
  return loginsAmong(new Map([...values, [name, { text, secret }]]), ['db', 'db.shop']);
};

it("finds a client's password only beside its user and the database's name", () => {
  const login = [{ user: 'app', password: 'p@ss', secret }];
  expect(found({}, 'URL', 'postgres://app:p%40ss@db.shop.svc.cluster.local:5432/shop')).toEqual(login);
  expect(found({ PGUSER: 'app', PGHOST: 'db' }, 'PGPASSWORD', 'p@ss\n')).toEqual(login);
  expect(found({}, 'URL', 'postgres://app:other@db.example.com')).toEqual([]);
  expect(found({ DB_USER: 'app', DB_HOST: 'db', MAIL_USER: 'app' }, 'MAIL_PASSWORD', 'other')).toEqual([]);
});
