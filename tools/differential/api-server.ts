import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, writeFileSync } from 'node:fs';
import { get } from 'node:https';
import { type AddressInfo, createServer } from 'node:net';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { issue, signingKey } from '../../src/cluster/pki/certificate.ts';

const START_TIMEOUT_MS = 300_000;

/** Command lines of the two programs, without flags. */
export interface Programs {
  readonly etcd: readonly string[];
  readonly apiServer: readonly string[];
}

interface StartOptions {
  readonly programs: Programs;
  /** Holds the data, keys and logs. The caller removes it. */
  readonly directory: string;
  readonly etcdFlags?: readonly string[];
  readonly apiServerFlags?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
}

export interface RunningApiServer {
  readonly port: number;
  /** Bearer token of `admin`, a member of system:masters. */
  readonly token: string;
  /** PEM of the CA that signed the serving certificate. */
  readonly authority: string;
  /** Path of a kubeconfig for `admin`. */
  readonly kubeconfig: string;
  readonly pids: { readonly etcd: number; readonly apiServer: number };
  stop(): Promise<void>;
}

/** Upstream's `etcd` and `kube-apiserver` in a directory. */
export function upstreamPrograms(directory: string): Programs {
  const [etcd, apiServer] = [join(directory, 'etcd'), join(directory, 'kube-apiserver')];
  const missing = [etcd, apiServer].find((path) => !existsSync(path));
  if (missing !== undefined)
    throw new Error(`${missing} does not exist; name a directory with etcd and kube-apiserver`);
  return { etcd: [etcd], apiServer: [apiServer] };
}

/** Perdure's replacements for both, as envtest runs them. */
export const perdurePrograms = (dist: string): Programs => ({
  etcd: [process.execPath, join(dist, 'etcd.js')],
  apiServer: [process.execPath, join(dist, 'kube-apiserver.js')],
});

/** Distinct ports: all are held until the last one is known. */
async function freePorts(count: number): Promise<number[]> {
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), 'close')));
  return ports;
}

function isReady(port: number, token: string, ca: string): Promise<boolean> {
  return new Promise((resolve) => {
    const headers = { authorization: `Bearer ${token}` };
    get({ host: '127.0.0.1', port, path: '/readyz', ca, headers, agent: false }, (response) => {
      response.resume();
      resolve(response.statusCode === 200);
    }).on('error', () => resolve(false));
  });
}

/** Sends every connection to a webhook, node, pod or Service to a Unix socket that does not exist. */
const noEgress = (directory: string): object => ({
  apiVersion: 'apiserver.k8s.io/v1beta1',
  kind: 'EgressSelectorConfiguration',
  egressSelections: ['cluster', 'controlplane'].map((name) => ({
    name,
    connection: { proxyProtocol: 'HTTPConnect', transport: { uds: { udsName: join(directory, 'no-egress') } } },
  })),
});

const kubeconfigOf = (port: number, token: string, authority: string): object => ({
  apiVersion: 'v1',
  kind: 'Config',
  clusters: [
    { name: 'local', cluster: { server: `https://127.0.0.1:${port}`, 'certificate-authority-data': btoa(authority) } },
  ],
  users: [{ name: 'admin', user: { token } }],
  contexts: [{ name: 'local', context: { cluster: 'local', user: 'admin' } }],
  'current-context': 'local',
});

const hasExited = (child: ChildProcess): boolean => child.exitCode !== null || child.signalCode !== null;

/** Starts etcd and kube-apiserver on free loopback ports, and resolves once `/readyz` passes. */
export async function startApiServer(options: StartOptions): Promise<RunningApiServer> {
  const { programs, directory } = options;
  mkdirSync(directory, { recursive: true });
  const file = (name: string, content: string | object): string => {
    const path = join(directory, name);
    writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content), { mode: 0o600 });
    return path;
  };
  const children: ChildProcess[] = [];
  const run = (name: string, [program, ...args]: readonly string[]): number => {
    const log = openSync(join(directory, `${name}.log`), 'w');
    const child = spawn(program!, args, { stdio: ['ignore', log, log], env: { ...process.env, ...options.env } });
    closeSync(log);
    children.push(child);
    return child.pid!;
  };
  const kill = (): void => children.forEach((child) => void child.kill('SIGKILL'));
  process.on('exit', kill);
  const stop = async (): Promise<void> => {
    process.off('exit', kill);
    kill();
    await Promise.all(children.filter((child) => !hasExited(child)).map((child) => once(child, 'exit')));
  };

  const [port, clientPort, peerPort] = (await freePorts(3)) as [number, number, number];
  const [clientUrl, peerUrl] = [`http://127.0.0.1:${clientPort}`, `http://127.0.0.1:${peerPort}`];
  const now = () => ({ nowMs: Date.now(), serial: randomBytes(16) });
  const authority = issue({ commonName: 'local-ca', use: 'authority', days: 30 }, null, now());
  const serving = issue({ commonName: 'apiserver', names: ['127.0.0.1'], use: 'server', days: 30 }, authority, now());
  const accounts = signingKey();
  const token = randomBytes(24).toString('hex');
  const pids = {
    etcd: run('etcd', [
      ...programs.etcd,
      `--data-dir=${join(directory, 'etcd')}`,
      `--listen-client-urls=${clientUrl}`,
      `--advertise-client-urls=${clientUrl}`,
      `--listen-peer-urls=${peerUrl}`,
      `--initial-advertise-peer-urls=${peerUrl}`,
      `--initial-cluster=default=${peerUrl}`,
      ...(options.etcdFlags ?? []),
    ]),
    apiServer: run('kube-apiserver', [
      ...programs.apiServer,
      `--etcd-servers=${clientUrl}`,
      '--bind-address=127.0.0.1',
      '--advertise-address=127.0.0.1',
      '--endpoint-reconciler-type=none',
      `--secure-port=${port}`,
      `--egress-selector-config-file=${file('egress.json', noEgress(directory))}`,
      `--tls-cert-file=${file('serving.crt', serving.certificate)}`,
      `--tls-private-key-file=${file('serving.key', serving.key)}`,
      `--token-auth-file=${file('tokens.csv', `${token},admin,admin,"system:masters"\n`)}`,
      '--authorization-mode=RBAC',
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-key-file=${file('accounts.pub', accounts.publicKey)}`,
      `--service-account-signing-key-file=${file('accounts.key', accounts.privateKey)}`,
      '--service-cluster-ip-range=10.96.0.0/16',
      '--allow-privileged',
      ...(options.apiServerFlags ?? []),
    ]),
  };
  const deadline = performance.now() + START_TIMEOUT_MS;
  while (!(await isReady(port, token, authority.certificate))) {
    if (children.some(hasExited) || performance.now() > deadline) {
      await stop();
      throw new Error(`the API server did not become ready; see the logs in ${directory}`);
    }
    await pause(100);
  }
  const kubeconfig = file('kubeconfig', kubeconfigOf(port, token, authority.certificate));
  return { port, token, authority: authority.certificate, kubeconfig, pids, stop };
}
