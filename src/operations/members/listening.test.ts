import { expect, it } from 'vitest';
import { noticingRefusals } from './listening.ts';

async function refuses(...answers) {
  const exec = async (_, answer) => (answer instanceof Error ? Promise.reject(answer) : answer);
  const { session, refusing } = noticingRefusals({ exec });
  for (const answer of answers) await session.exec({ name: 'db-0' }, answer).catch(() => {});
  return refusing().includes('db-0');
}

it.each([
  'psql: error: connection to server on socket "/run/postgresql/.s.PGSQL.5432" failed: No such file or directory',
  'Could not connect to Redis at 127.0.0.1:6379: Connection refused',
  "ERROR 2002 (HY000): Can't connect to local server through socket '/run/mysqld/mysqld.sock' (2)",
  'MongoNetworkError: connect ECONNREFUSED 127.0.0.1:27017',
  'error trying to reach service: dial tcp 10.244.1.7:8008: connect: connection refused',
])('the server is not listening: %s', async (message) => {
  expect(await refuses(new Error(message))).toBe(true);
  expect(await refuses('another port answers', new Error(message))).toBe(false);
});

it.each([
  new Error('no response within 5 s'),
  new Error('FATAL:  the database system is starting up'),
  new Error('error dialing backend: dial tcp 192.0.2.4:10250: connect: connection refused'),
  Object.assign(new Error('connect ECONNREFUSED 127.0.0.1:6443'), { code: 'ECONNREFUSED' }),
])('the server may be running: %s', async (error) => {
  expect(await refuses(error)).toBe(false);
});
