import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { healthy, NOW } from '../operations/base/testing/objects.ts';
import { sarifReport } from '../operations/check/index.ts';
import { survey } from '../operations/check/survey.ts';
import { repositoryPlace } from './check-places.ts';

it('makes a path below the working directory relative', () => {
  for (const file of ['./package.json', resolve('package.json')])
    expect(repositoryPlace({ file, line: 3 }, 'other')).toEqual({ file: 'package.json', line: 3 });
});

it('attaches objects from a pipe or a cluster to the fallback file', () => {
  for (const place of [undefined, { file: 'standard input', line: 80 }]) {
    expect(repositoryPlace(place, './chart/Chart.yaml')).toEqual({ file: 'chart/Chart.yaml', line: 1 });
    expect(repositoryPlace(place, undefined)).toBeUndefined();
  }
});

it('attaches the output of kustomize to the kustomization', () => {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), 'perdure-places-')));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const file = join(directory, 'kustomization.yaml');
  writeFileSync(file, '');
  expect(repositoryPlace({ file: directory, line: 80 }, undefined)).toEqual({ file, line: 1 });
});

it('writes the SARIF properties that GitHub requires, even without a file', () => {
  const report = { ...survey(healthy(), NOW), accepted: 0, unseen: [], placeOf: () => undefined };
  const [{ tool, results }] = JSON.parse(sarifReport(report, '1.0.0')).runs;
  const text = { text: expect.stringMatching(/./) };
  expect(results.length).toBeGreaterThan(0);
  for (const { ruleIndex, locations, partialFingerprints } of results) {
    expect(tool.driver.rules[ruleIndex]).toMatchObject({ shortDescription: text, fullDescription: text, help: text });
    expect(partialFingerprints.primaryLocationLineHash).toMatch(/^[0-9a-f]{16}:1$/);
    expect(locations[0].physicalLocation).toEqual({
      artifactLocation: { uri: 'shop/sts/web' },
      region: { startLine: 1, startColumn: 1, endLine: 1, endColumn: 1 },
    });
  }
});
