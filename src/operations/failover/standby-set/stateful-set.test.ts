import { expect, it } from 'vitest';
import { selects } from '../../base/facts/selects.ts';
import { standbySetName } from '../../base/standby-set.ts';
import { restartOf } from '../../databases/day-two.ts';
import { standbyLabels, standbySetFor } from './stateful-set.ts';
import { networkPoliciesFor } from './surroundings.ts';

const labels = { app: 'db', tier: 'data', team: 'shop' };
const server = {
  name: 'server',
  image: 'postgres:17',
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
  livenessProbe: {},
  lifecycle: { postStart: {}, preStop: {} },
};
const pod = {
  initContainers: [{ name: 'chown' }, { name: 'ship-wal', restartPolicy: 'Always' }],
  containers: [{ name: 'backup' }, server],
  volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'mine' } }],
  affinity: { nodeAffinity: {}, podAntiAffinity: {} },
};
const original = {
  set: {
    kind: 'StatefulSet',
    metadata: { name: 'db' },
    spec: { selector: { matchLabels: { app: 'db' } }, template: { metadata: { labels }, spec: pod } },
  },
  member: 'db-0',
  container: 'server',
  volume: 'data',
  claim: {
    spec: {
      accessModes: ['ReadWriteOnce'],
      storageClassName: '',
      volumeName: 'pv',
      resources: { requests: { storage: '3Gi' } },
    },
  },
  selecting: [
    { kind: 'Service', spec: { selector: { tier: 'data' } } },
    { kind: 'Service', spec: {} },
  ],
};
const place = {
  host: 'db-standby-source',
  port: 5432,
  directory: '/data/pg',
  password: { name: 'secret', key: 'password' },
};
const { spec } = standbySetFor(original, restartOf('postgresql').standbySet, {
  replicas: 2,
  address: '10.96.0.9',
  place,
});

it("gives a standby no label through which the leader's clients could reach it", () => {
  expect(spec.template.metadata.labels).toEqual({ team: 'shop', 'perdure.dev/standby-of': 'db' });
});

it("runs no sidecar, and never mounts the leader's claim", () => {
  const { initContainers, containers, volumes, affinity } = spec.template.spec;
  expect([...initContainers, ...containers].map(({ name }) => name)).toEqual(['chown', 'perdure-clone', 'server']);
  expect([containers[0].livenessProbe, containers[0].lifecycle, affinity]).toEqual([
    undefined,
    { preStop: {} },
    { nodeAffinity: {} },
  ]);
  expect(volumes.filter((each) => each.persistentVolumeClaim)).toEqual([]);
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '3Gi' } } };
  expect(spec.volumeClaimTemplates).toEqual([{ metadata: { name: 'data' }, spec: claim }]);
});

it('keeps long names apart, and short enough', () => {
  const names = ['a', 'b'].map((end) => standbySetName('x'.repeat(51) + end));
  expect([new Set(names).size, names[0].length]).toEqual([2, 52]);
});

const policy = (name, matchLabels, ...policyTypes) => ({
  metadata: { name, uid: name },
  spec: { podSelector: { matchLabels }, policyTypes },
});
const pods = { leader: { ...labels, 'statefulset.kubernetes.io/pod-name': 'db-0' }, standby: standbyLabels(original) };

it.each([
  [[]],
  [[policy('other', { app: 'web' }, 'Ingress', 'Egress')]],
  [[policy('own', { app: 'db' }, 'Ingress')]],
  [[policy('own', { app: 'db' }, 'Egress')]],
  [[policy('all', {}, 'Ingress', 'Egress'), policy('own', { app: 'db' }, 'Ingress')]],
])('isolates the standbys as the leader is, and the leader no further: %j', (present) => {
  const all = [...present, ...networkPoliciesFor({ set: 'db', member: 'db-0', port: 5432 }, pods, present)];
  const isolation = (policies, ofPod) =>
    new Set(policies.filter((each) => selects(each.spec.podSelector, ofPod)).flatMap((each) => each.spec.policyTypes));
  const before = isolation(present, pods.leader);
  expect([isolation(all, pods.leader), isolation(all, pods.standby)]).toEqual([before, before]);
  const opened = all.filter((each) => each.spec.ingress ?? each.spec.egress);
  expect(new Set(opened.flatMap((each) => each.spec.policyTypes))).toEqual(before);
  for (const { metadata } of opened) expect(metadata.ownerReferences).not.toEqual([]);
});
