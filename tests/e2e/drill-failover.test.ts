import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { postgres } from '../drills/configurations.mjs';
import { startCli } from '../rig/cli.ts';
import { manifestOf } from '../rig/kubectl.ts';
import { has } from '../rig/process.ts';

const home = mkdtempSync(join(tmpdir(), 'perdure-drill-'));
afterAll(() => rmSync(home, { recursive: true, force: true }));

const policy = {
  apiVersion: 'perdure.dev/v1alpha1',
  kind: 'DataPolicy',
  metadata: { name: 'db' },
  spec: { failover: { enabled: true, standbys: 2 } },
};

function drill(server) {
  const flags = ['--data-dir', home, '--warm-up', '1s', '--scenario', 'partition leader'];
  return startCli(['drill', '-f', '-', '-o', 'json', ...flags], { input: manifestOf([...server, policy]) }).done;
}

const canPartition = process.getuid?.() === 0 && existsSync('/dev/loop-control') && has('psql') && has('nft');

describe.skipIf(!canPartition)('a drill of a PostgreSQL that fails over', () => {
  it('writes to the old leader and to the new one of the same name, and loses nothing', async () => {
    const { code, stdout, stderr } = await drill(postgres());
    expect(code, stderr + stdout.slice(0, 5000)).toBe(0);
    const { members, rounds, history, unsafeSettings } = JSON.parse(stdout);
    expect(members.map(({ name }) => name)).toEqual(['db-0', 'db-standby-0', 'db-standby-1']);
    expect(unsafeSettings).toEqual([]);
    expect(rounds[1].measured).toMatchObject({ promotions: 1, leaders: ['db-0'], twoLeaders: [], data: { lost: [] } });
    const ofLeader = history.filter(({ writer, outcome }) => writer.name === 'db-0' && outcome === 'acknowledged');
    expect(new Set(ofLeader.map(({ writer }) => writer.earlierPods ?? 0))).toEqual(new Set([0, 1]));
  }, 600_000);

  it('does not start if the database cannot be armed', async () => {
    const { code, stderr } = await drill(postgres('fsync=off'));
    expect([code, stderr]).toEqual([1, expect.stringContaining('fsync is off')]);
  });
});
