import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { canRun, KEY_FILE, leftovers, SHELL_LESS, Site, statefulSet } from '../rig/backups/site.ts';
import { harmed } from '../rig/cli.ts';
import type { Kube } from '../rig/kubectl.ts';
import { until } from '../rig/waiting.ts';

const APART = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app: 'files' } } };
const FILES = statefulSet('files', {
  replicas: 3,
  volumes: ['data', 'logs'],
  container: { image: SHELL_LESS, command: ['/sleep', '100000'] },
  pod: { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [APART] } } },
});

describe.skipIf(!canRun)('a set with an unknown image that has no shell', () => {
  const [site, other] = [new Site(), new Site()];
  const store = join(site.home, 'store');
  let [kube, original, saved]: [Kube, unknown[], any] = [];

  beforeAll(async () => {
    await Promise.all([site.start(), other.start()]);
    kube = await site.deploy('shop', FILES);
    await site.fill(kube);
    original = await site.witness(kube);
    saved = await site.run('backup', 'sts/files', store, '-n', 'shop');
  });
  afterAll(() => Promise.all([site.remove(), other.remove()]));

  it('is saved claim by claim, as a live copy that tar reads', async () => {
    expect(saved.status).toMatchObject({ consistency: 'live', readBack: true, inventory: { complete: true } });
    expect(saved.status.volumes).toHaveLength(6);
    const listed = execFileSync('tar', ['-tf', join(saved.path, 'volume.logs-files-2.tar')], { encoding: 'utf8' });
    expect(listed).toContain('./uploads/a.png');
    await until('its movers are gone', async () => (await leftovers(kube)).length === 0);
    expect(await site.witness(kube)).toEqual(original);
  });

  it('is equal file by file but not verified on another cluster, where its members keep apart', async () => {
    const { verified, checks } = await other.run('restore', saved.path);
    expect([verified, checks.map(({ name, result }) => `${name} ${result}`)]).toEqual([
      false,
      ['checksum passed', 'files passed', 'ready passed'],
    ]);
    expect(await other.witness(other.in('shop'))).toEqual(original);
    expect(await leftovers(other.in('shop'))).toEqual([]);
    await expect(other.run('restore', saved.path)).rejects.toThrow('never overwrites');
  });

  it('restores one member beside its source, under another name and in another size and class', async () => {
    await site.run(
      'restore',
      saved.path,
      '--name',
      'copy',
      '--member',
      'files-1',
      '--size',
      'data=2Gi',
      '--storage-class',
      'standard-retain',
    );
    expect(await site.witness(kube, ['data-copy-1', 'logs-copy-1'])).toEqual([original[1], original[4]]);
    expect((await kube.json(['get', 'pvc', 'data-copy-1'])).spec).toMatchObject({
      storageClassName: 'standard-retain',
      resources: { requests: { storage: '2Gi' } },
    });
    const endpoints = (service) =>
      kube.ok([
        'get',
        'endpointslices',
        '-l',
        `kubernetes.io/service-name=${service}`,
        '-o',
        'jsonpath={..targetRef.name}',
      ]);
    await expect.poll(() => endpoints('copy'), { timeout: 60_000 }).toBe('copy-1');
    expect(await endpoints('files')).not.toContain('copy');
  });

  it('restores one path to a local directory', async () => {
    const to = join(site.home, 'out');
    const path = (name, ...more) => site.run('restore', saved.path, '--path', name, '--to', to, ...more);
    await expect(path('/data/uploads')).rejects.toThrow('--member files-0');
    await expect(path('/data/none', '--member', '2')).rejects.toThrow('Not found in archive');
    await path('/data/uploads', '--member', 'files-2');
    const source = await site.directoryOf(kube, 'data-files-2');
    expect(readFileSync(join(to, 'uploads/a.png')).equals(readFileSync(join(source, 'uploads/a.png')))).toBe(true);
    await expect(path('logs/zero', '--member', '0')).rejects.toThrow('is not empty');
  });

  it.each([
    [
      'a flipped bit',
      /SHA-256 mismatch in volume\.data-files-1\.tar/,
      (file) =>
        writeFileSync(
          file,
          readFileSync(file).map((byte, at) => (at === 5000 ? byte ^ 1 : byte)),
        ),
    ],
    ['a missing file', /volume\.data-files-1\.tar cannot be read/, (file) => rmSync(file)],
  ])('names %s, and changes nothing, even in place', async (name, error, damage) => {
    const copy = join(site.home, name, basename(saved.path));
    cpSync(saved.path, copy, { recursive: true });
    damage(join(copy, 'volume.data-files-1.tar'));
    const before = await kube.json(['get', 'sts', 'files']);
    await expect(site.run('restore', copy, '--in-place')).rejects.toThrow(error);
    expect(await kube.json(['get', 'sts', 'files'])).toEqual(before);
  });

  it('names the file that a full store cannot take, and leaves the earlier backup', async ({ onTestFinished }) => {
    const small = join(site.home, 'small');
    cpSync(store, join(site.home, 'seed'), { recursive: true });
    execFileSync('sh', [
      '-ec',
      'mkdir "$1"; mount -t tmpfs -o size="$2" none "$1"',
      'sh',
      small,
      `${saved.status.bytes + 1_000_000}`,
    ]);
    onTestFinished(() => execFileSync('umount', [small]));
    cpSync(store, small, { recursive: true });
    await expect(site.run('backup', 'sts/files', small, '-n', 'shop', '--keep', '1')).rejects.toThrow(
      /cannot write .*volume\.\w+-files-\d\.tar: ENOSPC/,
    );
    expect((await site.run('backup', 'list', small)).backups.map(({ state }) => state)).toEqual(['Stored']);
    expect(readdirSync(small)).toEqual([basename(saved.path)]);
  });

  it('is restored in place, after a safety copy that brings the later data back', async () => {
    const claims = ['data-files-0', 'logs-files-0', 'data-files-1'];
    for (const claim of claims) writeFileSync(join(await site.directoryOf(kube, claim), 'later'), claim);
    const later = await site.witness(kube, claims);
    const { safetyCopy } = await site.run('restore', saved.path, '--in-place', '--member', '0');
    expect(await site.witness(kube, claims)).toEqual([original[0], original[3], later[2]]);
    await site.run('restore', safetyCopy, '--in-place', '--member', '0');
    expect(await site.witness(kube, claims)).toEqual(later);
    expect((await kube.json(['get', 'sts', 'files'])).spec.replicas).toBe(3);
  });

  it('keeps the backup from before a small file was emptied', async () => {
    const small = await site.deploy('small', statefulSet('notes'));
    const saveWith = async (lines: number) => {
      await small.ok(['exec', 'notes-0', '--', 'sh', '-c', `seq ${lines} >/data/notes`]);
      return site.run('backup', 'sts/notes', join(site.home, 'notes'), '-n', 'small', '--keep', '1');
    };
    expect((await saveWith(9)).status.volumes).toMatchObject([{ entries: 2, fileBytes: 18 }]);
    expect((await saveWith(0)).retention.backups).toMatchObject([{ change: { reason: 'Shrank' } }]);
  });

  it('is saved and tested while it is scaled to zero, encrypted and without root', async () => {
    const securityContext = {
      runAsNonRoot: true,
      runAsUser: 1000,
      fsGroup: 1000,
      seccompProfile: { type: 'RuntimeDefault' },
    };
    const container = { securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } } };
    const restricted = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    const strict = await site.deploy('strict', statefulSet('app', { pod: { securityContext }, container }), restricted);
    await site.deploy('strict-tests', [], { ...restricted, 'perdure.dev/restore-test': 'true' });
    await strict.ok(['exec', 'app-0', '--', 'sh', '-c', 'mkdir /data/d; echo secret > /data/d/f; chmod 600 /data/d/f']);
    await strict.ok(['scale', 'sts/app', '--replicas=0']);
    await strict.ok(['wait', '--for=delete', 'pod/app-0']);
    const { path, status } = await site.run('backup', 'sts/app', store, '-n', 'strict', '--key-file', KEY_FILE);
    expect(status.volumes).toMatchObject([
      { copiedFrom: 'unused-volume', consistency: 'crash-consistent', entries: 3 },
    ]);
    expect(readdirSync(path)).toContain('volume.data-app-0.tar.age');
    expect(await site.run('restore', path, '--test-in', 'strict-tests', '--key-file', KEY_FILE)).toMatchObject({
      verified: true,
    });
    expect(await site.in('strict-tests').ok(['get', 'sts,pods,pvc', '-o', 'name'])).toBe('');

    // A test that starts nothing does not clear the failure of one that did.
    const description = join(path, 'backup.yaml');
    const saved = parse(readFileSync(description, 'utf8'));
    const testFailedAt = '2026-01-15T00:00:00Z';
    writeFileSync(description, JSON.stringify({ ...saved, status: { ...saved.status, testFailedAt } }));
    await harmed(site.run('restore', path, '--test-in', 'strict-tests', '--key-file', KEY_FILE, '--no-start'));
    expect(parse(readFileSync(description, 'utf8')).status.testFailedAt).toBe(testFailedAt);
  });
});
