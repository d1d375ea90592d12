import type { Observed } from '../../base/observed.ts';
import { changed, claim, healthy, NOW, over, pod, set } from '../../base/testing/objects.ts';
import { at, type Case } from './cases.ts';

const UPGRADE = 'perdure upgrade sts/web --image postgres:17 -n shop';
const stopped = changed(healthy(), { statefulSets: [set({ spec: { replicas: 0 } })] }, ['web-0', 'web-1', 'web-2']);
const deleted = { ...stopped, statefulSets: [] };
const namespaces: Observed['namespaces'] = [over({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'shop' } })];
const loader = { ...pod(0), metadata: { namespace: 'shop', name: 'perdure-load-web', uid: 'loader' } };

const withJournal = (world: Observed, kind: string, state: object, silentMs = 60_000): Observed => ({
  ...world,
  beside: [
    {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { namespace: 'shop', name: `perdure-${kind}-web` },
      data: { holder: 'x', updatedAt: `${NOW - silentMs}`, state: JSON.stringify(state) },
    },
  ],
});
const cutOver = { command: UPGRADE, cutOver: { id: 'a' } };
const unfinished = {
  path: ['unfinished-operation'],
  state: 'blocked',
  reason: 'OperationUnfinished',
  never: 'delete pvc',
} as const;

export const OPERATION_CASES: readonly Case[] = [
  ...[
    { name: 'a set that an interrupted upgrade has stopped', subject: at('sts/web'), world: stopped },
    { name: 'a claim of that set', subject: at('pvc/data-web-0'), world: stopped },
    { name: 'a claim whose set the upgrade has deleted', subject: at('pvc/data-web-0'), world: deleted },
  ].map(
    ({ world, ...rest }): Case => ({
      ...unfinished,
      ...rest,
      world: withJournal(world, 'change', cutOver),
      says: `"${UPGRADE}" has not finished on web`,
      ways: [[UPGRADE, 'keeps data']],
    }),
  ),
  {
    ...unfinished,
    name: 'an interrupted restart that has kept a copy',
    subject: at('sts/web'),
    world: withJournal(healthy(), 'change', {
      command: UPGRADE,
      disruption: { member: 'web-0', copy: { path: '/data/copy' } },
    }),
    says: `"${UPGRADE}" has not finished on web. The data from before the restart of web-0 is in its directory /data/copy. Its writes may still be paused, and its replicas kept from connecting`,
  },
  {
    ...unfinished,
    name: 'an interrupted restore',
    subject: at('sts/web'),
    world: withJournal(stopped, 'restore', { path: 'web-1', swap: {} }),
    says: 'a restore of web-1 has not finished on web',
    ways: [['perdure volumes kept', 'keeps data']],
  },
  {
    ...unfinished,
    name: 'an interrupted overwrite that has deleted the set, and whose loader still has the claim',
    subject: at('ns/shop'),
    world: withJournal({ ...deleted, namespaces, claims: [claim(0)], pods: [loader] }, 'restore', {
      path: 'web-1',
      reached: 'load',
    }),
    says: 'a restore of web-1 has not finished on web',
  },
  {
    ...unfinished,
    name: 'a journal whose command is not one of ours',
    subject: at('sts/web'),
    world: withJournal(stopped, 'change', { ...cutOver, command: 'perdure move; touch x' }),
    says: 'a change has not finished on web',
    ways: [['get configmap perdure-change-web', 'keeps data']],
    never: 'touch',
  },
  {
    ...unfinished,
    name: 'an upgrade that is still running',
    subject: at('sts/web'),
    world: withJournal(stopped, 'change', cutOver, 1000),
    state: 'waiting',
    reason: 'OperationRunning',
    says: `"${UPGRADE}" is at work on web`,
  },
  {
    name: 'a claim of a set at 0 replicas',
    subject: at('pvc/data-web-0'),
    world: stopped,
    path: ['claim-orphaned'],
    state: 'fine',
    reason: 'ClaimScaledAway',
    says: 'the claim is unused (10Gi, 10d old): StatefulSet web no longer has ordinal 0',
    ways: [['scale sts web', 'keeps data']],
    never: 'delete pvc',
  },
  {
    name: 'an unused claim, if the journals cannot be read',
    subject: at('sts/web'),
    world: { ...changed(healthy(), { claims: [claim(3)] }), unseen: { journals: 'forbidden' } },
    path: ['orphaned-claims'],
    state: 'fine',
    reason: 'OrphanedClaims',
    says: '1 claim is left over from a scale-down: data-web-3 (10Gi, 10d old)',
    never: 'delete pvc',
  },
];
