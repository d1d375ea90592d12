import { execFile, spawnSync } from 'node:child_process';
import { readdirSync, readlinkSync } from 'node:fs';
import { readlink } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { KubeObject } from '../../src/schema/object.ts';
import { root } from '../rig/paths.ts';
import { has } from '../rig/process.ts';
import { startBareUpstream, type Upstream } from '../rig/upstream/start.ts';
import { eventually } from '../rig/waiting.ts';

const binaries = process.env.PERDURE_UPSTREAM;
const helms = ['helm', 'helm3', 'helm4'].filter(has);
const SET = 'sts/ledger-store';
const POLICY = 'datapolicy/ledger-store';
const DENIED = 'admission webhook "protected.members.perdure.dev" denied the request';

let cluster: Upstream;
const kubectl = (...words: string[]) => cluster.kube.ok(words);
const get = (...words: string[]) => cluster.kube.json<KubeObject>(['get', ...words]);
const patch = (what: string, spec: object) => kubectl('patch', what, '--type=merge', '-p', JSON.stringify({ spec }));
const pods = async (namespace = 'default') => (await get('pods', '-n', namespace)).items as KubeObject[];
const lives = async (namespace?: string) =>
  (await pods(namespace)).map(({ metadata, status }) => [metadata.uid, status.containerStatuses[0].restartCount]);
const partition = async () => (await get(SET)).spec.updateStrategy.rollingUpdate.partition;
const change = (round: string) => kubectl('set', 'env', SET, `ROUND=${round}`);
const away = (member: string) =>
  kubectl('wait', POLICY, `--for=jsonpath={.status.permit.member}=${member}`, '--timeout=200s');
/** To every Node.js process of a pod, from the machine: the first process of a container takes no such signal from within. */
async function signal(pod: string, name: NodeJS.Signals, namespace = 'default'): Promise<void> {
  const own = (await kubectl('exec', '-n', namespace, pod, '--', 'readlink', '/proc/self/ns/net')).trim();
  expect(own).not.toBe(readlinkSync('/proc/self/ns/net'));
  const link = (pid: string, path: string) => readlink(`/proc/${pid}/${path}`).catch(() => '');
  for (const pid of readdirSync('/proc'))
    if ((await link(pid, 'ns/net')) === own && (await link(pid, 'exe')).endsWith('/node'))
      process.kill(Number(pid), name);
}

const helm = (program: string, ...words: string[]) =>
  promisify(execFile)(program, [...words, '--kubeconfig', cluster.kubeconfig, '-n', 'perdure', '--wait']);

const updated = () =>
  eventually(async () => {
    const {
      metadata,
      spec: { replicas },
      status,
    } = await get(SET);
    expect(status).toMatchObject({
      observedGeneration: metadata.generation,
      replicas,
      updatedReplicas: replicas,
      readyReplicas: replicas,
    });
  });

async function settled(): Promise<void> {
  await updated();
  await eventually(async () => {
    expect((await get(POLICY)).status).toMatchObject({ phase: 'Settled' });
    expect(await partition()).toBeGreaterThan(5);
  });
}

const install = (program: string) =>
  helm(
    program,
    'upgrade',
    '--install',
    '--create-namespace',
    'perdure',
    join(root, 'charts', 'perdure-operator'),
    '--set=image.repository=example/perdure,namespaces={default}',
  );

