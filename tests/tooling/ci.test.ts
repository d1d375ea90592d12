// Runs a copy of .ci/run, with its reporter, on small suites.
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { mayRetry } from '../../tools/ci/second-try.mjs';
import { EXPECTED_SKIPS } from '../expected-skips.mjs';
import { root } from '../rig/paths.ts';

const STUBS = 'npm micromamba pg_ctlcluster mariadbd redis-server helm'.split(' ');
const TOOLS = 'awk bash cat cut dirname env grep head mktemp sed sleep sort tail'.split(' ');

/** `tests` has the code of each test file. The PATH has no package manager, so nothing is installed. */
function runCi(tests, without = '') {
  const home = mkdtempSync(join(tmpdir(), 'perdure-ci-'));
  onTestFinished(() => rmSync(home, { recursive: true }));
  const write = (path, text) => {
    mkdirSync(dirname(join(home, path)), { recursive: true });
    writeFileSync(join(home, path), text, { mode: 0o755 });
  };
  for (const path of ['.ci/run', 'tools/ci']) cpSync(join(root, path), join(home, path), { recursive: true });
  for (const name of STUBS) if (name !== without) write(`bin/${name}`, '#!/bin/sh\n');
  for (const name of TOOLS)
    symlinkSync(['/usr/bin', '/bin'].map((each) => join(each, name)).find(existsSync), join(home, 'bin', name));
  const vitest = `'${process.execPath}' '${join(root, 'node_modules/vitest/vitest.mjs')}'`;
  write('bin/npx', `#!/bin/sh\nshift\nexec ${vitest} "$@" --globals --no-isolate --maxWorkers=1\n`);
  write('.ci/suites', 'suite - $RUN_TESTS\n');
  write('tests/expected-skips.mjs', "export const EXPECTED_SKIPS = [{ file: 'a.test.js', test: /expected/ }];");
  const helper = `import fs from 'node:fs';
    const isFirstTry = () => !fs.existsSync('tried') && !fs.writeFileSync('tried', '');`;
  for (const [name, code] of Object.entries(tests)) write(`${name}.test.js`, `${helper}\n${code}`);
  const { status, stdout } = spawnSync(join(home, '.ci/run'), {
    env: { PATH: join(home, 'bin'), TMPDIR: home },
    encoding: 'utf8',
  });
  return { status, stdout, last: stdout.trim().split('\n').at(-1) };
}

describe.runIf(process.platform === 'linux')('CI', () => {
  it("fails without a database's server", () => {
    expect(runCi({}, 'mariadbd')).toMatchObject({ status: 1, stdout: expect.stringContaining('not found: mariadbd') });
  });

  it('gives a second try to a command that failed, and allows a listed skip', () => {
    const a = "it('starts', () => { if (isFirstTry()) throw new Error('port in use') }); it.skip('is expected')";
    expect(runCi({ a })).toMatchObject({
      status: 0,
      last: '1 passed, 0 failed',
      stdout: expect.stringContaining('flaky: '),
    });
  });

  it('gives none to an assertion about data', () => {
    const { status, stdout } = runCi({ a: "it('keeps rows', () => expect(isFirstTry() ? 0 : 9).toBe(9))" });
    expect([status, stdout]).toEqual([1, expect.stringContaining('not retried: a.test.js')]);
  });

  it('fails for any other skip, and names it', () => {
    const { status, stdout } = runCi({
      a: "it('runs', () => {}); describe.skip('Redis', () => it('restores', () => {}))",
    });
    expect([status, stdout]).toEqual([1, expect.stringContaining('\nunexpected skip: a.test.js > Redis > restores\n')]);
  });
});

it.each([
  ['tests/backups/a.test.ts', { message: 'Test timed out in 600000ms.' }, true],
  ['tests/backups/a.test.ts', { message: 'waited 90 s until the replica has both: the condition is false' }, false],
  ['tests/backups/a.test.ts', { message: 'perdure: the restore failed its check of the contents' }, false],
  ['tests/new/a.test.ts', { message: 'it went wrong', cause: { name: 'AssertionError' } }, false],
  ['tests/e2e/ui.test.ts', { name: 'AssertionError' }, true],
  ['src/node/volumes/a.test.ts', { name: 'AssertionError' }, false],
])('%s, after %j, may run again: %s', (file, error, expected) => {
  expect(mayRetry(file, [error])).toBe(expected);
});

it('expects skips only of files that exist', () => {
  expect(EXPECTED_SKIPS.filter(({ file }) => !existsSync(join(root, file)))).toEqual([]);
});
