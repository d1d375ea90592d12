// `protect`, a restore in place and `move` on public charts with their real images, in a harsh namespace. See README.md.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { NAMESPACES, NODES } from '../../src/client/resources.ts';
import { SCHEDULE_LABEL } from '../../src/operations/base/backup-schedule.ts';
import { perdure, startCli } from '../rig/cli.ts';
import { type Cluster, imagesFile, startCluster } from '../rig/cluster.ts';
import { connect, Database } from '../rig/database.ts';
import { CLIENTS, harshNamespace } from '../rig/harsh.ts';
import { stdoutOf } from '../rig/process.ts';
import { retry } from '../rig/waiting.ts';
import { HARSH_SUBJECTS, type HarshSubject } from './harsh-subjects.ts';
import { CHARTS, Release } from './release.ts';
import { minioEntry, STORE_NAMESPACE, type Store, startStore } from './store.ts';

const IMAGES = process.env.PERDURE_CHART_IMAGES;

let cluster: Cluster;
let store: Store;

/** What the manual asks of a default-deny namespace: the schedule's Jobs may reach the API server and the store. */
async function egressOfJobs() {
  const { ports } = await cluster.kube.in('default').json(['get', 'endpointslice', 'kubernetes']);
  const toStore = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': STORE_NAMESPACE } } };
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'allow-backups' },
    spec: {
      podSelector: { matchExpressions: [{ key: SCHEDULE_LABEL, operator: 'Exists' }] },
      policyTypes: ['Egress'],
      egress: [{ ports: ports.map(({ port }) => ({ port })) }, { to: [toStore] }],
    },
  };
}

/** Installs the chart under the rules of a harsh namespace, with its writer in another. */
async function install(namespace: string, subject: HarshSubject): Promise<Release> {
  const api = await connect(cluster);
  const env = (password: string) => subject.env(password, `${namespace}.svc`);
  const release = new Release(cluster, api, namespace, { ...subject, env });
  const clients = `${namespace}-clients`;
  await api.create(NAMESPACES, { metadata: { name: clients, labels: CLIENTS } });
  Object.assign(release, { writer: new Database(cluster, api, { namespace: clients, policy: '', set: '' }).writer });

  const objects = parseAllDocuments(await release.helm('template')).flatMap((each) => each.toJS() ?? []);
  const rules = harshNamespace(namespace, objects, subject.excuses).slice(0, -objects.length);
  const keys = { apiVersion: 'v1', kind: 'Secret', metadata: { name: 's3' }, stringData: store.forJobs };
  await release.kube.apply(...rules, await egressOfJobs(), keys);
  await release.helm('install');
  await release.startWriter();
  return release;
}

/** Runs a command under the writer, and returns its result and the longest write pause. */
async function run({ kube, writer, settled }: Release, ...args: string[]) {
  await writer.call('takePause');
  const flags = ['--kubeconfig', cluster.kubeconfig, '-n', kube.namespace, '-o', 'json'];
  const result = JSON.parse(await stdoutOf(startCli([...args, ...flags], { env: store.forCommands })));
  const acknowledgedAtEnd: number = (await writer.call('acknowledged')).at(-1);
  await settled();
  await writer.advances();
  const { seconds } = await writer.call('takePause');
  const { acknowledged } = await writer.totals();
  console.log(`${kube.namespace} ${args[0]}: write pause ${seconds.toFixed(1)} s, ${acknowledged} writes so far`);
  return { result, acknowledgedAtEnd };
}

if (!CHARTS || !IMAGES)
  console.warn('Skipped: set PERDURE_CHARTS and PERDURE_CHART_IMAGES. See tests/charts/README.md.');

describe.skipIf(!CHARTS || !IMAGES)('in a harsh namespace,', () => {
  beforeAll(async () => {
    cluster = await startCluster({ images: imagesFile('harsh-charts', [minioEntry()]) });
    for (const archive of readdirSync(IMAGES))
      await perdure('image', 'load', join(IMAGES, archive), '--data-dir', cluster.dataDir);
    store = await startStore(cluster);
  });
  afterAll(async () => {
    store?.stop();
    await cluster?.remove();
  });

  for (const [name, subject] of Object.entries(HARSH_SUBJECTS))
    describe.concurrent(name, () => {
      const address = `s3://backups/${name}`;
      let release: Release;
      let backedUp: number[];
      let rolledBack: number[] = [];
      const lost = (): Promise<number[]> => retry('the data is read', release.writer.lost);

      beforeAll(async () => {
        release = await install(name, subject);
      });
      afterAll(() => Promise.all([name, `${name}-clients`].map((each) => release?.api.delete(NAMESPACES, each))));

      it('is protected', { concurrent: false }, async () => {
        backedUp = await release.writer.call('acknowledged');
        const flags = ['--store', address, '--credentials-secret=s3', '--yes', '--timeout=10m'];
        const { result } = await run(release, 'protect', `sts/${release.set}`, ...flags);
        expect(result).toMatchObject({ gatesRollouts: true, gatesDrains: true, backup: { state: 'verified' } });
        expect(await lost(), 'lost writes').toEqual([]);
      });

      it('is restored in place', { concurrent: false }, async () => {
        const { acknowledgedAtEnd } = await run(release, 'restore', `${address}/${release.set}`, '--in-place');
        rolledBack = await lost();
        expect(rolledBack, 'writes after the backup, which the restore undoes').not.toEqual([]);
        const [first, last] = [rolledBack[0], rolledBack.at(-1)];
        expect(first, 'lost writes from before the backup').toBeGreaterThan(backedUp.at(-1));
        expect(last, 'lost writes from after the restore').toBeLessThanOrEqual(acknowledgedAtEnd);
        const between = (await release.writer.call('acknowledged')).filter((n) => n >= first && n <= last);
        expect(rolledBack, 'lost writes are one unbroken run').toEqual(between);
      });

      it('is moved to another node', { concurrent: false }, async () => {
        const member = `${release.set}-0`;
        const from = (await release.pod(member)).spec.nodeName;
        const to = (await release.api.list(NODES)).items.find(({ metadata }) => metadata.name !== from).metadata.name;
        await run(release, 'move', `sts/${release.set}`, '--member=0', `--node=${to}`, '--yes', '--timeout=10m');
        expect((await release.pod(member)).spec.nodeName).toBe(to);
        expect(await lost(), 'lost writes').toEqual(rolledBack);
      });
    });
});
