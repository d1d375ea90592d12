import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { clients } from '../../src/operations/members/reasons.ts';
import { ALERTS } from '../../tools/docs/alert-coverage.ts';
import { SERVERS } from '../outages/servers.ts';
import { root } from '../rig/paths.ts';

const provoked = Object.fromEntries(
  Object.entries(SERVERS).flatMap(([server, { provocations }]) =>
    Object.entries(provocations).map(([name, [code]]) => [`${server}/${name}`, code]),
  ),
);

it('every covered alert has a provocation that expects its code', () => {
  for (const coverage of Object.values(ALERTS).flatMap(Object.values))
    if (typeof coverage !== 'string') expect(provoked).toMatchObject(coverage);
});

it('every finding about clients is provoked', () => {
  // tests/databases/certificates.test.ts provokes the last one, which needs a Secret.
  const codes = [...Object.values(provoked), 'CertificateNotReloaded'];
  expect(Object.keys(clients).filter((code) => !codes.includes(code))).toEqual([]);
});

it('every provoked code exists', () => {
  const directory = join(root, 'src/operations');
  const defined = readdirSync(directory, { recursive: true, encoding: 'utf8' })
    .filter((name) => /^(databases|members|why).*(?<!\.test)\.ts$/.test(name))
    .flatMap((name) => [...readFileSync(join(directory, name), 'utf8').matchAll(/^ {2}(\w+): \(|reason\(\s*'(\w+)'/gm)])
    .map(([, inCatalog, inline]) => inCatalog ?? inline);
  expect(Object.values(provoked).filter((code) => !defined.includes(code))).toEqual([]);
});
