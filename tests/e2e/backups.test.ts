import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Kube, newestKubectl } from '../rig/kubectl.ts';
import { root } from '../rig/paths.ts';
import { Perdure } from '../rig/perdure.ts';
import { S3, s3Lacks } from '../rig/servers/s3.ts';
import { until } from '../rig/waiting.ts';

const kubectl = newestKubectl();
const SET = 'ledger-store';
const KEY = 'AGE-SECRET-KEY-1EGTZVFFV20835NWYV6270LXYVK2VKNX2MMDKWYKLMGR48UAWX40Q2P2LM0';

/** The ledger of a set, backed up while it is written to, and made anew from the directory alone. */
describe.skipIf(kubectl === undefined)('a backup', () => {
  const perdure = new Perdure();
  const home = mkdtempSync(join(tmpdir(), 'perdure-backups-'));
  const [store, key] = [join(home, 'store'), join(home, 'key')];
  const backup = (): string => join(store, readdirSync(store)[0]!);
  let kube: Kube;
  let s3: S3 | undefined;

  const elsewhere = (): string => (s3 === undefined ? join(home, 'elsewhere') : `s3://${s3.bucket}/team`);
  let earlier: string;
  /** Encrypted, and only the newest is kept. */
  const saveElsewhere = async (): Promise<{ path: string; deleted: readonly string[] }> =>
    JSON.parse(
      await perdure.command(['backup', `sts/${SET}`, elsewhere(), '--key-file', key, '--keep', '1', '-o', 'json']),
    );

  const leader = async (namespace: string): Promise<string> =>
    `http://${await new Kube(kubectl!, perdure.kubeconfig, namespace).ok(['get', 'pod', `${SET}-0`, '-o', 'jsonpath={.status.podIP}'])}:8080/entries`;
  const write = async (from: number, to: number): Promise<void> => {
    const url = await leader('default');
    for (let n = from; n < to; n++) await fetch(url, { method: 'POST', body: `entry ${n}` });
  };
  const entries = async (namespace: string): Promise<readonly string[]> =>
    ((await (await fetch(await leader(namespace))).json()) as { entries: string[] }).entries;

  beforeAll(async () => {
    await perdure.up('-f', join(root, 'examples', 'ledger-store'), '--wait');
    kube = new Kube(kubectl!, perdure.kubeconfig);
    if (s3Lacks === null) s3 = await S3.start();
    Object.assign(process.env, s3?.env);
    writeFileSync(key, KEY);
  });
  afterAll(async () => {
    s3?.stop();
    await perdure.remove();
    rmSync(home, { recursive: true, force: true });
  });

  it('holds all that was acknowledged before it', async () => {
    await write(0, 50);
    const writing = write(50, 150);
    expect(await perdure.command(['backup', `sts/${SET}`, store])).toContain(`from ${SET}-0`);
    await writing;
    earlier = (await saveElsewhere()).path;
    expect(readdirSync(backup()).sort()).toEqual(['backup.yaml', 'data', 'manifests.yaml']);
  });

  it('is proved by a restore that reads its data, and leaves nothing behind', async () => {
    expect(await perdure.command(['restore', backup(), '--test'])).toMatch(
      /^verified: it answered after \d+ s \(RTO\), with all data .*passed +contents/s,
    );
    expect(readFileSync(join(backup(), 'backup.yaml'), 'utf8')).toMatch(/"?verifiedAt"?: /);
    await kube.ok(['wait', '--for=delete', 'namespace', '-l', 'perdure.dev/restore-test', '--timeout=200s']);
    expect(await kube.ok(['get', 'namespaces', '-o', 'name'])).not.toContain('restore-test');
  });

  it(`becomes a set of its own, with as many members, from S3 and encrypted${s3Lacks === null ? '' : ` (from a directory: ${s3Lacks})`}`, async () => {
    const { path, deleted } = await saveElsewhere();
    expect(deleted).toEqual([earlier]);
    expect(path).toContain(`${elsewhere()}/${SET}-`);
    const [moment, place] = [new Date(Date.now() + 60_000).toISOString(), ['--key-file', key, '-n', 'again']];
    const later = ['restore', `${elsewhere()}/${SET}`, '--at', moment, ...place];
    await expect(perdure.command(later)).rejects.toThrow('no log reaches');
    expect(await perdure.command([...later, '--accept', 'other-data'])).toMatch(
      /, with all data until \S+Z, \d+\w* before \S+Z and \w+ before the restore/,
    );
    const again = new Kube(kubectl!, perdure.kubeconfig, 'again');
    await again.ok(['rollout', 'status', `sts/${SET}`, '--timeout=200s']);
    const restored = await entries('again');
    expect(restored.length).toBeGreaterThanOrEqual(50);
    expect(restored).toEqual((await entries('default')).slice(0, restored.length));
    expect((await again.json<{ status: { readyReplicas: number } }>(['get', 'sts', SET])).status.readyReplicas).toBe(3);
  });

  it('is written over nothing, and not used when it is damaged', async () => {
    await expect(perdure.command(['restore', backup()])).rejects.toThrow(`default already has statefulset ${SET}, pvc`);
    appendFileSync(join(backup(), 'data'), 'x');
    await expect(perdure.command(['restore', backup(), '-n', 'other'])).rejects.toThrow('is corrupt');
    expect(await kube.ok(['get', 'namespaces', '-o', 'name'])).not.toContain('other');
  });

  it.each([
    ['plain', []],
    ['encrypted', ['--key-file', join(root, 'tests/promise/backup-format-1/test-key.txt')]],
  ])('of format 2 restores whole: %s', async (name, flags) => {
    execFileSync('tar', ['-xJf', join(root, 'tests/promise/backup-format-2/store.tar.xz'), '-C', home, name]);
    await perdure.command(['restore', join(home, name, SET), '-n', name, '--member', '0', ...flags]);
    expect(await entries(name)).toEqual([1, 2, 3, 4, 5].map((n) => `entry ${n}`));
  });

  it('is made and tested by CronJobs, with the rights of their manifest', async () => {
    const examples = join(root, 'examples', 'backups');
    await perdure.up('-f', join(examples, 'backups.yaml'), '-f', join(examples, 'cluster-access.yaml'));
    for (const [job, says] of [
      ['backup', /^\/backups\/ledger-store-\d+t\d+z: \d+ bytes/m],
      ['restore-test', /^verified: it answered after \d+ s \(RTO\)/m],
    ] as const) {
      await kube.ok(['create', 'job', `--from=cronjob/${job}`, job]);
      await kube.ok(['wait', '--for=condition=Complete', `job/${job}`, '--timeout=200s']);
      expect(await kube.ok(['logs', `job/${job}`])).toMatch(says);
    }
    const tests = new Kube(kubectl!, perdure.kubeconfig, 'restore-tests');
    await until(
      'nothing is left of the test',
      async () => !(await tests.ok(['get', 'sts,pods,pvc', '-o', 'name'])).trim(),
    );
  });

  it('leaves no half behind when it fails', async () => {
    const before = readdirSync(store);
    const command = ['sh', '-c', 'echo half; echo no room >&2; exit 3'];
    const profile = {
      ...{ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataProfile', metadata: { name: 'broken' } },
      spec: {
        observe: [{ http: { port: 8080, path: 'status' }, facts: { role: { json: '.role' } } }],
        backup: { save: command, load: command, read: command },
      },
    };
    await kube.ok(['apply', '-f', join(root, 'charts/perdure-operator/definitions/data-profile.yaml')]);
    await until('the kind is served', async () => {
      await kube.ok(['apply', '-f', '-'], { input: JSON.stringify(profile) });
      return true;
    });
    await kube.ok(['annotate', 'sts', SET, 'perdure.dev/data-profile=broken']);
    await expect(perdure.command(['backup', `sts/${SET}`, store])).rejects.toThrow('failed: no room');
    expect(readdirSync(store)).toEqual(before);
  });
});
