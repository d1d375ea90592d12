// Movers on real kubelets.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { statefulSet } from '../rig/backups/site.ts';
import { deleteNamespace, kubeIn, newNamespace, perdureOk } from '../rig/bed/bed.ts';
import { reachS3, startS3 } from '../rig/bed/s3.ts';
import { has } from '../rig/process.ts';

const FILL = `cd /data; mkdir -m 2750 d; head -c 3M /dev/urandom >d/random; truncate -s 100M sparse
  ln d/random hard; ln -s d/random soft; chown -hR 1234:5678 d soft; chmod 400 sparse`;
const LIST = `cd /data; find . -mindepth 1 -name lost+found -prune -o -printf '%p %y %m %U:%G %n %T@ %l\\n' | sort
  sha256sum d/random sparse`;

describe('a StatefulSet without a profile', () => {
  const home = mkdtempSync(join(tmpdir(), 'perdure-volumes-'));
  const list = (namespace: string) => kubeIn(namespace).ok(['exec', 'files-0', '--', 'sh', '-c', LIST]);

  beforeAll(async () => {
    const kube = await newNamespace('files');
    await kube.apply(...statefulSet('files'));
    await startS3('files-s3');
    await kube.ok(['rollout', 'status', 'sts/files']);
    await kube.ok(['exec', 'files-0', '--', 'sh', '-ec', FILL]);
  });
  afterAll(async () => {
    await Promise.all(['files', 'files-s3', 'files-copy'].map(deleteNamespace));
    rmSync(home, { recursive: true, force: true });
  });

  async function expectEqualCopy(store: string) {
    await deleteNamespace('files-copy');
    const saved = JSON.parse(await perdureOk('backup', 'sts/files', store, '-n', 'files', '-o', 'json'));
    const { verified } = JSON.parse(await perdureOk('restore', saved.path, '-n', 'files-copy', '-o', 'json'));
    expect([verified, await list('files-copy')]).toEqual([saved.status.consistency !== 'live', await list('files')]);
    return saved.status.volumes[0];
  }

  it('is restored from a directory, equal file by file', () => expectEqualCopy(join(home, 'store')));

  it.skipIf(!has('restic'))('is restored from a restic repository that its mover wrote', async () => {
    Object.assign(process.env, { RESTIC_PASSWORD: 'test', RESTIC_CACHE_DIR: join(home, 'cache') });
    expect((await expectEqualCopy(`restic:s3:${await reachS3('files-s3')}/backups/files`)).restic).toBeDefined();
  });
});
