import { expect, it } from 'vitest';
import { whyMoreOpen } from './host-rules.ts';

const rules = (text) =>
  text.split('; ').map((line) => {
    const [type, database, user, network, auth_method] = line.split(' ');
    const [address, netmask = null] = network.split('/');
    return { type, database: database.split(','), user_name: user.split(','), address, netmask, auth_method };
  });
const OFFICIAL = 'host all all 127.0.0.1/255.255.255.255 trust; host all all all scram-sha-256';
const BITNAMI = 'host all all 0.0.0.0/0.0.0.0 md5; host all all ::/:: md5';

it.each([
  ['a user who was rejected', `host all admin all reject; ${OFFICIAL}`, 'user admin into any database'],
  ['a database that was closed', `host hr app all reject; ${OFFICIAL}`, 'user app into database hr'],
  ['a network that was not listed', 'host all all 10.1.0.0/255.255.0.0 md5', 'from other addresses'],
  ['a network that was rejected', `host all all fd00::/ffff:: reject; ${OFFICIAL}`, 'from fd00::'],
  ['a connection without TLS', 'hostssl all all all md5', 'without TLS'],
  ['a user who needed a certificate', `hostssl all app all cert; ${OFFICIAL}`, 'asks for a certificate'],
])('notices %s', (_, before, expected) => {
  expect(whyMoreOpen(rules(before), rules(OFFICIAL))).toContain(expected);
});

it('notices a password that is no longer asked for', () => {
  const after = `host all all 10.1.0.0/255.255.0.0 trust; ${OFFICIAL}`;
  expect(whyMoreOpen(rules(OFFICIAL), rules(after))).toContain('asks for a password');
});

it.each([
  [BITNAMI, OFFICIAL],
  [OFFICIAL, `${BITNAMI}; host replication repl all trust`],
  [OFFICIAL, `hostssl postgres streaming_replica all cert; host all admin all reject; ${OFFICIAL}`],
  ['host all all 10.0.0.0/255.0.0.0 md5', 'host all all 10.1.0.0/255.255.0.0 scram-sha-256'],
])('accepts a change from "%s" to "%s"', (before, after) => {
  expect(whyMoreOpen(rules(before), rules(after))).toBeUndefined();
});
