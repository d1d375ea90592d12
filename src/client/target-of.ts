import { KINDS } from '../api/index.ts';
import type { KindDefinition } from '../schema/kind.ts';
import { groupVersion, type KubeObject } from '../schema/object.ts';
import type { Target } from './client.ts';

/** The built-in kind of an object, if it has one. */
export function kindOf({ apiVersion, kind }: Pick<KubeObject, 'apiVersion' | 'kind'>): KindDefinition | undefined {
  return KINDS.find((each) => each.kind === kind && groupVersion(each.group, each.version) === apiVersion);
}

/**
 * Returns the resource and namespace to use in client calls for `object`, or null if its kind is not built in. A
 * namespaced object that names no namespace goes to `default`.
 */
export function targetOf(object: KubeObject): Target | null {
  const kind = kindOf(object);
  if (kind === undefined) return null;
  const address = { group: kind.group, version: kind.version, resource: kind.plural };
  return kind.namespaced ? { ...address, namespace: object.metadata.namespace ?? 'default' } : address;
}
