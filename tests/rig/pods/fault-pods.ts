import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { isReady } from '../../../src/api/shared/pod-state.ts';
import { PODS } from '../../../src/client/resources.ts';
import type { Fault, InjectedFault, ThrowawayCluster } from '../../../src/testing/index.ts';
import { until } from '../waiting.ts';

export const PORT = 7000;
const IN_DEFAULT = { ...PODS, namespace: 'default' };

/** Echoes TCP on PORT, and logs what it receives by UDP and when a connection ends. */
const SERVER = `
require('net').createServer((s) => s.on('error', () => {}).on('close', () => console.log('closed', s.name))
  .once('data', (d) => console.log('opened', s.name = String(d).trim())).pipe(s)).listen(${PORT});
require('dgram').createSocket('udp4', (m) => console.log('udp', String(m).trim())).bind(${PORT});`;

const echoFrom = (host: string) => `exec 3<>/dev/tcp/${host}/${PORT} && echo ping >&3 && read -u 3`;

const object = (kind: string, name: string, spec: object) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name, labels: { name } },
  spec,
});

/** An echo server on a node, with a Service of the same name and a claim at /data. */
const echoPod = (name: string, node: string) => [
  object('PersistentVolumeClaim', name, {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '64Mi' } },
  }),
  object('Service', name, {
    selector: { name },
    publishNotReadyAddresses: true,
    ports: ['TCP', 'UDP'].map((protocol) => ({ name: protocol.toLowerCase(), port: PORT, protocol })),
  }),
  object('Pod', name, {
    nodeSelector: { 'kubernetes.io/hostname': node },
    terminationGracePeriodSeconds: 0,
    containers: [
      {
        ...{ name: 'main', image: 'node', command: ['node', '-e', SERVER] },
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
      },
    ],
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }],
  }),
];

type Reach = Pick<ThrowawayCluster, 'client' | 'observer' | 'faults'>;

/** Pods of a throwaway cluster, as tests of faults use them. */
export class FaultPods {
  readonly #cluster: Reach;

  constructor(cluster: Reach) {
    this.#cluster = cluster;
  }

  async start(nodes: Readonly<Record<string, string>>): Promise<void> {
    for (const object of Object.entries(nodes).flatMap(([name, node]) => echoPod(name, node))) {
      const target = { ...IN_DEFAULT, resource: `${object.kind.toLowerCase()}s` };
      await this.#cluster.client.patch(target, object.metadata.name, 'apply', object, undefined, {
        fieldManager: 'test',
      });
    }
    for (const name of Object.keys(nodes)) await this.serving(name);
  }

  get(name: string) {
    return this.#cluster.client.get(IN_DEFAULT, name);
  }

  async ip(name: string): Promise<string> {
    return (await this.get(name)).status.podIP;
  }

  async serving(name: string): Promise<void> {
    await until(`${name} serves`, async () => isReady(await this.get(name)) && this.echoes(name, '127.0.0.1'), 60_000);
  }

  async sh(pod: string, script: string): Promise<string> {
    const output = new PassThrough();
    await this.#cluster.observer.exec(
      { namespace: 'default', pod, container: 'main', command: ['bash', '-c', script] },
      { output },
    );
    return (await text(output.end())).trim();
  }

  log(pod: string): Promise<string> {
    return this.#cluster.observer.logs({ namespace: 'default', pod, container: 'main', tailLines: 1000 });
  }

  /** Whether a command succeeds in time. Throws if it is refused instead: a partition must be silent. */
  async succeeds(pod: string, script: string, seconds: number): Promise<boolean> {
    const status = await this.sh(pod, `timeout ${seconds} bash -c '${script}' >/dev/null 2>&1; echo $?`);
    if (status !== '0' && status !== '124') throw new Error(`"${script}" in ${pod} exited with ${status}`);
    return status === '0';
  }

  echoes(pod: string, host: string, seconds = 20): Promise<boolean> {
    return this.succeeds(pod, echoFrom(host), seconds);
  }

  /** How long a connection and an echo take, by the pod's own clock. A busy host can only make it longer. */
  async echoMs(pod: string, host: string): Promise<number> {
    const script = `began=$(date +%s%N); ${echoFrom(host)} && echo $((($(date +%s%N) - began) / 1000000))`;
    return Number(await this.sh(pod, script));
  }

  /** Opens a connection that stays open. `heard` is what came back on it, and `EOF` once it has ended. */
  async connect(pod: string, host: string, name: string) {
    const [input, output] = [new PassThrough(), new PassThrough()];
    const heard: string[] = [];
    output.on('data', (chunk) => heard.push(...String(chunk).trim().split('\n')));
    const command = ['bash', '-c', `exec 3<>/dev/tcp/${host}/${PORT} 4<&0; cat <&4 >&3 & cat <&3; echo EOF`];
    const stop = new AbortController();
    const request = { namespace: 'default', pod, container: 'main', command };
    this.#cluster.observer.exec(request, { input, output, signal: stop.signal }).catch(() => undefined);
    const send = (line: string): void => void input.write(`${line}\n`);
    send(name);
    await until(`${pod} is connected to ${host}`, () => heard.includes(name), 60_000);
    return { heard, send, close: () => stop.abort() };
  }

  async inject(fault: Fault): Promise<InjectedFault> {
    const result = await this.#cluster.faults.inject(fault);
    if (result.status !== 'injected') throw new Error(JSON.stringify(result));
    return result;
  }
}
