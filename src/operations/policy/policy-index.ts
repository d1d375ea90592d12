import type { Informer } from '../../client/informer.ts';
import { objectKey } from '../../client/meta.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type DataPolicy, setsOf } from '../base/data-policy.ts';

const INDEX = 'set';

/** `namespace/name` of each StatefulSet of a policy. */
export const setKeysOf = (policy: KubeObject): string[] =>
  setsOf(policy).map((name) => objectKey(policy.metadata.namespace, name));

/** Returns a function that takes a StatefulSet's key, and finds the cached policies that list the set. */
export function indexBySet(policies: Informer<DataPolicy>): (key: string) => readonly DataPolicy[] {
  policies.addIndex(INDEX, setKeysOf);
  return (key) => policies.byIndex(INDEX, key);
}
