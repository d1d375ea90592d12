// Finds the StatefulSets that are affected when an object changes. Missing one only delays its update, because the
// monitor also diagnoses all StatefulSets periodically.

import { deepEqual } from '../../base/json.ts';
import { objectKey } from '../../client/meta.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type BackupSchedule, covers } from '../base/backup-schedule.ts';
import { readyCondition } from '../base/facts/node-facts.ts';
import { selects } from '../base/facts/selects.ts';
import type { Node, StatefulSet } from '../base/observed.ts';
import type { ClusterCache } from './cluster-cache.ts';
import { kindOf, LISTS, type ListName, stemOf } from './lists.ts';

/**
 * The keys of the StatefulSets that a claim may belong to. A claim is named TEMPLATE-SET-ORDINAL, and both TEMPLATE and
 * SET may contain hyphens, so `data-my-db-0` could belong to `my-db` or to `db`.
 */
export const setsOfClaim = (namespace: string | undefined, claim: string): string[] =>
  [...stemOf(claim).matchAll(/-(?=(.+))/g)].map(([, name]) => objectKey(namespace, name!));

export const setsOnNode = (cache: ClusterCache, node: string): string[] =>
  cache.lists.pods.under('node', node).flatMap(LISTS.pods.indexes.set);

const gistOf = (node: KubeObject) => [node.spec, readyCondition(node as Node)?.status];

/** Returns the keys of the affected StatefulSets. A key may name a StatefulSet that does not exist. */
export function affectedSets(
  cache: ClusterCache,
  list: ListName,
  object: KubeObject,
  previous: KubeObject | undefined,
): readonly string[] {
  const { namespace, name = '' } = object.metadata;
  const indexed = kindOf(list).indexes?.set;
  if (indexed !== undefined) return [...indexed(object), ...(previous === undefined ? [] : indexed(previous))];
  switch (list) {
    case 'statefulSets':
      return [objectKey(namespace, name)];
    case 'claims':
      return setsOfClaim(namespace, name);
    case 'volumes':
      return setsOfClaim(object.spec.claimRef?.namespace, object.spec.claimRef?.name ?? '');
    case 'events': {
      const { kind, name: subject = '' } = object.involvedObject;
      if (kind === 'PersistentVolumeClaim') return setsOfClaim(namespace, subject);
      return [objectKey(namespace, kind === 'Pod' ? stemOf(subject) : subject)];
    }
    case 'nodes':
      if (previous !== undefined && deepEqual(gistOf(object), gistOf(previous))) return [];
      return setsOnNode(cache, name);
    case 'budgets': {
      if (previous?.metadata.generation === object.metadata.generation) return [];
      return cache.lists.statefulSets
        .all<StatefulSet>(namespace)
        .filter(({ spec }) => selects(object.spec.selector, spec.template.metadata?.labels))
        .map(({ metadata }) => objectKey(namespace, metadata.name ?? ''));
    }
    case 'schedules':
      return cache.lists.statefulSets
        .all<StatefulSet>(namespace)
        .filter((set) => object.spec !== undefined && covers(object as BackupSchedule, set))
        .map(({ metadata }) => objectKey(namespace, metadata.name ?? ''));
    default:
      return [];
  }
}
