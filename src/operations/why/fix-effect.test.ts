import { expect, it } from 'vitest';
import { dataText, fix } from '../base/finding.ts';
import type { Observed } from '../base/observed.ts';
import { ago, changed, claim, container, healthy, NOW, pod, set, unready, volume } from '../base/testing/objects.ts';
import { reporting } from '../base/testing/reports.ts';
import { World } from '../base/world.ts';
import { explain } from './explain.ts';
import { withDataEffects } from './fix-effect.ts';
import { replaceClaim } from './fixes.ts';

/** web-1 runs with its claim above the image's VOLUME. The template and the other pods are correct. */
function misplaced(part: object = {}): Observed {
  const containers = [
    container({ env: [], volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql' }], ...part }),
  ];
  return changed(healthy(), { pods: [pod(1, { spec: { containers } })] });
}

const HARMLESS = { 'shop/web-0': [], 'shop/web-1': [], 'shop/web-2': [] };

const dataOf = (commands: readonly string[], observed: Observed) =>
  withDataEffects([fix('', commands)], 'shop', new World({ restartEffects: HARMLESS, ...observed }, NOW)).at(-1)!.data;

const effectOf = (command: string, observed: Observed): string => dataOf([command], observed).kind;

it.each([
  ['kubectl -n shop delete pod web-1', 'loses'],
  ['kubectl -n shop delete pod web-0 web-1 --force', 'loses'],
  ['kubectl -n shop rollout restart sts/web', 'loses'],
  ['kubectl -n shop set image sts/web db=IMAGE', 'loses'],
  [`kubectl -n shop patch sts web -p '{"spec":{"template":{}}}'`, 'loses'],
  ['kubectl -n shop delete sts web', 'loses'],
  ['kubectl drain n1 --ignore-daemonsets', 'loses'],
  ['kubectl delete node n1', 'loses'],
  ['kubectl taint node n1 key=value:NoExecute', 'loses'],
  ['kubectl -n shop scale sts web --replicas=1', 'loses'],
  ['kubectl -n shop scale sts web --replicas=2', 'keeps'],
  [`kubectl -n shop patch sts web -p '{"spec":{"replicas":5}}'`, 'keeps'],
  ['kubectl drain n0 --ignore-daemonsets', 'keeps'],
  ['kubectl -n shop delete pod web-0', 'keeps'],
  ['kubectl -n other delete pod web-1', 'keeps'],
  ['kubectl -n shop delete sts web --cascade=orphan', 'keeps'],
  [`kubectl -n shop patch sts web -p '{"spec":{"revisionHistoryLimit":10}}'`, 'keeps'],
  ['kubectl -n shop logs web-1', 'keeps'],
])('labels "%s" as %s data', (command, effect) => {
  expect(effectOf(command, misplaced())).toBe(effect);
  expect(effectOf(command, healthy())).toBe('keeps');
});

it.each([
  ['has less room', { restartHarm: { reason: 'MaxMemoryBelowUse', params: {}, message: 'it would evict keys' } }],
  ['resumes a paused replay', { link: { known: true, value: { receiving: true, applying: false } } }],
])('labels a restart that %s as a risk', (_, facts) => {
  const observed = (own: object) => {
    const [data] = reporting(false, { role: 'leader' }, {}, {}).reports;
    const members = data.members.map((each) => (each.name === 'web-1' ? { ...each, ...own } : each));
    return { ...healthy(), reports: [{ ...data, members }] };
  };
  const effects = [{}, facts].map((own) => effectOf('kubectl -n shop delete pod web-1', observed(own)));
  expect(effects).toEqual(['keeps', 'risk']);
});

it('labels an unconfirmed loss as a risk', () => {
  expect(effectOf('kubectl -n shop delete pod web-1', misplaced({ envFrom: [{ secretRef: { name: 'db' } }] }))).toBe(
    'risk',
  );
});

it('applies to the fixes that `why` offers, and puts no loss first', () => {
  const statefulSets = [set({ spec: { template: { spec: { containers: [container({ image: 'postgres' })] } } } })];
  const effects = (observed: Observed) =>
    explain({ kind: 'StatefulSet', namespace: 'shop', name: 'web' }, changed(observed, { statefulSets }), NOW)
      .findings.find(({ cause }) => cause === 'floating-image')
      ?.ways.map(({ data }) => data.kind);
  expect([effects(healthy()), effects(misplaced())]).toEqual([['keeps'], ['keeps', 'loses']]);
});

const RESTART = 'kubectl -n shop rollout restart sts/web';
const REDIS = { containers: [container({ image: 'redis:7.2.8', args: [], env: [] })] };

it.each([
  [true, 'keeps'],
  [false, 'loses'],
  [null, 'risk'],
  [undefined, 'risk'],
])('labels a restart of Redis that reports persistent=%s as %s', (persistent, effect) => {
  const redis = changed(healthy(), { pods: [0, 1, 2].map((ordinal) => pod(ordinal, { spec: REDIS })) });
  const saved = { persistent: true };
  const reports =
    persistent === undefined ? [] : reporting(false, { role: 'leader', persistent }, saved, saved).reports;
  expect(effectOf(RESTART, { ...redis, reports })).toBe(effect);
});

it.each([
  [{ 'shop/web-1': ['a restart of web-1 empties its MEMORY tables: a.b'] }, /^risk: .*MEMORY tables: a\.b$/],
  [{ 'shop/web-1': [], 'shop/web-0': ['a restart of web-0 undoes a setting'] }, /^keeps data$/],
  [undefined, /^risk: .*not checked/],
])('labels a restart by what its server has reported: %j', (restartEffects, label) => {
  const observed = { ...healthy(), ...reporting(false, { role: 'leader' }, {}, {}), restartEffects };
  expect(dataText(dataOf(['kubectl -n shop delete pod web-1'], observed))).toMatch(label);
});

it('counts the claims that go with the pods', () => {
  const terminating = changed(healthy(), { claims: [claim(1, { metadata: { deletionTimestamp: ago(5) } })] });
  const volumes = [volume(1, { spec: { persistentVolumeReclaimPolicy: 'Retain' } })];
  expect(effectOf(RESTART, terminating)).toBe('loses');
  expect(effectOf(RESTART, changed(terminating, { volumes }))).toBe('risk');
  expect(effectOf('kubectl -n shop delete pod web-0', terminating)).toBe('keeps');
  const statefulSets = [set({ spec: { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } } })];
  expect(effectOf('kubectl -n shop scale sts web --replicas=2', changed(healthy(), { statefulSets }))).toBe('loses');
});

it.each(['pods', 'claims'])('does not promise to keep data if the %s could not be read', (list) => {
  expect(effectOf(RESTART, { ...healthy(), [list]: [], unseen: { [list]: 'forbidden' } })).toBe('risk');
});

it.each([
  ['redis:7.2.8', 'loses'],
  ['example/app:1', 'risk'],
])('labels a rollout of %s in a Deployment on an emptyDir as %s', (image, effect) => {
  const ownedBy = (kind: string) => ({ ownerReferences: [{ kind, name: 'cache', uid: kind, controller: true }] });
  const named = (uid: string) => ({ name: 'cache', namespace: 'shop', uid });
  const spec = { containers: [container({ image, args: [] })], volumes: [{ name: 'data', emptyDir: {} }] };
  const observed = changed(healthy(), {
    deployments: [{ metadata: named('Deployment') } as never],
    replicaSets: [{ metadata: { ...named('ReplicaSet'), ...ownedBy('Deployment') } } as never],
    pods: [pod(7, { metadata: ownedBy('ReplicaSet'), spec })],
  });
  expect(effectOf(`kubectl -n shop patch deploy cache -p '{"spec":{"template":{}}}'`, observed)).toBe(effect);
});

it('names the peers that a discarded copy can empty, unless another member is known to lead', () => {
  const discard = (reports: NonNullable<Observed['reports']>): string =>
    dataText(dataOf(replaceClaim('shop', 'data-web-0', 'web-0'), { ...healthy(), reports }));
  expect(discard([])).toContain('web-1 and web-2');
  expect(discard(reporting(false, { role: 'leader' }, {}, {}).reports)).toContain('web-1 and web-2');
  expect(discard(reporting(false, {}, { role: 'leader' }, {}).reports)).not.toContain('web-2');
});

it.each([
  ['kubectl -n shop delete pod web-2', 'loses'],
  ['kubectl -n shop delete pod web-1', 'loses'],
  ['kubectl -n shop rollout restart sts/web', 'loses'],
  ['kubectl drain n2 --ignore-daemonsets', 'loses'],
  ['kubectl -n shop delete pod web-0', 'keeps'],
  ['kubectl -n shop scale sts web --replicas=3', 'keeps'],
])('labels "%s" as %s data while a scale-down that deletes claims is stuck', (command, effect) => {
  const stuck = (whenScaled: string): Observed =>
    changed(healthy(), {
      statefulSets: [set({ spec: { replicas: 2, persistentVolumeClaimRetentionPolicy: { whenScaled } } })],
      pods: [pod(1, unready(60)), pod(2, unready(60))],
    });
  expect([effectOf(command, stuck('Delete')), effectOf(command, stuck('Retain'))]).toEqual([effect, 'keeps']);
});

it.each([
  ['kubectl -n shop delete pod web-1', 1, pod(1)],
  ['kubectl -n shop delete sts web', 7, set()],
])('counts a claim that "%s" deletes through its owner', (command, ordinal, { kind, metadata: { name, uid } }) => {
  const claims = [claim(ordinal, { metadata: { ownerReferences: [{ kind, name, uid }] } })];
  expect(dataText(dataOf([command], changed(healthy(), { claims })))).toContain(`data-web-${ordinal}`);
});
