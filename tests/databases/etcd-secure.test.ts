import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect } from 'vitest';
import { perdure } from '../rig/cli.ts';
import { backUp, restore } from '../rig/databases/commands.ts';
import { Operated } from '../rig/databases/operated.ts';
import { etcdPrograms, importEtcd } from '../rig/images/etcd-images.ts';
import type { Kube } from '../rig/kubectl.ts';
import { soon } from '../rig/soon.ts';
import { describeTrial } from '../rig/trials/trial.ts';

const [OLD, NEW] = ['3.5.21', '3.6.4'];
const image = (tag: string) => `quay.io/coreos/etcd:v${tag}`;
const PODS = [0, 1, 2, 3].map((ordinal) => `etcd-secure-${ordinal}`);
const PASSWORD = 'root-secret';

const directory = mkdtempSync(join(tmpdir(), 'perdure-etcd-'));
afterAll(() => rmSync(directory, { recursive: true }));
const [cert, key, store] = ['tls.crt', 'tls.key', 'store'].map((name) => join(directory, name));
const names = `subjectAltName=${PODS.map((pod) => `DNS:${pod}.etcd-secure`)},DNS:etcd-secure,IP:127.0.0.1`;
const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /O=etcd'.split(' ');
execFileSync('openssl', [...request, '-addext', names, '-keyout', key, '-out', cert], { stdio: 'ignore' });

const TLS = ['--endpoints=https://127.0.0.1:2379', '--cacert=/tls/ca.crt', '--cert=/tls/tls.crt', '--key=/tls/tls.key'];
const etcdctl = (kube: Kube, pod: string, ...args: string[]) =>
  kube.ok(['exec', pod, '--', 'etcdctl', ...TLS, ...args]);
const memberNames = async (kube: Kube) =>
  (await etcdctl(kube, PODS[0], 'member', 'list')).match(/(?<=, )etcd-secure-\d/g).sort();
const clusterId = async (kube: Kube, pod: string) =>
  /"cluster_id":(\d+)/.exec(await etcdctl(kube, pod, 'get', 'x', '-w', 'json'))[1];

describeTrial({
  profile: 'etcd-secure',
  folder: 'etcd',
  images: [OLD, NEW].flatMap(etcdPrograms).includes(null) || process.getuid() !== 0 ? [null] : [],
  // A fourth member, so that three remain after the scale-down. The refusal needs a reconfiguration that etcd would reject.
  adapt({ kind, spec }) {
    if (kind !== 'StatefulSet') return;
    spec.replicas = 4;
    spec.template.spec.containers[0].env.push({ name: 'ETCD_STRICT_RECONFIG_CHECK', value: 'false' });
    const initial = spec.template.spec.containers[0].env.find(({ name }) => name === 'ETCD_INITIAL_CLUSTER');
    initial.value += `,${PODS[3]}=https://${PODS[3]}.etcd-secure:2380`;
  },
  async beforeApply({ kube, perdure: server }) {
    for (const version of [OLD, NEW]) await importEtcd(server, image(version), version);
    await importEtcd(server, image(`${NEW}-shell`), NEW, true);
    const files = [cert, key, `ca.crt=${cert}`].map((file) => `--from-file=${file}`);
    await kube.ok(['create', 'secret', 'generic', 'etcd-secure', ...files, `--from-literal=password=${PASSWORD}`]);
  },
  version: OLD,
  upgrade: { image: image(NEW), version: NEW },
  olderImage: image('3.4.16'),
  client: {
    adapter: join(import.meta.dirname, '../rig/writers/clients/etcd.mjs'),
    packages: [],
    env: { HOST: 'etcd-secure', CERT: readFileSync(cert, 'utf8'), KEY: readFileSync(key, 'utf8'), PASSWORD },
  },
  async prepare({ kube }) {
    await etcdctl(kube, PODS[0], 'user', 'add', `root:${PASSWORD}`);
    await etcdctl(kube, PODS[0], 'auth', 'enable');
  },
  facts: (members) => expect(members.map(({ voters, format }) => [voters, format])).toEqual(Array(4).fill([4, '3.5'])),
  unsafe: {
    // Two voters that were added and never started raise the quorum to all four that run.
    async make({ kube }) {
      for (const port of [1, 2]) {
        const add = () =>
          etcdctl(kube, PODS[0], 'member', 'add', `unstarted-${port}`, `--peer-urls=https://127.0.0.1:${port}`);
        await soon(add).toBeDefined();
      }
      return PODS[0];
    },
    code: 'EtcdQuorumAtRisk',
    async undo({ kube }) {
      for (const id of (await etcdctl(kube, PODS[0], 'member', 'list')).match(/^\w+(?=, unstarted)/gm))
        await soon(() => etcdctl(kube, PODS[0], 'member', 'remove', id)).toBeDefined();
    },
  },
  afterTakeBack: async ({ kube }) => expect(await memberNames(kube)).toEqual(PODS),
  afterScaleDown: async ({ kube }) => expect(await memberNames(kube)).toEqual(PODS.slice(0, 3)),
  alsoTested: ['backup'],
  extra: {
    async 'is backed up, and the backup is verified'(t) {
      expect(await t.setImage(image(`${NEW}-shell`))).toEqual([]);
      await t.settled();
      const { status } = await backUp(t.kube, 'sts/etcd-secure', store, '--with-secrets');
      expect(status).toMatchObject({ inventory: { complete: true }, contents: { objects: [{ exact: true }] } });
      const test = ['restore', `${store}/etcd-secure`, '--test', '--query', 'n/30', '--kubeconfig', t.kube.kubeconfig];
      const { verified, checks } = JSON.parse(await perdure(...test, '-o', 'json'));
      const passed = checks.filter(({ result }) => result === 'passed').map(({ name }) => name);
      expect([verified, passed]).toEqual([
        true,
        ['checksum', 'snapshot-status', 'placement', 'contents', 'read', 'query', 'durable-write'],
      ]);
    },
    async 'is restored beside itself as another cluster, with the data on every member'(t) {
      const copy = await Operated.in(t.cluster, 'etcd-secure', 'copy');
      await restore(copy.kube, `${store}/etcd-secure`);
      await soon(() => copy.facts('voters')).toEqual([3, 3, 3]);
      const all = (kube: Kube, pod: string) => etcdctl(kube, pod, 'get', 'n/', '--prefix', '--consistency=s');
      for (const pod of PODS.slice(0, 3)) expect(await all(copy.kube, pod)).toBe(await all(t.kube, pod));
      expect(await clusterId(copy.kube, PODS[2])).not.toBe(await clusterId(t.kube, PODS[2]));
      await etcdctl(copy.kube, PODS[1], 'put', 'only', 'here');
      expect(await etcdctl(t.kube, PODS[1], 'get', 'only')).toBe('');
      await copy.kube.ok(['delete', 'sts', 'etcd-secure']);
    },
    async 'refuses to restore members that would connect to the source'(t) {
      const { path } = await backUp(t.kube, 'sts/etcd-secure', store, '--with-secrets');
      const manifests = join(path, 'manifests.yaml');
      writeFileSync(
        manifests,
        readFileSync(manifests, 'utf8').replace('//etcd-secure-1.etcd-secure:', '//db.example:'),
      );
      const { kube } = await Operated.in(t.cluster, 'etcd-secure', 'other');
      await expect(restore(kube, path)).rejects.toThrow('db.example');
      expect(await kube.ok(['get', 'sts', '-o', 'name'])).toBe('');
    },
  },
});
