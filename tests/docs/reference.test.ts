// `npm run docs` runs this file with --update, which rewrites the generated pages.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { PERDURE_KEYS } from '../../src/api/perdure-keys.ts';
import { simulatedLeft } from '../../src/node/pressure/simulated.ts';
import { behaviourOf, SIMULATE } from '../../src/node/runtimes/simulated.ts';
import { alertCoveragePage } from '../../tools/docs/alert-coverage.ts';
import { annotationsPage } from '../../tools/docs/annotations.ts';
import { apiDifferencesPage } from '../../tools/docs/api-differences.ts';
import { checksPage } from '../../tools/docs/checks.ts';
import { cliPage } from '../../tools/docs/cli.ts';
import { crdsPage } from '../../tools/docs/crds.ts';
import { databasesPage } from '../../tools/docs/databases.ts';
import { policyReasonsPage } from '../../tools/docs/policy-reasons.ts';
import { risksPage } from '../../tools/docs/risks.ts';
import { warningsPage } from '../../tools/docs/warnings.ts';

it.for([
  ['alert-coverage', alertCoveragePage],
  ['annotations', annotationsPage],
  ['checks', checksPage],
  ['cli', cliPage],
  ['crds', crdsPage],
  ['databases', databasesPage],
  ['policy-reasons', policyReasonsPage],
  ['risks', risksPage],
  ['warnings', warningsPage],
] as const)('docs/reference/%s.md is up to date; "npm run docs" regenerates it', async ([name, generate]) => {
  await expect(generate()).toMatchFileSnapshot(`../../docs/reference/${name}.md`);
});

it('the list of API differences is up to date; "npm run docs" regenerates it', async () => {
  await expect(apiDifferencesPage()).toMatchFileSnapshot('../../docs/reference/api-differences.md');
});

describe('src/api/perdure-keys.ts', () => {
  const listed = (prefix: string): string[] =>
    [...new Set(PERDURE_KEYS.map(({ key }) => key))].filter((key) => key.startsWith(prefix)).sort();

  it('lists exactly the perdure.dev keys in the source', () => {
    // An API version, a resource and the provisioner.
    const others = /\/(v1alpha1|datapolicies|local)$/;
    const src = join(import.meta.dirname, '../..', 'src');
    const used = readdirSync(src, { recursive: true, encoding: 'utf8' })
      .filter((name) => /\.(ts|yaml|sh)$/.test(name) && !/(\.test|perdure-keys)\.ts$/.test(name))
      .flatMap(
        (name) => readFileSync(join(src, name), 'utf8').match(/(?<![\w.])perdure\.dev\/[a-z][a-z\d-]*[a-z\d]/g) ?? [],
      )
      .filter((key) => !others.test(key));
    expect(listed('perdure.dev/')).toEqual([...new Set(used)].sort());
  });

  it('lists exactly the keys that simulated pods and nodes read', () => {
    // These keys are assembled at run time, so record which ones are looked up.
    const read = new Set<string>();
    const annotations = new Proxy({ [`${SIMULATE}any`]: '' }, { get: (_, key) => void read.add(String(key)) });
    const object = { metadata: { annotations }, spec: { containers: [{ name: 'db' }] } };
    for (const init of [false, true]) behaviourOf(object, 'db', init);
    simulatedLeft(object);
    expect(listed(SIMULATE)).toEqual([...read].filter((key) => !key.endsWith('.db')).sort());
  });
});
