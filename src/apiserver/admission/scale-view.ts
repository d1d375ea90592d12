import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { scaleOf } from '../resources/scale-object.ts';
import type { Attributes } from './plugin.ts';

const SCALE = { group: 'autoscaling', version: 'v1', kind: 'Scale' };

/**
 * The server handles a `/scale` write as an update of the scaled object, such as a StatefulSet, but admission policies
 * and webhooks expect a Scale. This function returns the write's attributes with `object` and `old` converted to
 * Scales. The attributes of any other request are returned unchanged.
 */
export function withScale(attributes: Attributes): Attributes {
  const { subresource, kind, object, old } = attributes;
  const mapping = kind.definition.scale;
  if (subresource !== 'scale' || mapping === undefined || attributes.as !== undefined) return attributes;
  const shown = (one: Draft | KubeObject | null): KubeObject | null =>
    one === null ? null : scaleOf(one as unknown as KubeObject, mapping);
  return { ...attributes, as: SCALE, object: shown(object) as unknown as Draft | null, old: shown(old) };
}

/**
 * Copies `spec.replicas` from a Scale, which a policy or webhook may have mutated, back to the scaled object, such as a
 * StatefulSet. `seen` is the result of `withScale(attributes)`, and holds the Scale.
 */
export function takeScale(attributes: Attributes, seen: Attributes): void {
  if (seen === attributes || attributes.object === null) return;
  attributes.kind.definition.scale?.setReplicas(attributes.object, seen.object?.spec?.replicas ?? 0);
}
