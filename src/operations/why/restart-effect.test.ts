import { expect, it } from 'vitest';
import { fix } from '../base/finding.ts';
import type { Observed } from '../base/observed.ts';
import { changed, container, healthy, NOW, pod, set } from '../base/testing/objects.ts';
import { World } from '../base/world.ts';
import { explain } from './explain.ts';
import { withRestartEffect } from './restart-effect.ts';

/** web-1 runs with its claim above the image's VOLUME. The template and the other pods are correct. */
function misplaced(part: object = {}): Observed {
  const containers = [
    container({ env: [], volumeMounts: [{ name: 'data', mountPath: '/var/lib/postgresql' }], ...part }),
  ];
  return changed(healthy(), { pods: [pod(1, { spec: { containers } })] });
}

const effectOf = (command: string, observed: Observed): string =>
  withRestartEffect([fix('', command)], new World(observed, NOW))[0]!.data.kind;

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

it('labels an unconfirmed loss as a risk', () => {
  expect(effectOf('kubectl -n shop delete pod web-1', misplaced({ envFrom: [{ secretRef: { name: 'db' } }] }))).toBe(
    'risk',
  );
});

it('applies to the fixes that `why` offers', () => {
  const statefulSets = [set({ spec: { template: { spec: { containers: [container({ image: 'postgres' })] } } } })];
  const effects = (observed: Observed) =>
    explain({ kind: 'StatefulSet', namespace: 'shop', name: 'web' }, changed(observed, { statefulSets }), NOW)
      .findings.find(({ cause }) => cause === 'floating-image')
      ?.ways.map(({ data }) => data.kind);
  expect([effects(healthy()), effects(misplaced())]).toEqual([['keeps'], ['loses']]);
});
