import { chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  BUSYBOX,
  busyboxFiles,
  isStatic,
  POSTGRES,
  postgresFiles,
  saved,
  type TestImage,
  tar,
} from '../rig/images/layers.ts';
import { Kube, newestKubectl } from '../rig/kubectl.ts';
import { Perdure } from '../rig/perdure.ts';
import { has } from '../rig/process.ts';
import { TestRegistry } from '../rig/servers/registry.ts';
import { until } from '../rig/waiting.ts';

const kubectl = newestKubectl();
const isRoot = process.getuid?.() === 0;
const NOBODY = 4321;
const PINNED = `example.invalid/imported:1@sha256:${'5'.repeat(64)}`;

/** As root, and as an ordinary user. */
const USERS: [name: string, enter: string[]][] = [
  ['root', []],
  ['an ordinary user', isRoot ? ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups'] : []],
];

const COMMANDS = 'sh cat echo id ls sleep tar test touch wc httpd stat find env wget'.split(' ');

function busybox(): Buffer {
  return tar([
    ...busyboxFiles(COMMANDS),
    { name: 'tmp/', type: '5', mode: 0o1777 },
    { name: 'srv/', type: '5', uid: 1234, gid: 1234 },
    { name: 'srv/seed', data: 'from the image', uid: 1234 },
    { name: 'etc/passwd', mode: 0o644, data: 'root:x:0:0::/root:/bin/sh\nweb:x:1234:1234::/srv:/bin/sh\n' },
    { name: 'etc/group', mode: 0o644, data: 'root:x:0:\nweb:x:1234:\nmore:x:77:web\n' },
    { name: 'etc/old', data: 'old' },
  ]);
}

const pod = (name: string, image: string, container: object = {}, spec: object = {}) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name },
  spec: { terminationGracePeriodSeconds: 1, containers: [{ name: 'main', image, ...container }], ...spec },
});

const skipped = kubectl === undefined ? 'kubectl' : !isStatic ? 'a static busybox (Debian: busybox-static)' : null;
if (skipped !== null) describe.skip(`images: this machine has no ${skipped}`, () => it('needs it', () => undefined));

