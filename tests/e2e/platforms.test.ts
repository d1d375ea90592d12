// Runs tests/platforms as macOS and Windows: imitated, and with PERDURE_WINE also as Node.js for Windows. See tests/README.md.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { hasPostgres } from '../rig/backups/postgres.ts';
import { cluster, home, install, start } from '../rig/backups/shop.ts';
import { canRun } from '../rig/backups/site.ts';
import { root } from '../rig/paths.ts';

const SCRIPTS = join(root, 'tests/platforms');
const WINE = process.env.PERDURE_WINE;
const PLATFORMS = ['darwin', 'win32', ...(WINE ? ['wine'] : [])];
const WHY = 'it tests the platform of the command, and a move to another node needs two helper pods';
const EXCUSES = { restricted: WHY, quota: WHY, network: WHY, writer: WHY };

const inWine = (...parts: string[]) => `Z:${join(...parts)}`;

function launchOf(platform: string, script: string) {
  if (platform !== 'wine') {
    const env = { PERDURE_IMITATE: platform, NODE_OPTIONS: `--import=${join(SCRIPTS, 'imitate.mjs')}` };
    return { command: [process.execPath, join(SCRIPTS, script)], env };
  }
  const env = {
    ...{ PERDURE_PACKAGE: inWine(WINE, 'node_modules/perdure'), WINEPATH: inWine(WINE), WINEDEBUG: '-all' },
    NODE_OPTIONS: `--require=${inWine(SCRIPTS, 'wine.cjs')}`,
  };
  return { command: ['wine', join(WINE, 'node.exe'), inWine(SCRIPTS, script)], env };
}

async function expectPasses(platform: string, script: string, variables = {}) {
  const { command, env } = launchOf(platform, script);
  // Node.js for Windows cannot write to a pipe of Linux.
  const log = join(home, `${platform}-${script}.log`);
  const output = openSync(log, 'a');
  const child = spawn(command[0], command.slice(1), {
    env: { ...process.env, KUBECONFIG: undefined, ...env, ...variables },
    stdio: ['ignore', output, output],
  });
  const [status] = await once(child, 'exit');
  closeSync(output);
  expect(status, readFileSync(log, 'utf8')).toBe(0);
  expect(readFileSync(log, 'utf8')).toMatch(/\bpass [1-9]/);
}

it.for(PLATFORMS)('runs what needs no real pod on %s', { timeout: 900_000 }, (platform) =>
  expectPasses(platform, 'local.mjs'),
);

describe.skipIf(!canRun || !hasPostgres)('a database on Linux', { timeout: 900_000 }, () => {
  beforeAll(() => start({ hasRealDisks: false }));

  it.concurrent.for(PLATFORMS)('is backed up, restored and changed from %s', async (platform, test) => {
    const shop = await install(platform, test, undefined, EXCUSES);
    const written = await shop.write();
    const variables = {
      KUBECONFIG: platform === 'wine' ? inWine(cluster.kubeconfig) : cluster.kubeconfig,
      PERDURE_NAMESPACE: shop.kube.namespace,
    };
    await expectPasses(platform, 'remote.mjs', variables);
    expect(await shop.digest()).toBe(written);
  });
});
