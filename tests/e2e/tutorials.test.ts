// Runs docs/tutorials as a new user would: with the installed package, without root unless they ask for it, in an empty directory.
// PERDURE_UPDATE_TUTORIALS=1 writes the real output into the pages.
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  chownSync,
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { newestKubectl } from '../rig/kubectl.ts';
import { pack } from '../rig/pack.ts';
import { root } from '../rig/paths.ts';
import { has } from '../rig/process.ts';
import { matches, stepsOf, withOutputs } from './tutorial.ts';

const NOBODY = 65534;
const user = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : {};
const kubectl = newestKubectl();
const succeeds = (program: string, ...args: string[]): boolean =>
  spawnSync(program, args, { ...user, cwd: '/' }).status === 0;

const ALL = { 'a Node.js that an ordinary user can run': succeeds(process.execPath, '--version') };
const PODS = {
  ...ALL,
  kubectl: kubectl !== undefined,
  'unprivileged user namespaces': succeeds('unshare', '--user', '--map-root-user', '--mount', 'true'),
};
const PREREQUISITES: Readonly<Record<string, Readonly<Record<string, boolean>>>> = {
  'drill.md': {
    ...{ root: process.getuid?.() === 0, 'loop devices': existsSync('/dev/loop-control') },
    ...Object.fromEntries(['redis-server', 'nft', 'mkfs.ext4'].map((program) => [program, has(program)])),
  },
  'postgresql.md': {
    root: process.getuid?.() === 0,
    kubectl: kubectl !== undefined,
    PostgreSQL: existsSync('/usr/lib/postgresql'),
  },
  'run-your-image.md': { ...PODS, curl: has('curl'), ldd: has('ldd') },
  'test-an-operator.md': ALL,
};

const work = mkdtempSync(join(tmpdir(), 'perdure-tutorials-'));
const prefix = join(work, 'global');
const installed = join(prefix, 'lib/node_modules/perdure');

beforeAll(() => {
  chmodSync(work, 0o755);
  const tarball = pack(work);
  execFileSync('npm', ['install', '-g', '--prefix', prefix, '--prefer-offline', '--no-fund', '--no-audit', tarball]);
  if (kubectl !== undefined) copyFileSync(kubectl.path, join(prefix, 'bin/kubectl'));
}, 300_000);
afterAll(() => rmSync(work, { recursive: true, force: true }));

/** Runs the commands in one shell, up to the first that fails. Returns what each printed on stdout and stderr. */
async function follow(name: string, commands: readonly string[]): Promise<{ status: number; outputs: string[] }> {
  const home = join(work, name);
  const account = 'root' in (PREREQUISITES[`${name}.md`] ?? {}) ? {} : user;
  const cwd = join(home, 'tutorial');
  for (const folder of [home, cwd]) {
    mkdirSync(folder);
    if (account === user && user.uid !== undefined) chownSync(folder, user.uid, user.gid);
  }
  const env = {
    HOME: home,
    PATH: [
      join(prefix, 'bin'),
      dirname(process.execPath),
      '/usr/local/bin:/usr/bin:/bin',
      ...(account === user ? [] : ['/usr/sbin']),
    ].join(':'),
    LANG: 'C.UTF-8',
    TZ: 'UTC',
    npm_config_prefix: prefix,
    npm_config_offline: 'true',
    npm_config_update_notifier: 'false',
  };
  const logOf = (index: number): string => join(home, `${index}.log`);
  const script = commands.map((command, index) => `exec > '${logOf(index)}' 2>&1\n${command}`).join('');
  const options = { ...account, cwd, env, stdio: 'ignore' } as const;
  const [status] = await once(
    spawn('bash', ['-e', '-o', 'pipefail', '-c', script], { ...options, timeout: 1_140_000 }),
    'exit',
  );
  await once(spawn('perdure', ['reset', '--yes'], options), 'exit');
  const outputs = commands
    .map((_, index) => logOf(index))
    .filter((log) => existsSync(log))
    .map((log) => readFileSync(log, 'utf8').replaceAll(home, '/home/you'));
  return { status, outputs };
}

it.concurrent.for(readdirSync(join(root, 'docs/tutorials')))(
  'docs/tutorials/%s works as printed',
  { timeout: 1_200_000 },
  async (name, { skip }) => {
    const missing = Object.entries(PREREQUISITES[name]!).filter(([, present]) => !present);
    skip(missing.length > 0, `needs ${missing.map(([what]) => what).join(', ')}`);
    const page = readFileSync(join(installed, 'docs/tutorials', name), 'utf8');
    const steps = stepsOf(page);
    const { status, outputs } = await follow(
      name.replace('.md', ''),
      steps.map(({ command }) => command),
    );
    const real = withOutputs(page, outputs);
    expect(status, `${steps[outputs.length - 1]?.command}printed:\n${outputs.at(-1)}`).toBe(0);
    expect(steps.filter(({ shown }) => shown !== undefined)).toHaveLength(page.split('```text').length - 1);
    if (process.env.PERDURE_UPDATE_TUTORIALS === '1') writeFileSync(join(root, 'docs/tutorials', name), real);
    else expect(real, 'If the new output is right, run this test with PERDURE_UPDATE_TUTORIALS=1').toBe(page);
  },
);

it.skipIf(Object.values(ALL).includes(false))(
  "docs/operator.md builds the image's context from the package",
  async () => {
    const { command } = stepsOf(readFileSync(join(installed, 'docs/operator.md'), 'utf8')).find((step) =>
      step.command.includes('docker build'),
    )!;
    const listContext = 'docker() { test -f operator/Dockerfile && tar -tzf operator/perdure-*.tgz; }\n';
    const { status, outputs } = await follow('operator', [listContext + command]);
    expect([status, outputs[0]]).toEqual([0, expect.stringContaining('package/dist/cli.js')]);
  },
);

it('ignores times and sizes in the output, and nothing else', () => {
  expect(matches('db-0  Running  5s\n48 bytes\n', 'db-0 Running 1m12s\n52 bytes\n')).toBe(true);
  expect(matches('first\n…\nlast\n', 'first\nsecond\nthird\nlast\n')).toBe(true);
  expect(matches('first\nlast\n', 'first\n  still running (1m10s)\nlast\n')).toBe(true);
  expect(matches('1500 rows\n', '1000 rows\n')).toBe(false);
  expect(matches('first\n', 'first\nan error\n')).toBe(false);
  expect(matches('…\nlast\n', 'not the last\n')).toBe(false);
});