describe.skipIf(skipped !== null).each(USERS)('images, as %s', (_user, enter) => {
  const perdure = new Perdure(enter);
  const files = mkdtempSync(join(tmpdir(), 'perdure-image-files-'));
  let registry: TestRegistry;
  let kube: Kube;
  const ready = (...names: readonly string[]): Promise<string> =>
    kube.ok(['wait', '--for=condition=Ready', '--timeout=200s', ...names.map((name) => `pod/${name}`)]);
  const waiting = (name: string, reason: string): Promise<string> =>
    until(`${name} is ${reason}`, async () => {
      const { status } = await kube.json<{
        status: { containerStatuses?: { state: { waiting?: { reason: string; message: string } } }[] };
      }>(['get', 'pod', name]);
      const state = status.containerStatuses?.[0]?.state.waiting;
      return state?.reason === reason ? state.message : null;
    });

  beforeAll(async () => {
    registry = await new TestRegistry().listen();
    const base = busybox();
    const server: TestImage = {
      // Each build step that changes nothing adds the same empty layer.
      layers: [
        base,
        tar([]),
        tar([{ name: 'etc/.wh.old' }, { name: 'srv/index.html', data: 'hello', mode: 0o644 }]),
        tar([]),
      ],
      config: {
        Entrypoint: ['sh', '-c', 'id > /tmp/id; env > /tmp/env; exec httpd -f -p 8080 -h "$0"'],
        Cmd: ['/srv'],
        Env: ['PATH=/bin', 'GREETING=a=b'],
        User: 'web',
        WorkingDir: '/srv/work',
        Volumes: { '/srv': {} },
      },
    };
    registry.push('web', '1', server);
    registry.push('static', '1', {
      layers: [tar([{ name: 'busybox', data: readFileSync(BUSYBOX) }])],
      config: { Entrypoint: ['/busybox', 'sleep', '1000'] },
    });
    registry.push('private', '1', { layers: [base], config: { Cmd: ['/bin/sleep', '1000'] } });
    registry.logins.set('private', { user: 'me', password: 'secret', scheme: 'bearer' });
    registry.push('foreign', '1', { layers: [base], architecture: 's390x' });
    const many = Array.from({ length: 5000 }, (_, index) => ({
      name: `many/${index % 50}/${index}`,
      data: String(index),
    }));
    registry.push('many', '1', { layers: [base, tar(many)], config: { Cmd: ['/bin/sleep', '1000'] } });
    writeFileSync(
      join(files, 'loaded.tar'),
      saved(['loaded:1'], { layers: [base], config: { Cmd: ['/bin/sleep', '1000'] } }),
      { mode: 0o644 },
    );
    writeFileSync(join(files, 'images.yaml'), `registries: {"${registry.host}": {}}\n`);
    mkdirSync(join(files, 'home'));
    if (isRoot && enter.length > 0)
      for (const path of [perdure.dataDir, files, join(files, 'home')]) chownSync(path, NOBODY, NOBODY);
    process.env.DOCKER_CONFIG = join(files, 'home');
    await perdure.command(['image', 'load', join(files, 'loaded.tar')]);
    writeFileSync(join(files, 'files.tar'), tar([{ name: 'busybox', data: readFileSync(BUSYBOX) }]), { mode: 0o644 });
    const program = ['-c', 'ENTRYPOINT ["/busybox"]', '-c', 'CMD ["sleep", "1000"]', '-c', 'USER 1234'];
    await perdure.command(['image', 'import', join(files, 'files.tar'), PINNED, ...program]);
    await perdure.up('--images', join(files, 'images.yaml'));
    kube = new Kube(kubectl!, perdure.kubeconfig);
  });
  afterAll(async () => {
    await perdure.remove();
    await registry.close();
    rmSync(files, { recursive: true, force: true });
  });

  it('run as they say, with their own files and none of the machine', async () => {
    const probe = { readinessProbe: { exec: { command: ['test', '-f', '/tmp/env'] }, periodSeconds: 1 } };
    await kube.apply(
      pod('web', `${registry.host}/web:1`, probe),
      pod('web-too', `${registry.host}/web:1`, probe),
      pod('static', `${registry.host}/static:1`),
      pod('many', `${registry.host}/many:1`),
      pod('loaded', 'loaded:1'),
      pod('imported', PINNED, { securityContext: { runAsNonRoot: true }, imagePullPolicy: 'Always' }),
    );
    await ready('web', 'web-too', 'static', 'many', 'loaded', 'imported');
    expect(await kube.ok(['exec', 'imported', '--', '/busybox', 'id', '-u'])).toBe('1234\n');
    const run = (...command: string[]): Promise<string> => kube.ok(['exec', 'web', '--', ...command]);
    expect(await run('cat', '/tmp/id')).toContain('uid=1234(web) gid=1234(web)');
    expect(await run('cat', '/tmp/env')).toMatch(/^GREETING=a=b$/m);
    expect(await run('cat', '/tmp/env')).toMatch(/^PWD=\/srv\/work$/m);
    expect((await run('ls', '/')).split('\n').filter(Boolean)).toEqual([
      'bin',
      'dev',
      'etc',
      'proc',
      'srv',
      'sys',
      'tmp',
      'var',
    ]);
    expect((await run('ls', '/etc')).split('\n').filter(Boolean)).toEqual([
      'group',
      'hostname',
      'hosts',
      'passwd',
      'resolv.conf',
    ]);
    expect(await run('sh', '-c', 'echo more > /srv/more; cat /srv/seed /srv/more')).toBe('from the imagemore\n');
    expect((await kube.ok(['exec', 'many', '--', 'sh', '-c', 'find /many -type f | wc -l'])).trim()).toBe('5000');
    // Both listen on the same port of every address.
    const ask = ['sh', '-c', 'echo $HOSTNAME > /srv/name; wget -qO- http://127.0.0.1:8080/name'];
    for (const name of ['web', 'web-too']) expect(await kube.ok(['exec', name, '--', ...ask])).toBe(`${name}\n`);
    const local = join(files, 'copied');
    await kube.ok(['cp', 'web:/srv/index.html', local]);
    expect(readFileSync(local, 'utf8')).toBe('hello');
    const node = await kube.json<{ items: { status: { images: { names: string[] }[] } }[] }>(['get', 'nodes']);
    expect(node.items[0]!.status.images.flatMap(({ names }) => names)).toContain('docker.io/library/loaded:1');
  });

  it('are mounted as volumes, and run beside others', async () => {
    const image = { volumes: [{ name: 'v', image: { reference: `${registry.host}/many:1` } }] };
    const mounts = {
      volumeMounts: [
        { name: 'v', mountPath: '/all' },
        { name: 'v', mountPath: '/part', subPath: 'many/7' },
      ],
    };
    await kube.apply(
      pod('mounted', 'loaded:1', mounts, image),
      pod('on-machine', 'busybox', { command: ['sleep', '1000'], ...mounts }, image),
    );
    await ready('mounted', 'on-machine');
    for (const name of ['mounted', 'on-machine']) {
      expect(await kube.ok(['exec', name, '--', 'sh', '-c', 'cat /all/many/7/57 /part/57'])).toBe('5757');
      expect((await kube.try(['exec', name, '--', 'sh', '-c', 'echo x > /all/new'])).stderr).toContain(
        'ead-only file system',
      );
      expect(await kube.ok(['exec', name, '--', 'sh', '-c', 'ls -a /dev'])).not.toContain('.image');
    }
    await kube.ok(['debug', 'mounted', '--image=loaded:1', '--container=look', '--target=main', '--', 'sleep', '1000']);
    await until('the debug container runs', async () =>
      (await kube.try(['exec', 'mounted', '-c', 'look', '--', 'ls', '/bin'])).stdout.includes('busybox'),
    );
    const events = await kube.ok(['get', 'events', '--field-selector', 'involvedObject.name=on-machine']);
    expect(events).toMatch(
      /ProgramOfMachine.*Image "busybox" is not available, so the container runs the host's shell of /,
    );
  });

  it('need what they need: a login, this kind of machine, a name there is', async () => {
    const data = {
      '.dockerconfigjson': JSON.stringify({ auths: { [registry.host]: { username: 'me', password: 'secret' } } }),
    };
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'login' },
      type: 'kubernetes.io/dockerconfigjson',
      stringData: data,
    };
    const private_ = `${registry.host}/private:1`;
    await kube.apply(
      secret,
      pod('denied', private_),
      pod('allowed', private_, {}, { imagePullSecrets: [{ name: 'login' }] }),
      pod('foreign', `${registry.host}/foreign:1`),
      pod('nothing', 'nobody.invalid/nothing:1'),
      pod('pinned', `loaded:1@sha256:${'6'.repeat(64)}`),
      pod('never', 'nobody.invalid/nothing:1', { imagePullPolicy: 'Never' }),
    );
    await ready('allowed');
    expect(await waiting('denied', 'ImagePullBackOff')).toContain('pull access denied');
    expect(await waiting('foreign', 'ImagePullBackOff')).toContain('is for linux/s390x');
    expect(await waiting('nothing', 'ImagePullBackOff')).toMatch(/perdure image load FILE.*perdure up --pull/);
    expect(await waiting('pinned', 'ImagePullBackOff')).toContain(
      '"docker.io/library/loaded:1" is in the local store, but not with the requested digest',
    );
    expect(await waiting('never', 'ErrImageNeverPull')).toContain('is not present with pull policy of Never');
    await kube.apply(
      pod('root', 'loaded:1', { securityContext: { runAsNonRoot: true } }),
      pod('named', `${registry.host}/web:1`, { securityContext: { runAsNonRoot: true } }),
    );
    expect(await waiting('root', 'CreateContainerConfigError')).toContain(
      'container has runAsNonRoot and image will run as root',
    );
    expect(await waiting('named', 'CreateContainerConfigError')).toContain(
      'image has non-numeric user (web), cannot verify user is non-root',
    );
  });

  it('come whole after a kill -9 in the middle of a pull', async () => {
    const layers = [busybox(), tar([{ name: 'large', data: Buffer.alloc(3_000_000, 'z') }])];
    registry.push('killed', '1', { layers, config: { Cmd: ['/bin/sleep', '1000'] } });
    let asked: () => void = () => undefined;
    const begun = new Promise<void>((resolve) => {
      asked = resolve;
    });
    let go: () => void = () => undefined;
    const held = new Promise<void>((resolve) => {
      go = resolve;
    });
    registry.breakAfter = 2000;
    registry.onBlob = async () => {
      if (registry.asked.filter((one) => one.includes('killed')).length <= 6) return;
      asked();
      await held;
    };
    await kube.apply(pod('killed', `${registry.host}/killed:1`));
    await begun;
    await perdure.kill();
    registry.breakAfter = Number.POSITIVE_INFINITY;
    registry.onBlob = () => undefined;
    go();
    await perdure.up('--images', join(files, 'images.yaml'));
    await ready('killed');
    expect((await kube.ok(['exec', 'killed', '--', 'stat', '-c', '%s', '/large'])).trim()).toBe('3000000');
  });

  it.skipIf(!has('ldd') || postgresFiles === null)('run PostgreSQL from its files', async () => {
    const layers = [
      busybox(),
      postgresFiles!(),
      tar([
        { name: 'etc/passwd', mode: 0o644, data: 'root:x:0:0::/root:/bin/sh\npostgres:x:999:999::/data:/bin/sh\n' },
        { name: 'data/', type: '5', uid: 999, gid: 999, mode: 0o700 },
      ]),
    ];
    const script = 'initdb -A trust -E UTF8 --locale=C >/dev/null && exec postgres -k /tmp';
    registry.push('postgres', '15', {
      layers,
      config: {
        Entrypoint: ['sh', '-c', script],
        Env: [`PATH=${POSTGRES}/bin:/bin`, 'PGDATA=/data/db'],
        User: 'postgres',
        StopSignal: 'SIGINT',
        Volumes: { '/data': {} },
      },
    });
    await kube.apply(
      pod('postgres', `${registry.host}/postgres:15`, {
        readinessProbe: { exec: { command: ['pg_isready', '-h', '/tmp'] }, periodSeconds: 1 },
      }),
    );
    await ready('postgres');
    expect(await kube.ok(['exec', 'postgres', '--', 'psql', '-h', '/tmp', '-tAc', 'select 6*7'])).toBe('42\n');
  });

  it('are listed, and go when nobody needs them', async () => {
    await kube.ok(['delete', 'pod', 'many', 'mounted', 'on-machine', '--grace-period=1']);
    const { removed } = JSON.parse(await perdure.command(['image', 'prune', '-o', 'json'])) as { removed: string[] };
    expect(removed).toContain(`${registry.host}/many:1`);
    expect(removed).not.toContain('docker.io/library/loaded:1');
    expect(await perdure.command(['image', 'list'])).toContain('docker.io/library/loaded:1');
    // What runs goes on without its name.
    await perdure.command(['image', 'rm', 'loaded:1']);
    expect(await kube.ok(['exec', 'loaded', '--', 'ls', '/bin'])).toContain('busybox');
  });
});
