import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { over } from '../operations/base/testing/objects.ts';
import { container, object, PRODUCTION } from '../operations/check/testing/cases.ts';
import { registerCheck } from './check.ts';

let directory: string;
beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), 'perdure-check-'));
  write('good.json', PRODUCTION);
  const spec = { terminationGracePeriodSeconds: 0, containers: [container()] };
  const bad = over<object>(PRODUCTION.find(({ kind }) => kind === 'StatefulSet')!, { spec: { template: { spec } } });
  write('bad.json', [...PRODUCTION.filter(({ kind }) => kind !== 'StatefulSet'), bad]);
});
afterAll(() => rmSync(directory, { recursive: true, force: true }));
afterEach(() => {
  process.exitCode = undefined;
});

const file = (name: string): string => join(directory, name);
const write = (name: string, items: readonly object[]): void =>
  writeFileSync(file(name), items.map((item) => JSON.stringify(item, null, 2)).join('\n'));

/** The command's output and exit status. */
async function run(...args: string[]): Promise<readonly [string, number]> {
  const program = new Command('perdure').exitOverride();
  registerCheck(program);
  let text = '';
  const spy = vi.spyOn(process.stdout, 'write').mockImplementation((chunk) => {
    text += String(chunk);
    return true;
  });
  process.exitCode = undefined;
  try {
    await program.parseAsync(['check', ...args], { from: 'user' });
  } finally {
    spy.mockRestore();
  }
  return [text, Number(process.exitCode ?? 0)];
}

it('exits with 0 without findings, and with 2 for a warning', async () => {
  expect(await run('-f', file('good.json'))).toEqual([
    expect.stringContaining('no findings\n\n0 warnings, 0 risks, 0 notes in 1 StatefulSet.\n'),
    0,
  ]);
  const [text, status] = await run('-f', file('bad.json'));
  expect([text, status]).toEqual([expect.stringContaining('[grace-zero]'), 2]);
  expect(text).toContain('terminationGracePeriodSeconds: 60');
  expect((await run('-f', file('bad.json'), '--fail-on', 'none'))[1]).toBe(0);
});

it('omits the findings in a baseline', async () => {
  await run('-f', file('bad.json'), '--write-baseline', file('accepted.json'));
  expect(JSON.parse(readFileSync(file('accepted.json'), 'utf8')).accepted).toEqual(['grace-zero default/sts/db']);
  const [text, status] = await run('-f', file('bad.json'), '--baseline', file('accepted.json'));
  expect([text, status]).toEqual([expect.stringContaining('(not shown: 1 in the baseline)'), 0]);
});

it('rejects invalid arguments', async () => {
  await expect(run('-f', file('none.json'))).rejects.toThrow('no such file');
  await expect(run('-f', file('good.json'), 'sts/web')).rejects.toThrow('sts/web not found. Choose from: sts/db.');
  await expect(run('-f', file('good.json'), '--baseline', file('good.json'))).rejects.toThrow('--baseline');
  await expect(run('-f', file('good.json'), '--context', 'prod')).rejects.toThrow('cannot be combined');
  await expect(run('-f', file('good.json'), '--ask-members')).rejects.toThrow('cannot be combined');
});

it.for([
  ['nothing', () => [], 'has no objects'],
  ['a misspelled kind', (set) => [{ ...set, kind: 'Statefulset' }], 'Use StatefulSet in apps/v1'],
  ['a kind in the wrong group', (set) => [{ ...set, apiVersion: 'v1' }], 'Use StatefulSet in apps/v1'],
  ['an unknown kind', (set) => [{ ...set, kind: 'StatefullSet' }], 'no kind StatefullSet in apps/v1'],
  ['an invalid StatefulSet', (set) => [over(set, { spec: { replicas: -1 } })], 'spec.replicas: Invalid value: -1'],
  ['an invalid name', (set) => [over(set, { metadata: { name: 'My_DB' } })], 'metadata.name: Invalid value'],
  [
    'an invalid Service',
    (set) => [set, object('v1', 'Service', 'db', { spec: { ports: [{ port: 70000 }] } })],
    'reject Service db',
  ],
] as const)('does not pass %s', async ([, change, message]) => {
  write('wrong.json', change(PRODUCTION.find(({ kind }) => kind === 'StatefulSet')));
  await expect(run('-f', file('wrong.json'))).rejects.toThrow(message);
});

it('skips custom resources and older versions of other kinds', async () => {
  const others = [
    'apps.kruise.io/v1beta1 StatefulSet',
    'autoscaling/v2beta2 HorizontalPodAutoscaler',
    'extensions/v1beta1 Ingress',
  ];
  write(
    'others.json',
    others.map((each) => ({ apiVersion: each.split(' ')[0], kind: each.split(' ')[1], metadata: { name: 'a' } })),
  );
  expect(await run('-f', file('others.json'))).toEqual([
    expect.stringContaining('not checked: StatefulSet a: apps.kruise.io'),
    0,
  ]);
});

it('prints SARIF, JUnit and JSON', async () => {
  const [sarif, status] = await run('-f', file('bad.json'), '-o', 'sarif');
  const log = JSON.parse(sarif);
  const [result] = log.runs[0].results;
  expect([log.version, result.ruleId, result.level, status]).toEqual(['2.1.0', 'grace-zero', 'error', 2]);
  const { artifactLocation, region } = result.locations[0].physicalLocation;
  expect(artifactLocation.uri).toContain('bad.json');
  const lines = readFileSync(file('bad.json'), 'utf8').split('\n');
  expect(lines.slice(region.startLine - 1, region.startLine + 2).join('')).toContain('"kind": "StatefulSet"');

  const [junit] = await run('-f', file('bad.json'), '-o', 'junit');
  expect(junit).toContain('<testsuite name="default/db" tests="1" failures="1">');
  expect(junit).toContain(
    '<testcase classname="default/db" name="grace-zero"><failure type="warning" message="terminationGracePeriodSeconds is 0',
  );
  expect(JSON.parse((await run('-f', file('bad.json'), '-o', 'json'))[0]).findings[0]).toMatchObject({
    check: 'grace-zero',
    reason: 'GracePeriodZero',
    params: {},
    says: expect.any(String),
  });
});
