import { expect, it } from 'vitest';
import { PROFILES } from '../../../members/index.ts';
import { MODES } from '../mode.ts';
import { checkFixedPasswords } from './fixed-passwords.ts';

const TAKEN = '2026-01-02T00:00:00Z';
const secret = (password: string, time = '') => ({
  kind: 'Secret',
  metadata: { name: 'db', managedFields: [{ time }] },
  data: { password: btoa(password) },
});

function check(name: string, variable: string, present: object, manifests: object[], inPlace = false) {
  const env = [{ name: variable, valueFrom: { secretKeyRef: { name: 'db', key: 'password' } } }];
  const set = { metadata: {}, spec: { template: { spec: { containers: [{ name, image: name, env }] } } } };
  const profile = PROFILES.find((each) => each.name === name);
  const mode = inPlace ? MODES.swap : MODES.create;
  const target = { namespace: 'shop', set, profile, keptSecrets: ['db'], objects: [present], mode };
  const backup = { metadata: { namespace: 'shop' }, status: { holdsUntil: TAKEN } };
  return checkFixedPasswords(
    { client: { get: async () => present } } as never,
    target as never,
    { backup, manifests } as never,
  );
}

it.each([
  ['rabbitmq', 'RABBITMQ_DEFAULT_PASS'],
  ['etcd', 'ETCD_ROOT_PASSWORD'],
  ['cassandra', 'CASSANDRA_PASSWORD'],
])('refuses to restore %s if its password may have changed', async (name, variable) => {
  await expect(check(name, variable, secret('new'), [secret('old')])).rejects.toThrow('--accept locked-accounts');
  await expect(check(name, variable, secret('new', '2026-01-03T00:00:00Z'), [])).rejects.toThrow('may have changed');
  await check(name, variable, secret('old'), [secret('old')]);
  await check(name, variable, secret('old', '2026-01-01T00:00:00Z'), []);
});

it('refuses a restore in place even if the Secret is unchanged, because other accounts may have changed', async () => {
  await expect(check('etcd', 'ETCD_ROOT_PASSWORD', secret('old'), [secret('old')], true)).rejects.toThrow(
    'valid again',
  );
});
