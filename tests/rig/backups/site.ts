// A Perdure with real pods, restic and an S3 server, and the commands that the tests run against it.

import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { startCli } from '../cli.ts';
import { kubectl } from '../cluster.ts';
import { type Excuses, layoutFlag } from '../harsh.ts';
import { fromConda, KEPT } from '../images/releases.ts';
import { install } from '../install.ts';
import { Kube } from '../kubectl.ts';
import { root } from '../paths.ts';
import { Perdure } from '../perdure.ts';
import { has } from '../process.ts';
import { PrivateCa } from '../servers/private-ca.ts';

export const canRun = kubectl !== undefined && process.getuid() === 0 && has('python3') && existsSync('/bin/busybox');
export const resticPath = (): string | null => fromConda('restic=0.18.1', 'restic');
export const minioPath = (): string | null => fromConda('minio-server', 'minio');
export const KEY_FILE = join(root, 'tests/promise/backup-format-1/test-key.txt');
export const SHELL_LESS = 'example/unknown:1';
export const S3_KEYS = { AWS_ACCESS_KEY_ID: 'test-user', AWS_SECRET_ACCESS_KEY: 'test-password' };

const files = (...args: string[]): string =>
  execFileSync('python3', [join(import.meta.dirname, 'files.py'), ...args], { encoding: 'utf8' });

export const claimTemplate = (name: string, storage = '1Gi') => ({
  metadata: { name },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage } } },
});

/** A StatefulSet with its headless Service. Each volume is mounted at /NAME. */
export function statefulSet(
  name: string,
  { replicas = 1, volumes = ['data'], container = {}, pod = {}, annotations = {} } = {},
) {
  const labels = { app: name };
  const volumeMounts = volumes.map((volume) => ({ name: volume, mountPath: `/${volume}` }));
  const main = { name: 'main', image: 'debian:12', command: ['sleep', 'infinity'], volumeMounts, ...container };
  const template = {
    metadata: { labels, annotations },
    spec: { terminationGracePeriodSeconds: 0, containers: [main], ...pod },
  };
  const volumeClaimTemplates = volumes.map((volume) => claimTemplate(volume));
  const spec = {
    replicas,
    serviceName: name,
    podManagementPolicy: 'Parallel',
    selector: { matchLabels: labels },
    template,
    volumeClaimTemplates,
  };
  return [
    { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec: { clusterIP: 'None', selector: labels } },
    { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name }, spec },
  ];
}

/** Lets Jobs and movers reach the API server and the store, as the manual asks the user to. */
const HELPER_POLICIES = ['backup-schedule', 'mover'].map((name) => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name },
  spec: {
    podSelector: { matchExpressions: [{ key: `perdure.dev/${name}`, operator: 'Exists' }] },
    policyTypes: ['Egress'],
    egress: [{}],
  },
}));

export class Site {
  readonly perdure = new Perdure();
  readonly home = mkdtempSync(join(tmpdir(), 'perdure-backups-'));
  readonly env: Record<string, string> = {
    RESTIC_PASSWORD: 'a "test" $password',
    RESTIC_CACHE_DIR: join(this.home, 'cache'),
  };

  readonly ca = new PrivateCa();
  readonly #excuses: Excuses;

  constructor(excuses: Excuses = {}) {
    this.#excuses = excuses;
  }

