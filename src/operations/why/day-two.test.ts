import { expect, it } from 'vitest';
import { forCluster } from '../base/commands.ts';
import {
  ago,
  budget,
  changed,
  claim,
  container,
  healthy,
  NEW,
  NOW,
  pod,
  set,
  unready,
  volume,
} from '../base/testing/objects.ts';
import { World } from '../base/world.ts';
import { judgeRebuild } from '../changes/gate/judge-rebuild.ts';
import { KINDS, snapshotOf } from '../policy/testing/scene.ts';
import { moveFix, recreateSet, resizeCommand } from './day-two.ts';
import { explain } from './explain.ts';
import { withDataEffects } from './fix-effect.ts';

const annotations = { 'pv.kubernetes.io/provisioned-by': 'disk.example.com' };
const provisioned = changed(healthy(), {
  volumes: [0, 1, 2].map((each) => volume(each, { metadata: { annotations } })),
});
const worldOf = (parts = {}, reports = [snapshotOf({}).data!]) =>
  new World({ ...changed(provisioned, parts), reports, restartEffects: { 'shop/web-1': [] } }, NOW);
const ROLLING = { statefulSets: [set({ status: { updateRevision: NEW } })] };
const MISPLACED = pod(1, { spec: { containers: [container({ env: [] })] } });

it('points a command at the cluster that was asked about', () => {
  const command = resizeCommand(claim(0), '20Gi', worldOf())!;
  expect(forCluster(command, { reach: ' --context prod', dataDir: ' --data-dir d' })).toBe(
    'perdure resize sts/web --to 20Gi -n shop --context prod',
  );
});

it.each([
  ['shrink a peer', { claims: [claim(1, { spec: { resources: { requests: { storage: '30Gi' } } } })] }],
  ['meet a deleted claim', { claims: [claim(1, { metadata: { deletionTimestamp: ago(1) } })] }],
  ['lose data in a restart', { pods: [MISPLACED] }],
])('suggests no resize that could %s', (_, parts) => {
  expect(resizeCommand(claim(0), '20Gi', worldOf(parts))).toBeUndefined();
});

it('recreates with kubectl where the command would refuse', () => {
  const worlds = [{}, ROLLING, { statefulSets: [set({ metadata: { finalizers: ['a/b'] } })] }].map((each) =>
    worldOf(each),
  );
  const tools = worlds.map((world) => recreateSet(world.observed.statefulSets[0]!, {}, world)[1]!.split(' ')[0]);
  expect(tools).toEqual(['perdure', 'kubectl', 'kubectl']);
});

it('suggests a move only for a member that may stop, and computes its effect', () => {
  const effect = (world: World) =>
    withDataEffects(moveFix(world.observed.statefulSets[0]!, pod(1), world), 'shop', world).at(-1)?.data.kind;
  expect([worldOf(), worldOf({ pods: [MISPLACED] })].map(effect)).toEqual(['keeps', 'loses']);
  const obstacles = [
    ROLLING,
    { pods: [pod(2, unready(60))] },
    { volumes: [volume(1)] },
    { budgets: [budget({ status: { disruptionsAllowed: 0 } })] },
  ];
  for (const world of [...obstacles.map((each) => worldOf(each)), worldOf({}, [])])
    expect(effect(world)).toBeUndefined();
});

it('suggests a rebuild only where the command allows it', () => {
  const CUT = { link: { receiving: false } };
  const troubles = [
    {},
    CUT,
    { term: 1 },
    { received: 90, ahead: 40 },
    { silent: 'timeout' },
    { role: 'leader' },
    { identity: { id: 'b' } },
    { identity: { empty: true } },
    { soleCopies: { count: 1, volatile: true } },
    { commit: { needed: 2 } },
  ];
  let offers = 0;
  for (const name of ['postgresql', 'mysql'])
    for (const ordinal of [0, 1, 2])
      for (const trouble of troubles) {
        const reports = { 2: CUT, [ordinal]: { ...(ordinal === 2 && CUT), ...trouble } };
        const snapshot = snapshotOf({ profile: { ...KINDS.replicated, name }, reports });
        const chain = explain(
          { kind: 'StatefulSet', namespace: 'shop', name: 'web' },
          worldOf({}, [snapshot.data!]).observed,
          NOW,
        );
        if (!JSON.stringify(chain).includes('perdure rebuild pod/web-2 -n shop')) continue;
        offers++;
        const verdict = judgeRebuild({ discard: false, isRemembered: false })(snapshot.facts.members[2]!, snapshot);
        expect(verdict, JSON.stringify(reports)).toEqual({ kind: 'allowed' });
      }
  expect(offers).toBeGreaterThan(0);
});
