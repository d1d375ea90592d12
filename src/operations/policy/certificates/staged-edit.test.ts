import { expect, it } from 'vitest';
import { whyEditIsStaged } from './staged-edit.ts';

it.each([
  ['postgresql.auto.conf was edited since the last reload, which would apply that too', 'CertificateReloadFailed'],
  ['permission denied for function pg_reload_conf', undefined],
  [undefined, undefined],
])('after the reload error %s, holds the restart with %s', async (error, reason) => {
  const found = { snapshot: { profile: { name: 'postgresql' } } };
  expect((await whyEditIsStaged({ reloadCertificate: async () => error }, found, 'db-0'))?.reason).toBe(reason);
});
