import { spawnSync } from 'node:child_process';
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { databasesPage } from '../../tools/docs/databases.ts';
import { environmentOf, firstSeedOf } from '../../tools/verify/decide.mjs';
import { SUITES } from '../../tools/verify/suites.mjs';
import { root } from '../rig/paths.ts';
import { TROUBLES } from '../troubles/troubles.ts';

/** A checkout with our tools, one line of source, and suites that only note that they ran. */
function checkout(suites) {
  const home = mkdtempSync(join(tmpdir(), 'perdure-verify-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const write = (path, text) => writeFileSync(join(home, path), text);
  for (const path of ['tools/verify', 'tools/verify.mjs', 'tools/release.mjs', 'tools/prepare.mjs'])
    cpSync(join(root, path), join(home, path), { recursive: true });
  for (const path of ['src/redis', 'tests/promise/command-line']) mkdirSync(join(home, path), { recursive: true });
  write('tests/promise/command-line/1.jsonl', '');
  symlinkSync(join(root, 'node_modules'), join(home, 'node_modules'));
  const all = suites.map(({ status = 0, ...suite }) => {
    const command = [process.execPath, '-e', `console.log('ran ${suite.name}'); process.exit(${status})`];
    return { covers: ['src'], needed: 'release', minutes: 1, command, ...suite };
  });
  write('tools/verify/suites.mjs', `export const SUITES = ${JSON.stringify(all)};`);
  write('tools/build.mjs', '');
  write('tests/verified.json', '{"old": {"passed": true, "commit": "a", "date": "2020-01-01T00:00:00Z"}}');
  write('src/engine.ts', 'one();\n');
  const git = (...args) =>
    spawnSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args], { cwd: home });
  for (const args of [['init'], ['add', 'src'], ['commit', '-m', 'first']]) git(...args);
  const run = (tool, ...args) => {
    const { status, stdout, stderr } = spawnSync(process.execPath, [`tools/${tool}.mjs`, ...args], {
      cwd: home,
      encoding: 'utf8',
    });
    return { status, stderr, ran: stdout.match(/(?<=^ran )\S+/gm) ?? [] };
  };
  const release = () => renameSync(...['1', '2'].map((name) => join(home, `tests/promise/command-line/${name}.jsonl`)));
  return { run, write, release, results: () => JSON.parse(readFileSync(join(home, 'tests/verified.json'), 'utf8')) };
}

it('runs the stalest suites that fit, and the rest next time', () => {
  const { run, write, results } = checkout([{ name: 'old' }, { name: 'long', minutes: 600 }, { name: 'new' }]);
  expect(run('verify', '--minutes=60')).toMatchObject({ status: 0, ran: ['new', 'old'] });
  expect(results().old).toMatchObject({ passed: true, commit: expect.stringMatching(/^[0-9a-f]{8}$/) });
  expect(run('release')).toMatchObject({ status: 1, stderr: expect.stringMatching(/^long +never run\nrelease: 1 /) });
  expect(run('verify').ran).toEqual(['long']);
  write('src/engine.ts', '// A comment changes nothing.\none();\n');
  expect(run('verify').ran).toEqual([]);
  write('src/engine.ts', 'two();\n');
  expect(run('release').stderr).toContain('release: 3 suites have not passed');
  expect(run('verify', 'new').ran).toEqual(['new']);
  expect(results().new.commit).toMatch(/\+$/);
});

it('goes on after a failure, and counts neither that nor a suite that cannot run', () => {
  const { run } = checkout([{ name: 'bad', status: 1 }, { name: 'good' }, { name: 'charts', needs: ['NOT_SET'] }]);
  expect(run('verify')).toMatchObject({ status: 1, ran: ['bad', 'good'] });
  expect(run('release').stderr).toMatch(/^bad +failed.*\ncharts +never run +needs NOT_SET\nrelease: 2 /);
  for (const wrong of ['goo', '--minutes=soon', '--minutes=0'])
    expect(run('verify', wrong)).toMatchObject({ status: 2, ran: [] });
});

it("counts a database's pass until its own directory changes, or there is a release", () => {
  const { run, write, release } = checkout([{ name: 'redis', needed: 'database', covers: ['src/redis'] }]);
  expect(run('verify').ran).toEqual(['redis']);
  write('src/engine.ts', 'two();\n');
  expect(run('verify').ran).toEqual([]);
  write('src/redis/profile.ts', 'one();\n');
  expect(run('verify').ran).toEqual(['redis']);
  release();
  expect(run('release').stderr).toMatch(/^redis +stale/);
});

it('holds a release for another suite only if that has failed', () => {
  const other = { needed: undefined };
  const { run } = checkout([{ name: 'bad', status: 1, ...other }, { name: 'extra', ...other }, { name: 'core' }]);
  expect(run('verify', 'bad', 'release').ran).toEqual(['bad', 'core']);
  expect(run('release').stderr).toMatch(/^bad +failed.*\nrelease: 1 /);
});

it('draws new seeds, even if the record was lost, but repeats those that failed', () => {
  const [now, hour] = [Date.UTC(2027, 0, 1), 3_600_000];
  const first = firstSeedOf(undefined, now);
  const seeds = { first, last: first + Math.max(...SUITES.map((each) => each.seeds ?? 0)) - 1 };
  expect(firstSeedOf({ passed: true, seeds }, now)).toBe(seeds.last + 1);
  expect(firstSeedOf(undefined, now + hour)).toBeGreaterThan(seeds.last);
  expect(firstSeedOf({ passed: false, seeds }, now + hour)).toBe(first);
});

it('lets no variable narrow a suite', () => {
  const given = { PATH: '/bin', PERDURE_TRIAL: 'short', PERDURE_UPSTREAM: '/up', PERDURE_CHARTS: '/charts' };
  expect(environmentOf({ needs: ['PERDURE_CHARTS'] }, given)).toEqual({ PATH: '/bin', PERDURE_CHARTS: '/charts' });
});

it('knows every project of real programs, and every row of the trouble matrix', () => {
  const [, real] = /const REAL = \{(.*?)\n\}/s.exec(readFileSync(join(root, 'vitest.config.ts'), 'utf8'));
  const groups = SUITES.map(({ name }) => name.split('/')[0]);
  expect(groups).toEqual(expect.arrayContaining(real.match(/(?<=^ {2})\w+(?=:)/gm)));
  const folder = join(root, 'tests/troubles/databases');
  const subjects = readdirSync(folder).flatMap(
    (file) => readFileSync(join(folder, file), 'utf8').match(/(?<=^ {2}name: ')[\w-]+/gm) ?? [],
  );
  expect(subjects).toContain('patroni');
  const all = [...Object.keys(TROUBLES), 'healthy'];
  const rowsOf = (subject: string) =>
    SUITES.filter(({ name, env }) => name.startsWith('troubles/') && env.PERDURE_DATABASES === subject).flatMap(
      ({ env }) => env.PERDURE_TROUBLES?.split(',') ?? all,
    );
  for (const subject of subjects) expect(rowsOf(subject).sort(), subject).toEqual(all.toSorted());
});

it.each([
  ['yes', ['databases/redis']],
  ['not yet', []],
])('the manual says "%s" of a database if %j count', (answer, current) => {
  const trial = { profile: 'redis', test: 'redis.test.ts', versions: ['7'], tested: ['facts'] };
  expect(databasesPage(current, [trial])).toMatch(new RegExp(`\\| 7 \\| tested \\| not tested .*\\| ${answer} \\|`));
});
