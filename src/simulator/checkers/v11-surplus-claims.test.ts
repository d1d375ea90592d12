import { expect, test } from 'vitest';
import { CheckerBench, pod, WEB, WEB_REF, webPod, webSet } from './testing.ts';
import { V11 } from './v11-surplus-claims.ts';

const claim = (ordinal: number): string => `core/persistentvolumeclaims/default/data-web-${ordinal}`;
const POD_REF = { apiVersion: 'v1', kind: 'Pod', name: 'web-1', uid: 'pod-1', controller: true };

/** A set of one member, and a surplus one. */
function bench(whenScaled: string, whenDeleted: string, ownerReferences: readonly object[]): CheckerBench {
  const b = new CheckerBench(V11);
  const spec = {
    replicas: 1,
    volumeClaimTemplates: [{ metadata: { name: 'data' } }],
    persistentVolumeClaimRetentionPolicy: { whenScaled, whenDeleted },
  };
  b.put(WEB, webSet(spec));
  b.put(pod(0), webPod(b, { metadata: { uid: 'pod-0' } }));
  b.put(pod(1), webPod(b, { metadata: { uid: 'pod-1' } }));
  b.put(claim(1), { metadata: { ownerReferences } });
  return b;
}

function removed(...[whenScaled, refs]: [string, readonly object[]]): readonly string[] {
  const b = bench(whenScaled, 'Retain', refs);
  b.pass('default/web');
  b.call(pod(1), { verb: 'delete', options: { preconditions: { uid: 'pod-1' } } });
  return b.violations;
}

test('a surplus member takes its claim along where the set says so, and leaves it elsewhere', () => {
  expect([...removed('Delete', [POD_REF]), ...removed('Retain', [])]).toEqual([]);
});

test('a claim of a surplus member that stays although it should go fires', () => {
  expect(removed('Delete', [])[0]).toContain('which should be deleted with it, is retained');
});

test('at rest claims of members are the set’s where they go with it, and never their pods’', () => {
  const atRest = (whenDeleted: string, refs: readonly object[]): readonly string[] => {
    const b = bench('Delete', whenDeleted, []);
    b.put(claim(0), { metadata: { ownerReferences: refs } });
    b.settled();
    return b.violations;
  };
  expect([...atRest('Delete', [WEB_REF]), ...atRest('Retain', [])]).toEqual([]);
  expect(atRest('Delete', [])[0]).toContain('is not owned by');
  expect(atRest('Retain', [{ ...POD_REF, name: 'web-0', uid: 'pod-0' }])[0]).toContain('is owned by its pod');
});

test('at rest a claim that should have gone with a surplus member fires', () => {
  const b = bench('Delete', 'Retain', [POD_REF]);
  b.remove(pod(1));
  b.settled();
  expect(b.violations[0]).toContain('of surplus web-1 still exists');
});
