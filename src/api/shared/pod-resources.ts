import { addQuantity, compareQuantity, formatQuantity } from '../../base/quantity.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { wasSent } from '../../schema/sent-empty.ts';
import type { Json } from './json.ts';
import { validateResources } from './resource-requirements.ts';
import { validateResourceName } from './validation.ts';

type ResourceList = Record<string, string>;

/** Whether a resource can be set at pod level (KEP-2837). */
export const isPodResource = (name: string): boolean =>
  name === 'cpu' || name === 'memory' || name.startsWith('hugepages-');

function add(target: ResourceList, list: ResourceList | undefined): void {
  for (const name in list) {
    const before = target[name];
    target[name] = before === undefined ? list[name]! : formatQuantity(addQuantity(before, list[name]!));
  }
}

function raise(target: ResourceList, list: ResourceList): void {
  for (const name in list) {
    const before = target[name];
    if (before === undefined || compareQuantity(list[name]!, before) > 0) target[name] = list[name]!;
  }
}

/**
 * Returns the total requests or limits of a pod's containers. For each resource, the result is the greater of two
 * amounts: the sum over the regular containers and sidecars, and the peak while the init containers run.
 */
export function aggregateResources(spec: Json, list: 'requests' | 'limits'): ResourceList {
  const total: ResourceList = {};
  for (const container of spec.containers ?? []) add(total, container.resources?.[list]);
  const sidecars: ResourceList = {};
  const peak: ResourceList = {};
  for (const container of spec.initContainers ?? []) {
    const requests: ResourceList = container.resources?.[list] ?? {};
    if (container.restartPolicy === 'Always') {
      add(total, requests);
      add(sidecars, requests);
      raise(peak, sidecars);
    } else {
      const own = { ...requests };
      add(own, sidecars);
      raise(peak, own);
    }
  }
  raise(total, peak);
  return total;
}

function validatePodResourceName(name: string, field: string, errors: FieldErrors): void {
  const before = errors.list.length;
  validateResourceName(name, field, errors);
  if (errors.list.length === before && !isPodResource(name))
    errors.notSupported(field, name, ['cpu', 'hugepages-', 'memory']);
}

/** Validates the pod-level resources at the path `field`. Also checks that the containers fit within them. */
export function validatePodResources(spec: Json, podClaims: readonly Json[], field: string, errors: FieldErrors): void {
  const { resources } = spec;
  if (spec.os?.name === 'windows') {
    errors.forbidden(field, 'may not be set for a windows pod');
    return;
  }
  if (wasSent(resources, 'claims'))
    errors.forbidden(`${field}.claims`, 'claims may not be set for Resources at pod-level');
  validateResources(resources, podClaims, field, errors, validatePodResourceName);
  for (const list of ['requests', 'limits'] as const) {
    for (const [name, total] of Object.entries(aggregateResources(spec, list))) {
      // The containers' limits may add up to more than the pod's limit, except for huge pages, which cannot be
      // overcommitted.
      if (list === 'limits' && !name.startsWith('hugepages-')) continue;
      const own = resources[list]?.[name];
      if (own === undefined || compareQuantity(total, own) <= 0) continue;
      errors.invalid(
        `${field}.${list}[${name}]`,
        own,
        `must be greater than or equal to aggregate container ${list} of ${total}`,
      );
    }
  }
  const containers: readonly Json[] = spec.containers ?? [];
  for (let i = 0; i < containers.length; i++) {
    const limits: ResourceList = containers[i].resources?.limits ?? {};
    for (const name in limits) {
      const own = resources.limits?.[name];
      if (own === undefined || compareQuantity(limits[name]!, own) <= 0) continue;
      const at = `${field}.containers[${i}][${name}].limits`;
      errors.invalid(at, limits[name], `must be less than or equal to pod limits of ${own}`);
    }
  }
}
