// The ways in which a pipeline waits for a rollout, each on its own Redis with a DataPolicy.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { bed, deleteNamespace, kubeconfig, kubeIn, newNamespace, state } from '../rig/bed/bed.ts';
import type { Kube } from '../rig/kubectl.ts';
import { start, stdoutOf } from '../rig/process.ts';
import { eventually, succeeds, until } from '../rig/waiting.ts';

const TEMPLATE = `
apiVersion: v1
kind: Service
metadata: { name: db }
spec: { clusterIP: None, selector: { app: db }, ports: [{ port: 6379 }] }
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: db }
spec:
  serviceName: db
  replicas: 2
  selector: { matchLabels: { app: db } }
  template:
    metadata: { labels: { app: db } }
    spec:
      containers:
        - name: db
          image: redis:7.4.0
          env: [{ name: RELEASE, value: {{ .Values.release }} }]
          command: [sh, -c]
          args:
            - |
              [ "$RELEASE" != crashing ] || exit 1
              case $(cat /etc/hostname) in db-0) set -- ;; *) set -- --replicaof db-0.db 6379 ;; esac
              exec redis-server --dir /data --appendonly yes --protected-mode no "$@"
          readinessProbe: { tcpSocket: { port: 6379 }, periodSeconds: 2 }
          volumeMounts: [{ name: data, mountPath: /data }]
  volumeClaimTemplates:
    - { metadata: { name: data }, spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } } }
`;
const POLICY = { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: 'db' }, spec: {} };
/** How many seconds a pipeline gets for a rollout that can finish, and for one that cannot. */
const ENOUGH = 400;
const BRIEF = 60;

const chart = mkdtempSync(join(tmpdir(), 'perdure-pipelines-'));
const judge = join(state, 'pipelines/judge');
const helm3 = join(state, 'pipelines/helm');

const upgrade = ({ namespace }: Kube, release: string, ...options: string[]) =>
  start([
    helm3,
    'upgrade',
    '--install',
    'db',
    chart,
    `--set=release=${release}`,
    '-n',
    namespace,
    '--kubeconfig',
    kubeconfig,
    ...options,
  ]);

const isHealthyToArgo = async (kube: Kube): Promise<boolean> => {
  const input = JSON.stringify({ config: {}, live: await kube.json(['get', 'sts/db']) });
  return JSON.parse(execFileSync(judge, { input, encoding: 'utf8' })).argo === 'Healthy';
};
const rolloutStatus = (kube: Kube, seconds: number) =>
  succeeds(
    stdoutOf(
      start([
        'kubectl',
        'rollout',
        'status',
        'sts/db',
        `--timeout=${seconds}s`,
        '-n',
        kube.namespace,
        '--kubeconfig',
        kubeconfig,
      ]),
    ),
  );

/** Each deploys a release, and resolves with whether the pipeline passed. */
const WAYS: Record<string, (kube: Kube, release: string, seconds: number) => Promise<boolean>> = {
  'rollout-status': async (kube, release, seconds) => {
    await stdoutOf(upgrade(kube, release));
    return rolloutStatus(kube, seconds);
  },
  'helm-wait': (kube, release, seconds) =>
    succeeds(stdoutOf(upgrade(kube, release, '--wait', `--timeout=${seconds}s`))),
  'helm-atomic': (kube, release, seconds) =>
    succeeds(stdoutOf(upgrade(kube, release, '--atomic', `--timeout=${seconds}s`))),
  'argo-cd': async (kube, release, seconds) => {
    await stdoutOf(upgrade(kube, release));
    return succeeds(until('Argo CD finds it healthy', () => isHealthyToArgo(kube), seconds * 1000));
  },
};

const releasesIn = async (kube: Kube): Promise<string[]> =>
  (await kube.json(['get', 'pods', '-l', 'app=db'])).items.map(({ spec }) => spec.containers[0].env[0].value);
const settled = (kube: Kube) => kube.ok(['wait', '--for=condition=Settled', 'datapolicy/db', `--timeout=${ENOUGH}s`]);

beforeAll(async () => {
  mkdirSync(join(chart, 'templates'));
  writeFileSync(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: db\nversion: 1.0.0\n');
  writeFileSync(join(chart, 'templates/db.yaml'), TEMPLATE);
  await bed('install-operator');
});
afterAll(async () => {
  await kubeIn('perdure').ok(['scale', 'deploy', '--all', '--replicas=1']);
  await Promise.all(Object.keys(WAYS).map(deleteNamespace));
  await bed('uninstall-operator');
  rmSync(chart, { recursive: true });
});

describe.concurrent.each(Object.entries(WAYS))('%s', (namespace, deploy) => {
  const kube = kubeIn(namespace);
  const inOrder = { concurrent: false };

  it('passes a good template once every member runs it', inOrder, async () => {
    await newNamespace(namespace);
    await stdoutOf(upgrade(kube, 'first', '--wait', `--timeout=${ENOUGH}s`));
    await kube.apply(POLICY);
    await settled(kube);
    expect(await deploy(kube, 'good', ENOUGH)).toBe(true);
    expect(await releasesIn(kube)).toEqual(['good', 'good']);
  });

  it('fails a crashing template, which the leader never gets', inOrder, async () => {
    await settled(kube);
    expect(await deploy(kube, 'crashing', BRIEF)).toBe(false);
    expect((await releasesIn(kube))[0]).toBe('good');
    if (namespace !== 'helm-atomic') expect(await deploy(kube, 'good', ENOUGH)).toBe(true);
    await eventually(async () => expect(await releasesIn(kube)).toEqual(['good', 'good']));
  });

  it('fails a held template', inOrder, async () => {
    await settled(kube);
    await kube.ok(['exec', '-i', 'db-1', '--', 'redis-cli'], { input: 'REPLICAOF NO ONE\nSET only here\n' });
    expect(await deploy(kube, 'held', BRIEF)).toBe(false);
    expect(await releasesIn(kube)).toEqual(['good', 'good']);
  });
});

it('goes on waiting for a held template when no operator is left', async () => {
  const kube = kubeIn('rollout-status');
  await kubeIn('perdure').ok(['scale', 'deploy', '--all', '--replicas=0']);
  await kubeIn('perdure').ok(['wait', '--for=delete', 'pods', '--all', '--timeout=120s']);
  // Any change to a pod makes the controller write the status again.
  await kube.ok(['annotate', 'pod', 'db-1', 'touched=yes']);
  expect(await rolloutStatus(kube, 20)).toBe(false);
  expect(await isHealthyToArgo(kube)).toBe(false);
});
