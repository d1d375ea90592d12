import { mkdir, mkdtemp, readdir, readFile, readlink, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { systemRandom } from '../../base/random.ts';
import { ManualClock } from '../../client/testing/manual-clock.ts';
import { MemoryClient } from '../../client/testing/memory-client.ts';
import type { KubeObject } from '../../schema/object.ts';
import { nodeFiles } from '../adapters/node-files.ts';
import type { Lookup } from '../lookup.ts';
import { prepareHostPath } from './host-path.ts';
import { type HostVolumesOptions, hostVolumes } from './host-volumes.ts';
import type { ClaimOfPod, VolumeManager } from './volume-manager.ts';

let directory: string;
let volumes: VolumeManager;
const configMaps = new Map<string, KubeObject>();
const lookup: Lookup = {
  configMap: (_namespace, name) => configMaps.get(name),
  secret: (_namespace, name) =>
    name === 's'
      ? {
          apiVersion: 'v1',
          kind: 'Secret',
          metadata: { name },
          data: { pass: Buffer.from('geheim').toString('base64') },
        }
      : undefined,
  claim: () => undefined,
  claimsRevision: () => 0,
  volume: () => undefined,
  storageClass: () => undefined,
  services: () => [],
};
const configMap = (data: Record<string, string>) =>
  configMaps.set('c', { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'c' }, data });

/** As a process that starts has them. */
function start(options: Partial<HostVolumesOptions> = {}): VolumeManager {
  const clock = new ManualClock();
  const client = new MemoryClient(clock);
  client.createSub = async () => ({ status: { token: 'tok', expirationTimestamp: '2026-01-01T01:00:00Z' } }) as never;
  return hostVolumes({
    client,
    clock,
    random: systemRandom,
    files: nodeFiles,
    lookup,
    directory,
    provisioned: join(directory, 'provisioned'),
    hostIPs: ['10.0.0.1'],
    podIPs: () => ['10.1.0.1'],
    allocatable: () => ({}),
    allowHostPath: false,
    canChangeOwner: false,
    ...options,
  });
}
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'perdure-volumes-'));
  configMaps.clear();
  volumes = start();
});
afterEach(async () => {
  volumes.stop();
  await rm(directory, { recursive: true, force: true });
});

function pod(volume: object, mounts: object[] = [{ name: 'v', mountPath: '/v' }]) {
  const template = { name: 'main', volumeMounts: mounts };
  return {
    template,
    pod: {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'p', namespace: 'ns', uid: 'u', labels: { a: 'b' } },
      spec: { volumes: [{ name: 'v', ...volume }], containers: [template] },
    } as KubeObject,
  };
}
const root = () => join(directory, 'pods/u/volumes/v');
const none = new Map<string, string>();

