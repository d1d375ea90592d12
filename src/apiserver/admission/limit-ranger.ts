import type { Json } from '../../api/shared/json.ts';
import type { Draft } from '../../schema/kind.ts';
import { forbidden } from '../../schema/status.ts';
import { lookupAll } from '../core.ts';
import { claimViolations, type LimitItem, podViolations } from './limit-bounds.ts';
import type { AdmissionPlugin, Attributes } from './plugin.ts';

const ANNOTATION = 'kubernetes.io/limit-ranger';

/**
 * Returns `spec.limits` of each LimitRange that applies to the request. Terminating objects are exempt. Pod updates are
 * also exempt, except for resizes.
 */
function rangesOf({ core, kind, namespace, subresource, old }: Attributes): readonly (readonly LimitItem[])[] {
  if (old !== null && kind.definition.kind === 'Pod' && subresource === '') return [];
  if (old?.metadata.deletionTimestamp !== undefined) return [];
  return lookupAll(core, 'limitranges', '', namespace).map((range) => range.spec?.limits ?? []);
}

/**
 * Sets default requests and limits on containers that omit them. An annotation on the pod lists the defaults that were
 * applied.
 */
function applyDefaults(pod: Draft, items: readonly LimitItem[]): void {
  const merged = (field: 'default' | 'defaultRequest'): Record<string, string> =>
    Object.assign({}, ...items.filter(({ type }) => type === 'Container').map((item) => item[field]));
  const defaults = { request: merged('defaultRequest'), limit: merged('default') };
  const notes: string[] = [];
  const fill = (container: Json, role: string): void => {
    for (const [what, amounts] of Object.entries(defaults)) {
      const own = container.resources?.[`${what}s`];
      const missing = Object.keys(amounts).filter((name) => own?.[name] === undefined);
      if (missing.length === 0) continue;
      container.resources = { ...container.resources, [`${what}s`]: { ...amounts, ...own } };
      notes.push(`${missing.sort().join(', ')} ${what} for ${role} ${container.name}`);
    }
  };
  for (const container of pod.spec?.containers ?? []) fill(container, 'container');
  for (const container of pod.spec?.initContainers ?? []) fill(container, 'init container');
  if (notes.length === 0) return;
  pod.metadata.annotations = {
    ...pod.metadata.annotations,
    [ANNOTATION]: `LimitRanger plugin set: ${notes.join('; ')}`,
  };
}

/** Applies the defaults and enforces the bounds of the namespace's LimitRanges. */
export const limitRanger: AdmissionPlugin = {
  name: 'LimitRanger',
  resources: ['pods', 'pods/resize', 'persistentvolumeclaims'],
  operations: ['CREATE', 'UPDATE'],
  admit(attributes) {
    if (attributes.kind.definition.kind !== 'Pod') return;
    for (const items of rangesOf(attributes)) applyDefaults(attributes.object!, items);
  },
  validate(attributes) {
    const { kind, name, object } = attributes;
    const violations = kind.definition.kind === 'Pod' ? podViolations : claimViolations;
    for (const items of rangesOf(attributes)) {
      const found = [...new Set(items.flatMap((item) => violations(object!.spec, item)))];
      if (found.length > 0)
        throw forbidden(kind.subject, name, found.length === 1 ? found[0]! : `[${found.join(', ')}]`);
    }
  },
};
