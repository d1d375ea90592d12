import { describe, expect, it } from 'vitest';
import { isMetadataStore, policyOf, splitSets } from './joint.ts';
import { metadataStoreAt } from './metadata-store.ts';
import { inOrder, stagesOf } from './restore/order.ts';

const setOf = (name: string, args: string[] = [], pod = {}) => ({
  ...{ kind: 'StatefulSet', metadata: { name } },
  spec: {
    template: { metadata: { labels: { app: name, team: 'a' } }, spec: { containers: [{ name, args }], ...pod } },
  },
});
const service = (name: string, selector?: object) => ({ kind: 'Service', metadata: { name }, spec: { selector } });
const services = [service('zk', { app: 'zk' }), service('other', { app: 'other' }), service('both', { team: 'a' })];

function find(hosts: string, manifests = [setOf('kafka', [`connect=${hosts}`])], sets = [setOf('zk'), setOf('other')]) {
  const surroundings = {
    namespace: 'shop',
    services: [...services, service('manual')],
    sets,
    manifests,
    namesPeers: (line) => line.includes('connect='),
  };
  return metadataStoreAt(hosts.split(','), 'ZooKeeper', surroundings).metadata.name;
}

describe('the metadata store of a cluster', () => {
  it.each(['zk', 'zk.shop', 'zk-0.zk,zk-1.zk.shop.svc.cluster.local'])('is found at %s', (hosts) => {
    expect(find(hosts)).toBe('zk');
  });

  it.each([
    '10.0.0.1',
    'zk.infra.svc',
    'zk.shop.example',
    'zk,other',
    'both',
    'manual',
  ])('is refused at %s', (hosts) => {
    expect(() => find(hosts)).toThrow(/could join/);
  });

  it('is found through a variable that the manifests define', () => {
    const own = 'N=$(cat /var/run/secrets/kubernetes.io/serviceaccount/namespace)';
    for (const script of ['N=shop; connect=zk.$N', `${own}; connect=zk.$N`, 'connect=\\\n  zk.shop'])
      expect(find('zk.shop', [setOf('kafka', [script])])).toBe('zk');
  });

  it("is refused if a copy would still use the source's address or volume", () => {
    for (const args of [
      [],
      ['wait-for zk.shop'],
      ['wait-for zk.shop', 'connect=zk.__NS__'],
      ['wait-for zk.shop', 'connect=HOST'],
      ['wait-for zk.shop', 'connect=zk.$FROM_IMAGE'],
      ['connect=$HOSTS', 'zk.timeout=5'],
    ])
      expect(() => find('zk.shop', [setOf('kafka', args)])).toThrow(/could join/);
    expect(() => find('manual', undefined, [setOf('zk')])).toThrow(/could join/);
    for (const pod of [{ hostAliases: [{ hostnames: ['zk'] }] }, { dnsConfig: { searches: ['shop.svc.local'] } }])
      expect(() => find('zk', [setOf('kafka', [], pod)])).toThrow(/could join/);
    const volumes = [{ name: 'data', hostPath: { path: '/data' } }];
    expect(() => find('zk', undefined, [setOf('zk', [], { volumes })])).toThrow(/would share/);
  });

  it('is restored without data, and keeps its DataPolicy to itself', () => {
    const status = { files: [{}], volumes: [{}], metadataStore: { name: 'zk', profile: 'zookeeper' } };
    const manifests = [setOf('kafka'), setOf('zk'), { kind: 'DataPolicy', metadata: { name: 'zk' }, spec: {} }];
    const [cluster, store] = splitSets({ backup: { spec: { statefulSet: 'kafka' }, status }, manifests });
    expect([cluster.manifests, store.manifests]).toEqual([manifests.slice(0, 1), manifests.slice(1)]);
    expect([cluster.backup, store.backup].map(isMetadataStore)).toEqual([false, true]);
    expect(store.backup.status).toEqual({ metadataStore: status.metadataStore });
    const steps = ['kafka', 'zk'].map((set) => ['load', 'start', 'finish'].map((name) => ({ name, set })));
    const ordered = inOrder(steps, stagesOf([cluster.backup, store.backup])).map(({ name, set }) => `${name} ${set}`);
    expect(ordered.filter((step) => !step.startsWith('finish'))).toEqual([
      'load kafka',
      'load zk',
      'start zk',
      'start kafka',
    ]);
  });
});

it("does not connect to a whole cluster with the settings of one partner's DataPolicy", () => {
  const policy = { kind: 'DataPolicy', metadata: { name: 'shard' }, spec: {} };
  const of = (statefulSet) => policyOf({ spec: { statefulSet }, status: { partners: [{ name: 'shard' }] } }, [policy]);
  expect([of('router'), of('shard')]).toEqual([undefined, policy]);
});
