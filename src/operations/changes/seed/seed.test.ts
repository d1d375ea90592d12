import { expect, it } from 'vitest';
import { mariadb } from '../../databases/mariadb/profile.ts';
import { snapshotOf } from '../../policy/testing/scene.ts';
import { differingIn } from './compare.ts';
import { loaderSizes, seedLoaderPod } from './loader.ts';
import { whileLeading } from './plan.ts';
import { connectedTo } from './source.ts';

it('finds tables that differ, are missing, or are only on the replica', () => {
  const leader = new Map(Object.entries({ same: '1,5', changed: '2,7', missing: '0,0', plain: '' }));
  const replica = new Map(Object.entries({ same: '1,5', changed: '2,8', plain: '', errant: '' }));
  expect(differingIn(leader, replica)).toEqual(['changed', 'missing', 'errant']);
});

it('copies only a channel that is connected to the leader, and prefers that of the member', () => {
  const connected = (reports: object) => connectedTo('web-0', 'web-2', snapshotOf({ reports }).data.members);
  const following = { link: { upstream: 'web-0' } };
  expect(connected({ 1: following, 2: following })).toEqual(['web-2', 'web-1']);
  expect(connected({ 1: following, 2: { link: { upstream: 'web-0', receiving: false } } })).toEqual(['web-1']);
  expect(connected({ 1: { link: { upstream: null } }, 2: { link: { upstream: 'web-1' } } })).toEqual([]);
});

it('keeps the old volumes if another member has become the leader since the dump', () => {
  const snapshot = snapshotOf({});
  const verdictAfter = (source: string) =>
    whileLeading(source, () => ({ kind: 'allowed' }))(snapshot.facts.members[2], snapshot);
  expect(verdictAfter('web-0').kind).toBe('allowed');
  expect(verdictAfter('web-1').why.reason).toBe('RebuildSourceReplaced');
});

function loaderFor(claims: readonly string[], variant = {}) {
  const volumeMounts = [...claims, 'config'].map((name) => ({ name, mountPath: `/${name}` }));
  const spec = {
    initContainers: [{ name: 'clone', image: 'tools', volumeMounts }],
    containers: [{ name: 'db', image: 'mariadb:11.4', volumeMounts }],
    volumes: [{ name: 'config', configMap: { name: 'db' } }],
  };
  const volumeClaimTemplates = claims.map((name) => ({ metadata: { name } }));
  const set = {
    metadata: { name: 'db' },
    spec: { template: { metadata: { labels: { app: 'db' } }, spec }, volumeClaimTemplates },
  };
  const volumes = claims.map((name) => ({ name, persistentVolumeClaim: { claimName: `${name}-db-2` } }));
  const member = { name: 'db-2', ordinal: 2, pod: { metadata: {}, spec: { nodeName: 'b', volumes } } };
  return seedLoaderPod({ set, profile: mariadb, member, templates: ['data'], id: 'x-new', paths: ['/data'] }, variant);
}

it('mounts only the new claims in the loader, which no Service selects', () => {
  const { metadata, spec } = loaderFor(['data', 'audit']);
  expect(spec.volumes.flatMap((each) => each.persistentVolumeClaim?.claimName ?? [])).toEqual(['data-db-2-x-new']);
  expect(spec.containers[0].volumeMounts.map(({ name }) => name)).not.toContain('audit');
  expect(metadata.labels?.app).toBeUndefined();
});

it("runs the member's init containers only on request", () => {
  expect([{}, { runsInits: true }].map((each) => loaderFor(['data'], each).spec.initContainers.length)).toEqual([0, 1]);
});

it("provisions the new volume on the member's node if another claim stays there", () => {
  const required = (...claims: string[]) =>
    loaderFor(claims).spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution;
  expect(required('data')).toBeUndefined();
  expect(required('data', 'audit').nodeSelectorTerms[0].matchFields[0].values).toEqual(['b']);
});

it('offers a quota a loader that can run a server, before any smaller one', () => {
  const limits = loaderSizes(loaderFor(['data'])).map(({ spec }) => spec.containers[0].resources.limits.memory);
  expect([...new Set(limits)]).toEqual([undefined, '384Mi', '192Mi', '128Mi']);
});
