// Counts the bytes between the command and the API server, while real databases are backed up, restored and moved.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { canRun, KEY_FILE } from '../rig/backups/site.ts';
import { isBed, MARKER, sh, TransferSite, untilReady, WORKLOADS } from '../rig/backups/transfers.ts';
import { has } from '../rig/process.ts';
import { startTap } from '../rig/servers/tap.ts';
import { eventually } from '../rig/waiting.ts';

const MEGABYTES = Number(process.env.PERDURE_DIRECT_MB ?? 400);
const pathsOf = ({ transfers = [] }) => [...new Set(transfers.map(({ path, reason }) => reason ?? path))];

describe.skipIf(!canRun)('the direct path', () => {
  const site = new TransferSite();
  beforeAll(() => site.start());
  afterAll(() => site.remove());

  async function directly(...args: string[]) {
    const config = readFileSync(site.cluster.kubeconfig, 'utf8');
    const api = new URL(/https:[^\s"]+/.exec(config)[0]);
    let bytes = 0;
    const tap = await startTap(api, (chunk) => {
      bytes += chunk.length;
    });
    const KUBECONFIG = join(site.home, new URL(tap.origin).port);
    writeFileSync(KUBECONFIG, config.replace(api.origin, tap.origin));
    const result = await site.run(args, { KUBECONFIG }).finally(tap.close);
    const percent = bytes / (MEGABYTES * 1e4);
    console.log(`${args.join(' ')}: ${percent.toFixed(2)} % through the API server`);
    expect(pathsOf(result)).toEqual(['direct']);
    expect(percent).toBeLessThan(1);
    return result;
  }

  async function expectCopy(namespace: string, digest: string, expected: string) {
    const kube = site.cluster.kube.in(namespace);
    expect(await sh(kube, digest)).toBe(expected);
    expect(await sh(kube, 'find /data -type p 2>/dev/null || :')).toBe('');
    await eventually(async () => expect(await kube.ok(['get', 'pods', '-o', 'name'])).toBe('pod/db-0\n'), 60_000);
  }

  it.concurrent.for(Object.keys(WORKLOADS))('carries a backup, a restore and a move of %s', {
    timeout: 30 * 60_000,
  }, async (name) => {
    const { fill, digest } = WORKLOADS[name];
    const kube = await site.deploy(name);
    await sh(kube, fill(MEGABYTES));
    const expected = await sh(kube, digest);
    for (const [copy, store, ...key] of [
      [`${name}-s3`, `s3://backups/${name}`],
      [`${name}-claim`, `pvc:backups@${name}`, '--key-file', KEY_FILE],
    ]) {
      const { path, status } = await directly('backup', 'sts/db', store, '-n', name, ...key);
      expect(status.readBack).toBe(true);
      await directly('restore', path, '-n', copy, ...key);
      await expectCopy(copy, digest, expected);
      await kube.ok(['delete', 'namespace', copy, '--wait=false']);
    }
    await directly(
      'move',
      'sts/db',
      '-n',
      name,
      '--member=0',
      '--node',
      await site.otherNode(kube),
      '--accept=downtime',
    );
    await untilReady(kube);
    await expectCopy(name, digest, expected);
  });

  it("ships and replays PostgreSQL's log, and tests the backup", async () => {
    const { fill, digest } = WORKLOADS.postgresql;
    const kube = await site.deploy('postgresql', 'log');
    const backup = ['backup', 'sts/db', 's3://backups/log', '-n', 'log'];
    expect(pathsOf(await site.run(backup))).toEqual([]);
    for (const megabytes of [80, 1]) {
      await sh(kube, fill(megabytes));
      expect(pathsOf(await site.run([...backup, '--log']))).toEqual(megabytes > 1 ? ['direct'] : []);
    }
    expect(pathsOf(await site.run(['restore', 's3://backups/log/db', '-n', 'replayed']))).toEqual(['direct']);
    await expectCopy('replayed', digest, await sh(kube, digest));
    expect(pathsOf(await site.run(['restore', 's3://backups/log/db', '--test']))).toEqual(['direct']);
  });

  it('falls back if the image of the helper is missing', async () => {
    const { fill, digest } = WORKLOADS.redis;
    const kube = await site.deploy('redis', 'fallback');
    await sh(kube, fill(1));
    const flags = ['--transfer=direct', '--mover-image=example/missing:1'];
    const saved = await site.run(['backup', 'sts/db', 's3://backups/fallback', '-n', 'fallback', ...flags]);
    expect(pathsOf(saved)).toEqual([expect.stringContaining('example/missing')]);
    await site.run(['restore', saved.path, '-n', 'fallback-copy', ...flags]);
    for (const namespace of ['fallback', 'fallback-copy']) await expectCopy(namespace, digest, await sh(kube, digest));
  });

  it('waits for a Redis that is Ready before it has loaded its data', async () => {
    const { fill, digest, container } = WORKLOADS.redis;
    const kube = await site.deploy('redis', 'loading');
    const value = [...container.args, '--key-load-delay', '10000', '--loading-process-events-interval-bytes', '1024'];
    const patch = [{ op: 'replace', path: '/spec/template/spec/containers/0/args', value }];
    await kube.ok(['patch', 'sts/db', '--type=json', '-p', JSON.stringify(patch)]);
    await kube.ok(['rollout', 'status', 'sts/db']);
    await sh(kube, fill(2));
    const { path } = await site.run(['backup', 'sts/db', 's3://backups/loading', '-n', 'loading']);
    await site.run(['restore', path, '-n', 'loaded']);
    await expectCopy('loaded', digest, await sh(kube, digest));
  });

  // On the test bed, this process is in the network namespace that connects the nodes.
  it.runIf(isBed && has('tcpdump'))('shows no plain data in a capture of the network', async () => {
    const kube = await site.deploy('files', 'captured');
    await sh(kube, WORKLOADS.files.fill(10));
    const tcpdump = spawn('tcpdump', ['-i', 'any', '-B', '200000', '-w', '-']);
    const packets = tcpdump.stdout.toArray();
    await once(tcpdump.stderr, 'data');
    const run = async (...args) => expect(pathsOf(await site.run([...args, '--transfer=direct']))).toEqual(['direct']);
    try {
      for (const [index, store] of ['s3://backups/captured', 'pvc:backups@captured'].entries()) {
        await run('backup', 'sts/db', store, '-n', 'captured', '--compress=none');
        await run('restore', `${store}/db`, '-n', `captured-${index}`);
      }
      await run(
        'move',
        'sts/db',
        '-n',
        'captured',
        '--member=0',
        '--node',
        await site.otherNode(kube),
        '--accept=downtime',
      );
    } finally {
      tcpdump.kill();
    }
    const captured = Buffer.concat(await packets);
    console.log(`captured ${captured.length} bytes`);
    expect(captured.length).toBeGreaterThan(3e7);
    expect(captured.includes(MARKER)).toBe(false);
  });
});
