// A small StatefulSet `db` that a test describes, with an application beside it. A `Stage` installs an example instead.
import type { Cluster } from '../rig/cluster.ts';
import { Database } from '../rig/database.ts';
import type { Excuses } from '../rig/harsh.ts';
import { install, startClient } from '../rig/install.ts';
import { retry, until } from '../rig/waiting.ts';

export const PASSWORD = 'first-password';
/** A person is paged only after the application has failed for a while. */
const REPEATS = 20;

export interface Server {
  readonly image: string;
  readonly port: number;
  readonly peerPort?: number;
  readonly start: string;
  readonly env: Readonly<Record<string, string | object>>;
  /** A script. Default: a connection to `port`. */
  readonly probe?: string;
  /** The size of /dev/shm. */
  readonly sharedMemory?: string;
  readonly replicas?: number;
  readonly pod?: object;
  readonly excuses?: Excuses;
}

export interface Outage {
  /** What the first finding, or its chain of causes, must say. */
  readonly says: RegExp;
  /** What the rest of the output must have. */
  readonly shows?: RegExp;
  /** Nothing is broken yet. */
  readonly isRisk?: true;
  /** Resolves once the outage shows. */
  cause(scene: Scene): Promise<unknown>;
}

export const fromSecret = (name: string) => ({ secretKeyRef: { name, key: 'password' } });
export const secret = (name: string, password: string) => ({
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name },
  stringData: { password },
});
const variables = (env: Server['env']) =>
  Object.entries(env).map(([name, value]) =>
    typeof value === 'string' ? { name, value } : { name, valueFrom: value },
  );
const USER = { runAsUser: 999, runAsGroup: 999 };

function objectsOf({ image, port, peerPort, start, env, probe, sharedMemory, replicas = 1, pod }: Server) {
  const labels = { app: 'db' };
  const ports = [port, peerPort ?? []].flat().map((each) => ({ name: `p${each}`, port: each }));
  const service = (name: string, spec: object) => ({
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name },
    spec: { selector: labels, ports, ...spec },
  });
  const container = {
    name: 'db',
    image,
    command: ['bash', '-ec', start],
    env: variables({ HOME: '/tmp', ...env }),
    ports: ports.map((each) => ({ containerPort: each.port })),
    readinessProbe: {
      ...(probe ? { exec: { command: ['sh', '-c', probe] } } : { tcpSocket: { port } }),
      periodSeconds: 2,
      timeoutSeconds: 10,
    },
    volumeMounts: [
      { name: 'data', mountPath: '/data' },
      { name: 'settings', mountPath: '/etc/mysql' },
      ...(sharedMemory ? [{ name: 'shm', mountPath: '/dev/shm' }] : []),
    ],
  };
  const claim = {
    accessModes: ['ReadWriteOnce'],
    storageClassName: 'troubles',
    resources: { requests: { storage: '1Gi' } },
  };
  const spec = {
    terminationGracePeriodSeconds: 2,
    securityContext: { ...USER, fsGroup: 999, fsGroupChangePolicy: 'OnRootMismatch' },
    containers: [container],
    volumes: [
      { name: 'settings', emptyDir: {} },
      ...(sharedMemory ? [{ name: 'shm', emptyDir: { medium: 'Memory', sizeLimit: sharedMemory } }] : []),
    ],
    ...pod,
  };
  return [
    secret('db', PASSWORD),
    service('db', {}),
    service('members', { clusterIP: 'None', publishNotReadyAddresses: true }),
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name: 'db' },
      spec: {
        serviceName: 'members',
        replicas,
        podManagementPolicy: 'Parallel',
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec },
        volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
      },
    },
  ];
}

export class Scene extends Database {
  #image = '';

  constructor(cluster: Cluster, api, namespace: string) {
    super(cluster, api, { namespace, policy: 'db', set: 'db' });
  }

  /** Waits for the first `ready` members, by default for all. */
  async start(server: Server, ready = server.replicas ?? 1): Promise<void> {
    this.#image = server.image;
    await install(this.kube, objectsOf(server), { writer: 'each outage has its own client', ...server.excuses });
    for (let ordinal = 0; ordinal < ready; ordinal++) await this.untilReady(`db-${ordinal}`);
  }

  untilReady = (pod: string) => until(`${pod} is Ready`, () => this.isReady(pod), 90_000);

  sh = (script: string, pod = 'db-0') => this.exec(pod, ['bash', '-ec', script]);

  untilRuns = (script: string, pod = 'db-0') => retry(`${pod} runs ${script}`, () => this.sh(script, pod), 60_000);

  /** Runs `script` in the next pod, before its server starts. */
  async restart(script = ':', pod = 'db-0'): Promise<void> {
    await this.exec(pod, ['sh', '-c', 'cat >/data/once'], `rm /data/once\n${script}\n`);
    await this.kube.ok(['delete', 'pod', pod]);
  }

  async untilLogged(pattern: RegExp, pod = 'db-0', times = 1): Promise<void> {
    const read = (previous: boolean) =>
      this.api.logs({ namespace: this.kube.namespace, pod, container: 'db', tailLines: 500, previous }).catch(() => '');
    await until(
      `${pod} logs ${pattern}`,
      async () => {
        const text = (await read(true)) + (await read(false));
        if (text.split('\n').filter((line) => pattern.test(line)).length < times) throw new Error(text.slice(-1500));
        return true;
      },
      60_000,
    );
  }

  async untilCrashing(pattern: RegExp, pod = 'db-0'): Promise<void> {
    await this.untilLogged(pattern, pod);
    await until(
      `${pod} backs off`,
      async () => (await this.pod(pod)).status.containerStatuses[0].state.waiting?.reason === 'CrashLoopBackOff',
      60_000,
    );
  }

  /** Starts an application that repeats `script`, and waits until it has printed `result` several times. */
  async runApplication(script: string, result: RegExp, env: Server['env'] = {}): Promise<void> {
    const command = ['bash', '-c', `while :; do ${script}; sleep 0.5; done 2>&1`];
    await startClient(this.kube, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'app' },
      spec: {
        terminationGracePeriodSeconds: 0,
        securityContext: USER,
        containers: [{ name: 'db', image: this.#image, command, env: variables(env) }],
      },
    });
    await this.untilLogged(result, 'app', REPEATS);
  }
}

export const ONCE = '[ ! -e /data/once ] || . /data/once';
