import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';

const repository = resolve(import.meta.dirname, '..', '..');
let project: string;
const run = (command: string, ...args: string[]) =>
  execFileSync(command, args, { cwd: project, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

/** Runs the README's line that has this flag, on this checkout. */
function install(flag: string, more = ''): void {
  const lines = readFileSync(join(repository, 'README.md'), 'utf8').split('\n');
  const [command] = lines.find((line) => line.startsWith(`npm install ${flag} `))!.split('#');
  run(
    'sh',
    '-c',
    `${command!.replace(/git\+https:\S+\.git/, `git+file://${repository}`)} --no-fund --no-audit ${more}`,
  );
}

beforeAll(() => {
  project = mkdtempSync(join(tmpdir(), 'perdure-install-'));
  writeFileSync(join(project, 'package.json'), '{"private":true}');
  install('--save-dev');
}, 900_000);
afterAll(() => rmSync(project, { recursive: true, force: true }));

it('installs from git as a command', () => {
  expect(run('npx', 'perdure', '--version')).toMatch(/^\d+\.\d+\.\d+\n$/);
});

it('installs globally, with the manual, the chart and the kubectl plug-in', () => {
  const prefix = join(project, 'global');
  install('-g', `--prefix ${prefix}`);
  for (const name of ['perdure', 'kubectl-perdure']) expect(run(join(prefix, 'bin', name), '--version')).toMatch(/^\d/);
  for (const file of ['docs/restore.md', 'charts/perdure-operator/definitions/data-policy.yaml'])
    expect(readFileSync(join(prefix, 'lib/node_modules/perdure', file), 'utf8')).toBe(
      run('git', '-C', repository, 'show', `HEAD:${file}`),
    );
}, 900_000);

it('installs from a tarball, globally and locally', () => {
  const tarball = join(project, run('npm', 'pack', '--silent', './node_modules/perdure').trim());
  const [global, local] = [join(project, 'from-tarball'), join(project, 'other-project')];
  run('npm', 'install', '-g', '--prefix', global, '--no-fund', '--no-audit', tarball);
  run('npm', 'install', '--prefix', local, '--no-fund', '--no-audit', tarball);
  for (const bin of [join(global, 'bin'), join(local, 'node_modules', '.bin')])
    expect(run(join(bin, 'perdure'), 'crds', 'backups')).toContain('name: backups.perdure.dev');
}, 900_000);

it('exports the operations', () => {
  expect(run('node', '-p', "Object.keys(require('perdure/operations')).join()")).toMatch(
    /backup,.*check,.*explain,.*restore/,
  );
});

it.each([
  ['a module', 'mjs', "import { startCluster } from 'perdure/testing';"],
  ['CommonJS', 'cjs', "const { startCluster } = require('perdure/testing');"],
])('gives tests their cluster from %s', (_, ending, line) => {
  const program = `${line}
startCluster().then(async (cluster) => {
  await cluster.apply('apiVersion: v1\\nkind: ConfigMap\\nmetadata: {name: a}');
  console.log((await cluster.client.get({ group: '', version: 'v1', resource: 'configmaps', namespace: 'default' }, 'a')).kind);
  await cluster.stop();
});`;
  writeFileSync(join(project, `use.${ending}`), program);
  expect(run('node', `use.${ending}`)).toBe('ConfigMap\n');
});

it('brings types that a strict project can use', () => {
  writeFileSync(
    join(project, 'use.mts'),
    `import { startCluster } from 'perdure/testing';
import type { Client } from 'perdure/client';
export { restore, type RestoreResult } from 'perdure/operations';
export const client: Promise<Client> = startCluster({ nodes: 2 }).then((cluster) => cluster.client);
// @ts-expect-error: nodes are counted
void startCluster({ nodes: 'two' });
`,
  );
  const tsc = join(repository, 'node_modules', '.bin', 'tsc');
  const types = join(repository, 'node_modules', '@types');
  run(
    tsc,
    '--noEmit',
    '--strict',
    '--module',
    'nodenext',
    '--target',
    'es2022',
    '--typeRoots',
    types,
    '--types',
    'node',
    'use.mts',
  );
});

it('runs in jest as the manual says', () => {
  const page = readFileSync(join(repository, 'docs', 'testing.md'), 'utf8');
  const [, settings] = /```json\n([\s\S]*?)```/.exec(page)!;
  const ours = JSON.parse(readFileSync(join(project, 'package.json'), 'utf8'));
  writeFileSync(join(project, 'package.json'), JSON.stringify({ ...ours, ...JSON.parse(settings!) }));
  run('npm', 'install', '--no-fund', '--no-audit', '--loglevel=error', '--allow-git=all', 'jest@30');
  writeFileSync(
    join(project, 'cluster.test.js'),
    `import { startCluster } from 'perdure/testing';
test('starts', async () => {
  const cluster = await startCluster();
  await cluster.stop();
});
`,
  );
  run('npm', 'test');
});
