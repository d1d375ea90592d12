import { expect, it } from 'vitest';
import type { KubeObject } from '../../schema/object.ts';
import type { StatefulSet } from '../base/observed.ts';
import { patroni } from '../databases/patroni/profile.ts';
import { isStateOf } from '../workload/leader-records.ts';
import { setApart } from './apart.ts';

const object = (kind: string, rest: object): KubeObject => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'db' },
  ...rest,
});
const labels = { app: 'patroni', scope: 'db' };
const setWith = (container: object): KubeObject =>
  object('StatefulSet', {
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'db', image: 'patroni', ...container }] } },
    },
  });
const service = object('Service', { spec: { type: 'LoadBalancer', externalIPs: ['192.0.2.1'], selector: labels } });
const moved = (objects: readonly KubeObject[], test = false) =>
  setApart([...objects, service], { from: 'shop', to: 'copy', profile: patroni, isPrivate: test });

it.each([
  ['host=db-0.db.shop.svc.cluster.local', 'host=db-0.db.copy.svc.cluster.local'],
  ['postgres://db.shop:5432/shop', 'postgres://db.copy:5432/shop'],
  ['$(SERVICE).shop.svc $SERVICE.shop.svc', '$(SERVICE).copy.svc $SERVICE.copy.svc'],
  ...['shop.svc.cluster.local', 'DOMAIN=.shop.svc', '"$HOST".shop.svc', '%s.shop.svc', 'db.shop.$DOMAIN'].map(
    (text) => [text, text.replace('shop', 'copy')],
  ),
  ['--archive-mode=always', '--archive-mode=off'],
  ...['$(MODE)', '$MODE', 'ON'].map((value) => [`archive_mode=${value} -c`, 'archive_mode=off -c']),
  ...['shop', 'other-db.shop.svc', 'my-shop.svc', 'db.shop.example.com', 'db.shop-2.svc'].map((text) => [text, text]),
])('in a copy %s is %s', (text, expected) => {
  const [set, settings, secret] = moved([
    setWith({ args: [text], env: [{ name: 'A', value: text }] }),
    object('ConfigMap', { data: { a: text } }),
    object('Secret', { data: { a: btoa(text) } }),
  ]).objects;
  const [{ args, env }] = set!.spec.template.spec.containers;
  expect([args[0], env[0].value, settings!.data, secret!.data]).toEqual([
    expected,
    expected,
    { a: expected },
    { a: btoa(expected) },
  ]);
});

it('tells a copy its own namespace, also where the source was told none', () => {
  const { objects, changed } = moved([setWith({ env: [{ name: 'POD_NAMESPACE', value: 'shop' }] })]);
  expect(objects[0]!.spec.template.spec.containers[0].env).toMatchObject([
    { value: 'copy' },
    { name: 'PATRONI_KUBERNETES_NAMESPACE', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } },
  ]);
  expect(changed).toEqual(['variable POD_NAMESPACE']);
});

it("rewrites DNS search domains and aliases of the source's Services", () => {
  const set = setWith({});
  set.spec.template.spec.dnsConfig = { searches: ['shop.svc.cluster.local', 'db.shop.svc', 'example.com'] };
  const [copy, alias] = moved([set, object('Service', { spec: { externalName: 'db.shop.svc' } })]).objects;
  expect(copy.spec.template.spec.dnsConfig.searches).toEqual(['copy.svc.cluster.local', 'db.copy.svc', 'example.com']);
  expect(alias.spec.externalName).toBe('db.copy.svc');
});

it('finds a leader lock outside of the namespace', () => {
  for (const each of [
    setWith({ env: [{ name: 'PATRONI_ETCD3_HOSTS', valueFrom: { secretKeyRef: { name: 'a', key: 'b' } } }] }),
    object('ConfigMap', { data: { a: 'scope: db\nconsul:\n  host: a' } }),
    object('Secret', { data: { a: btoa('{"scope":"db","etcd":{}}') } }),
  ])
    expect(moved([each]).shares).toEqual([expect.stringContaining('leader lock')]);
  expect(moved([object('ConfigMap', { data: { a: '# etcd: none\nkubernetes: {}' } })]).shares).toEqual([]);
});

it('publishes no Service of a test', () => {
  expect([moved([], true).objects[0]!.spec, moved([]).objects[0]]).toEqual([{ selector: labels }, service]);
});

it('knows the state of its own members from that of others', () => {
  const is = (metadata: object) =>
    isStateOf(setWith({}) as unknown as StatefulSet, patroni, object('ConfigMap', { metadata }));
  const annotations = { leader: 'db-1' };
  expect(is({ labels, annotations })).toBe(true);
  expect([
    is({ labels }),
    is({ annotations }),
    is({ labels: { ...labels, scope: 'other' }, annotations }),
  ]).not.toContain(true);
});