describe('volumes on the host', () => {
  it('are given to the group of a pod once, whoever starts again meanwhile', async () => {
    const given: string[] = [];
    const files = { ...nodeFiles, giveToGroup: async (path: string) => void given.push(path) };
    const volume = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'kept' }, spec: {} };
    const claim: ClaimOfPod = { name: 'data', claim: volume, volume };
    const { pod: p } = pod({ emptyDir: {} });
    p.spec.securityContext = { fsGroup: 26 };
    p.spec.volumes.push({ name: 'data', persistentVolumeClaim: { claimName: 'data' } });
    for (const _ of ['first', 'again']) await start({ files, canChangeOwner: true }).prepare(p, [claim]);
    expect(given).toEqual([root(), join(directory, 'volumes/kept')]);
    const next = { ...p, metadata: { ...p.metadata, uid: 'next' } };
    await start({ files, canChangeOwner: true }).prepare(next, [claim]);
    expect(given).toHaveLength(4);
  });

  it('have the mount points of the volumes inside a configMap, also after it has changed', async () => {
    configMap({ one: '1' });
    const paths = ['/v/', '/v/a/b', '/v/a/b/deeper', '/v/one', '/vv'];
    const mounts = paths.map((mountPath, at) => ({ name: at === 0 ? 'v' : 'other', mountPath }));
    const { pod: p } = pod({ configMap: { name: 'c' } }, mounts);
    await volumes.prepare(p);
    const { ino } = await stat(join(root(), 'a/b'));
    const version = await readlink(join(root(), '..data'));
    await start().prepare(p);
    expect(await readlink(join(root(), '..data'))).toBe(version);
    configMap({ one: 'changed' });
    await start().prepare(p);
    expect(await readFile(join(root(), 'one'), 'utf8')).toBe('changed');
    expect((await stat(join(root(), 'a/b'))).ino).toBe(ino);
    expect(await readdir(join(root(), 'a/b'))).toEqual([]);
  });

  it('makes a configMap volume through ..data and follows changes', async () => {
    configMap({ one: '1', two: '2' });
    const { pod: p, template } = pod({ configMap: { name: 'c', defaultMode: 0o600 } });
    await volumes.prepare(p);
    expect(await readFile(join(root(), 'one'), 'utf8')).toBe('1');
    expect(await readlink(join(root(), 'one'))).toBe('..data/one');
    expect((await stat(join(root(), 'one'))).mode & 0o777).toBe(0o600);
    expect(await volumes.mounts(p, template, none)).toEqual([
      { hostPath: root(), containerPath: '/v', readOnly: true },
    ]);
    configMap({ one: 'changed' });
    volumes.sourceChanged('ConfigMap', 'ns', 'c');
    await vi.waitFor(async () => expect(await readFile(join(root(), 'one'), 'utf8')).toBe('changed'), 30_000);
    await expect(stat(join(root(), 'two'))).rejects.toThrow();
  });

  it('projects tokens, keys and the pod itself into one volume', async () => {
    configMap({ 'ca.crt': 'CA' });
    const sources = [
      { serviceAccountToken: { path: 'token', expirationSeconds: 3607 } },
      { configMap: { name: 'c', items: [{ key: 'ca.crt', path: 'certs/ca.crt' }] } },
      { secret: { name: 's' } },
      { downwardAPI: { items: [{ path: 'labels', fieldRef: { fieldPath: 'metadata.labels' } }] } },
    ];
    await volumes.prepare(pod({ projected: { sources } }).pod);
    const read = (path: string) => readFile(join(root(), path), 'utf8');
    expect([await read('token'), await read('certs/ca.crt'), await read('pass'), await read('labels')]).toEqual([
      'tok',
      'CA',
      'geheim',
      'a="b"',
    ]);
  });

  it.skipIf(process.getuid?.() !== 0)('shows a token to those that run in the pod, and nobody else', async () => {
    const volume = { projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } };
    const seen: string[] = [];
    for (const [securityContext, other] of [
      [{}],
      [{ runAsUser: 1000 }],
      [{ runAsUser: 1000 }, { runAsUser: 1001 }],
      [{ fsGroup: 2000 }],
      [{ runAsUser: 1000, fsGroup: 2000 }],
    ]) {
      volumes = start({ canChangeOwner: true });
      const { pod: p } = pod(volume);
      p.spec.securityContext = securityContext;
      p.spec.containers.push({ name: 'other', securityContext: other });
      await volumes.prepare(p);
      const { mode, uid, gid } = await stat(join(root(), 'token'));
      seen.push(`${(mode & 0o777).toString(8)} ${uid} ${gid}`);
      await volumes.teardown(p);
    }
    expect(seen).toEqual(['644 0 0', '600 1000 0', '644 0 0', '640 0 2000', '640 1000 2000']);
  });

  it('writes nothing more into what it takes away', async () => {
    const labels = { items: [{ path: 'labels', fieldRef: { fieldPath: 'metadata.labels' } }] };
    const { pod: p } = pod({ downwardAPI: labels });
    await volumes.prepare(p);
    for (const a of ['1', '2', '3']) volumes.podChanged!({ ...p, metadata: { ...p.metadata, labels: { a } } });
    await volumes.teardown(p);
    await expect(stat(join(directory, 'pods/u'))).rejects.toThrow('ENOENT');
  });

  it('says which object or key is missing', async () => {
    await expect(volumes.prepare(pod({ configMap: { name: 'c' } }).pod)).rejects.toMatchObject({
      eventMessage: 'MountVolume.SetUp failed for volume "v" : configmap "c" not found',
    });
    configMap({});
    await expect(
      volumes.prepare(pod({ configMap: { name: 'c', items: [{ key: 'k', path: 'k' }] } }).pod),
    ).rejects.toThrow('configmap references non-existent config key: k');
    await expect(volumes.prepare(pod({ hostPath: { path: '/' } }).pod)).rejects.toThrow(
      'hostPath volumes are not allowed',
    );
  });

  it('keeps the data of a claim when the pod goes', async () => {
    const { pod: p, template } = pod({ persistentVolumeClaim: { claimName: 'data' } }, [
      { name: 'v', mountPath: '/v', subPathExpr: '$(WHO)' },
    ]);
    const bound: ClaimOfPod = {
      name: 'v',
      claim: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' } },
      volume: { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'pv' }, spec: {} },
    };
    await volumes.prepare(p, [bound]);
    const [mount] = await volumes.mounts(p, template, new Map([['WHO', 'me']]));
    expect(mount?.hostPath).toBe(join(directory, 'volumes/pv/me'));
    await nodeFiles.write(`${mount?.hostPath}/file`, 'kept');
    await volumes.teardown(p);
    expect(await readFile(`${mount?.hostPath}/file`, 'utf8')).toBe('kept');
  });

  it('leaves nothing behind of a pod that ends while its volumes are made', async () => {
    configMap({ a: '1', b: '2' });
    const { pod: p } = pod({ configMap: { name: 'c' } }, [{ name: 'v', mountPath: '/v' }]);
    const made = volumes.prepare(p);
    await volumes.teardown(p);
    await made;
    await expect(stat(root())).rejects.toThrow('ENOENT');
  });

  it("reaches another pod's claim through the kubelet's path for it, and keeps the data when that pod goes", async () => {
    volumes = start({ allowHostPath: true });
    const { pod: owner } = pod({ persistentVolumeClaim: { claimName: 'data' } });
    const claim = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'data' } };
    const spec = { csi: { driver: 'example.com', volumeHandle: 'pv' } };
    const volume = { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name: 'pv' }, spec };
    await volumes.prepare(owner, [{ name: 'v', claim, volume }]);
    const path = `/var/lib/kubelet/pods/${owner.metadata.uid}/volumes/kubernetes.io~csi/pv/mount`;
    const agent = pod({ hostPath: { path, type: 'Directory' } }, [{ name: 'v', mountPath: '/v' }]);
    const other = { ...agent.pod, metadata: { ...agent.pod.metadata, uid: 'agent' } };
    await volumes.prepare(other);
    const [mount] = await volumes.mounts(other, agent.template, none);
    await nodeFiles.write(`${mount?.hostPath}/file`, 'kept');
    await volumes.teardown(owner);
    expect(await readFile(join(directory, 'volumes/pv/file'), 'utf8')).toBe('kept');
  });

  it('makes a hostPath without a type where it is missing', async () => {
    const path = join(directory, 'host', 'deep');
    await prepareHostPath(nodeFiles, path, '');
    expect((await stat(path)).mode & 0o777).toBe(0o755);
    await expect(prepareHostPath(nodeFiles, `${path}/x`, 'Directory')).rejects.toThrow('is not a directory');
  });

  it('refuses an image as a volume, with its reason', async () => {
    await expect(volumes.prepare(pod({ image: { reference: 'data:1' } }).pod)).rejects.toMatchObject({
      eventMessage: expect.stringMatching(
        /volume "v" : volumes of type image cannot be mounted on this node: "data:1"/,
      ),
    });
  });

  it('lets no link lead a subPath out of the volume', async () => {
    const { pod: p, template } = pod({ emptyDir: {} }, [{ name: 'v', mountPath: '/v', subPath: 'out' }]);
    await volumes.prepare(p);
    await nodeFiles.link('/etc', join(root(), 'out'));
    await expect(volumes.mounts(p, template, none)).rejects.toThrow(
      'failed to prepare subPath for volumeMount "v" of container "main"',
    );
  });

  it('finds what Perdure made by its name, and puts nothing in the place of what is lost', async () => {
    const { pod: p, template } = pod({ persistentVolumeClaim: { claimName: 'c' } });
    const volume = {
      apiVersion: 'v1',
      kind: 'PersistentVolume',
      metadata: { name: 'pvc-1', annotations: { 'pv.kubernetes.io/provisioned-by': 'perdure.dev/local' } },
      spec: { hostPath: { path: join(directory, 'elsewhere/pvc-1'), type: 'DirectoryOrCreate' } },
    } as KubeObject;
    const claims = [{ name: 'v', volume }] as unknown as ClaimOfPod[];
    await mkdir(join(directory, 'elsewhere/pvc-1'), { recursive: true });
    await expect(volumes.prepare(p, claims)).rejects.toThrow('the data of volume pvc-1 is gone');
    const path = join(directory, 'provisioned/pvc-1');
    expect(await stat(path).catch(() => null)).toBeNull();
    await mkdir(path, { recursive: true });
    await volumes.prepare(p, claims);
    expect((await volumes.mounts(p, template, none))[0]?.hostPath).toBe(path);
  });
});