  /** `programs`: by image, a program of this host that it has on its PATH. */
  async start(programs: Record<string, string> = {}, ...flags: string[]): Promise<void> {
    const images = Object.entries(programs).map(([match, path]) => ({
      match,
      command: [path],
      path: [dirname(path)],
      expose: [KEPT],
    }));
    writeFileSync(join(this.home, 'images.yaml'), JSON.stringify({ images }));
    this.env.PATH = [...Object.values(programs).map((path) => dirname(path)), process.env.PATH].join(':');
    await this.perdure.up(
      '--nodes',
      '3',
      '--zones',
      'a,b,c',
      layoutFlag(this.#excuses),
      '--images',
      join(this.home, 'images.yaml'),
      ...flags,
    );
    // BusyBox under this name is only `sleep`.
    writeFileSync(join(this.home, 'sleep'), readFileSync('/bin/busybox'), { mode: 0o755 });
    execFileSync('tar', ['-cf', 'image.tar', 'sleep'], { cwd: this.home });
    await this.perdure.command(['image', 'import', join(this.home, 'image.tar'), SHELL_LESS]);
  }

  async remove(): Promise<void> {
    await this.perdure.remove();
    rmSync(this.home, { recursive: true, force: true });
  }

  in(namespace: string): Kube {
    return new Kube(kubectl, this.perdure.kubeconfig, namespace);
  }

  /** Installs a database in a harsh namespace, and waits for its workloads. */
  async install(namespace: string, objects: readonly object[], excuses: Excuses = {}): Promise<Kube> {
    const kube = this.in(namespace);
    await install(kube, [...objects, ...(excuses.network ? [] : HELPER_POLICIES)], excuses);
    return this.#untilReady(kube, objects);
  }

  /** Creates a namespace without rules, for what is not a database, and waits for its workloads. */
  async deploy(namespace: string, objects: readonly object[], labels = {}): Promise<Kube> {
    const items = [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } }, ...objects];
    const kube = this.in(namespace);
    await kube.apply(...items);
    return this.#untilReady(kube, objects);
  }

  async #untilReady(kube: Kube, objects: readonly object[]): Promise<Kube> {
    for (const { kind, metadata, spec } of objects.filter((each) => /StatefulSet|Deployment/.test(each.kind)))
      await kube.ok([
        'wait',
        `${kind}/${metadata.name}`,
        `--for=jsonpath={.status.readyReplicas}=${spec.replicas ?? 1}`,
        '--timeout=200s',
      ]);
    return kube;
  }

  spawn(...args: string[]) {
    return startCli(args, { env: { ...this.env, KUBECONFIG: this.perdure.kubeconfig } });
  }

  /** The JSON result of a command. Rejects with its stderr. */
  async run(...args: string[]) {
    const { stdout, stderr, code } = await this.spawn(...args, '-o', 'json').done;
    if (code !== 0) throw Object.assign(new Error(stderr), { code, stdout });
    return JSON.parse(stdout);
  }

  /** Where a claim's files are on this host. */
  async directoryOf(kube: Kube, claim: string): Promise<string> {
    const { spec } = await kube.json(['get', 'pvc', claim]);
    return join(this.perdure.dataDir, 'volumes', spec.volumeName);
  }

  async claims(kube: Kube): Promise<string[]> {
    return (await kube.json(['get', 'pvc'])).items.map(({ metadata }) => metadata.name);
  }

  async fill(kube: Kube): Promise<void> {
    for (const claim of await this.claims(kube)) files('fill', await this.directoryOf(kube, claim), claim);
  }

  /** Every file of these claims with its metadata, read on the host. */
  async witness(kube: Kube, claims?: readonly string[]) {
    const all = [];
    for (const claim of claims ?? (await this.claims(kube)))
      all.push(JSON.parse(files('list', await this.directoryOf(kube, claim))));
    return all;
  }

  /** Starts MinIO in a pod, and returns the address at which this host and all pods reach it. `size` is that of its disk. */
  async startS3(namespace = 's3', size?: string): Promise<string> {
    const env = Object.entries({
      ...{ MINIO_ROOT_USER: S3_KEYS.AWS_ACCESS_KEY_ID, MINIO_ROOT_PASSWORD: S3_KEYS.AWS_SECRET_ACCESS_KEY },
      ...{ MINIO_UPDATE: 'off', MINIO_CALLHOME_ENABLE: 'off', MINIO_BROWSER: 'off', MINIO_CI_CD: 'on' },
    }).map(([name, value]) => ({ name, value }));
    const service = {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 's3' },
      spec: { selector: { app: 'minio' }, ports: [{ port: 9000 }] },
    };
    const kube = await this.deploy(namespace, [service]);
    const { clusterIP } = (await kube.json(['get', 'service', 's3'])).spec;
    const scheme = this.#excuses.privateCa ? 'http' : 'https';
    const { key, certificate } = this.ca.certify(clusterIP);
    const stringData = scheme === 'https' ? { 'private.key': key, 'public.crt': certificate } : {};
    const secret = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'tls' }, stringData };
    const httpGet = { scheme: scheme.toUpperCase(), port: 9000, path: '/minio/health/cluster' };
    const container = {
      image: 'minio',
      command: [
        'sh',
        '-c',
        'mkdir -p /data/backups; mkdir -p /tmp/tls; cp /tls/p* /tmp/tls; exec minio server -S /tmp/tls /data',
      ],
      env,
      readinessProbe: { httpGet, periodSeconds: 1 },
      volumeMounts: ['data', 'tls'].map((name) => ({ name, mountPath: `/${name}` })),
    };
    const pod = { volumes: [{ name: 'tls', secret: { secretName: 'tls' } }] };
    const [headless, set] = statefulSet('minio', { container, pod });
    const limited = {
      ...{ apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name: 'limited' } },
      ...{
        provisioner: 'perdure.dev/local',
        parameters: { enforce: 'loop' },
        volumeBindingMode: 'WaitForFirstConsumer',
      },
    };
    if (size !== undefined)
      set.spec.volumeClaimTemplates[0].spec = { ...claimTemplate('data', size).spec, storageClassName: 'limited' };
    await this.deploy(namespace, [limited, secret, headless, set]);
    const bundle = join(this.home, 'ca.crt');
    writeFileSync(bundle, this.ca.certificate);
    Object.assign(this.env, S3_KEYS, { AWS_CA_BUNDLE: bundle, RESTIC_CACERT: bundle });
    return `${scheme}://${clusterIP}:9000`;
  }
}

/** What a backup or restore may have left behind. */
export const leftovers = async (kube: Kube): Promise<string[]> =>
  (await kube.ok(['get', 'pods,pvc,configmaps', '-o', 'name']))
    .split('\n')
    .filter((name) => /-mover$|-backup$|\/perdure-/.test(name));