describe.skipIf(!binaries || helms.length === 0)(
  "the operator under upstream's control plane (PERDURE_UPSTREAM, helm)",
  () => {
    beforeAll(async () => {
      cluster = await startBareUpstream(binaries!);
      // As after trying the operator without an installation.
      await kubectl('apply', '-f', join(root, 'charts/perdure-operator/definitions/data-policy.yaml'));
      await install(helms[0]!);
      for (const folder of ['ledger-store', 'data-policy'])
        await kubectl('apply', '-f', join(root, 'examples', folder, 'ledger-store.yaml'));
      await patch(POLICY, { observeSeconds: 2, rollout: { soakSeconds: 4, allowDowntime: true } });
      await settled();
    });
    afterAll(() => cluster?.remove());

    it('may ask members only where it was told to, and read no Secret but its own', async () => {
      const may = async (...words: string[]) =>
        (
          await cluster.kube.try(['auth', 'can-i', '--as=system:serviceaccount:perdure:perdure-operator', ...words])
        ).stdout.trim();
      expect(await may('create', 'pods', '--subresource=exec')).toBe('yes');
      expect(await may('create', 'pods', '--subresource=exec', '-n', 'kube-system')).toBe('no');
      expect(await may('list', 'secrets', '-n', 'perdure')).toBe('no');
    });

    it('lets the admin of a namespace read its policies, but not override them', async () => {
      await kubectl('create', 'rolebinding', 'team', '--clusterrole=admin', '--user=team');
      const may = async (verb: string) =>
        (await cluster.kube.try(['auth', 'can-i', '--as=team', verb, 'datapolicies.perdure.dev'])).stdout.trim();
      await eventually(async () => expect([await may('list'), await may('patch')]).toEqual(['yes', 'no']));
    });

    it('refuses a scale to 0 that takes all volumes, though that Scale names no number', async () => {
      await patch(SET, { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } });
      const { stderr } = await cluster.kube.try(['scale', SET, '--replicas=0', '--dry-run=server']);
      await patch(SET, { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } });
      expect(stderr).toContain('would delete the volumes');
    });

    it('refuses a forced delete, and lets one override last for all that the API server asks', async () => {
      const force = () => kubectl('delete', 'pod', 'ledger-store-2', '--force', '--grace-period=0');
      await expect(force()).rejects.toThrow('it still responds');
      await kubectl('annotate', POLICY, 'perdure.dev/let-go=ledger-store-2');
      await force();
      await settled();
    });

    it('holds a scale-down and an eviction while a member is frozen, and ends the scale-down afterwards', async () => {
      await kubectl('scale', SET, '--replicas=4');
      await settled();
      await signal('ledger-store-1', 'SIGSTOP');
      await kubectl('scale', SET, '--replicas=3');
      const input = JSON.stringify({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: 'ledger-store-3' } });
      const { stderr } = await cluster.kube.try(
        ['create', '--raw', '/api/v1/namespaces/default/pods/ledger-store-3/eviction', '-f', '-'],
        { input },
      );
      expect(stderr).toContain(`(TooManyRequests): ${DENIED}`);
      await eventually(async () =>
        expect(await kubectl('get', 'events', '--field-selector=reason=FailedDelete')).toContain(DENIED),
      );
      expect((await get('pod/ledger-store-3')).metadata.deletionTimestamp).toBeUndefined();
      await signal('ledger-store-1', 'SIGCONT');
      await settled();
    });

    it('ends a rollout in order through kill -9 of its leader, then of the API server', async () => {
      const holder = async (): Promise<string> =>
        (await get('lease/perdure-operator', '-n', 'perdure')).spec.holderIdentity;
      const first = await holder();
      await change('killed');
      await away('ledger-store-2');
      await signal(first.split('_')[0]!, 'SIGKILL', 'perdure');
      await eventually(async () => expect(await holder()).not.toBe(first));
      await away('ledger-store-1');
      await kubectl('rollout', 'status', 'deployment/perdure-operator', '-n', 'perdure');
      const operators = await lives('perdure');
      await cluster.controlPlane.kill('kube-apiserver');
      await eventually(async () => expect(logsOfOperators()).toContain('lost the Lease'));
      await cluster.controlPlane.startApiServer();
      await settled();
      expect(await lives('perdure')).toEqual(operators);
      const made = (await pods()).map(({ metadata }) => metadata.creationTimestamp);
      expect(made).toEqual([...new Set(made)].sort().reverse());
    });

    it('is called again after its keys were deleted and its pods replaced', async () => {
      const bundle = async () =>
        (await get('validatingwebhookconfiguration/perdure-operator')).webhooks[0].clientConfig.caBundle;
      const refuses = () =>
        expect(
          kubectl('delete', 'pod', 'ledger-store-2', '--force', '--grace-period=0', '--dry-run=server'),
        ).rejects.toThrow(DENIED);
      const before = await bundle();
      await kubectl('delete', 'secret', 'perdure-operator-webhook', '-n', 'perdure');
      await eventually(async () => expect(await bundle()).not.toBe(before));
      await eventually(refuses);
      const old = (await lives('perdure')).flat();
      await kubectl('rollout', 'restart', 'deployment/perdure-operator', '-n', 'perdure');
      do await refuses();
      while ((await pods('perdure')).some(({ metadata }) => old.includes(metadata.uid)));
    });

    it.each(helms)('stops nothing when %s removes it', async (program) => {
      await install(program);
      await settled();
      const members = await lives();
      await helm(program, 'uninstall', 'perdure');
      expect(await partition()).toBe(0);
      expect(await lives()).toEqual(members);
      expect(
        await kubectl(
          'get',
          'clusterroles,clusterrolebindings,rolebindings,validatingwebhookconfigurations,mutatingwebhookconfigurations',
          '-o',
          'name',
        ),
      ).not.toContain('perdure');
      expect(await kubectl('get', POLICY)).toContain('ledger-store');
      await change(program);
      await updated();
    });
  },
);

/** From the nodes' files, which can be read while the API server is away. */
function logsOfOperators(): string {
  const nodes = join(dirname(cluster.kubeconfig), 'nodes');
  const words = [nodes, '-xdev', '-path', '*/operator/*.log', '-exec', 'cat', '{}', '+'];
  return spawnSync('find', words, { encoding: 'utf8' }).stdout;
}
