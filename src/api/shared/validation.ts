import { deepEqual } from '../../base/json.ts';
import { dns1123Subdomain, qualifiedName } from '../../base/names.ts';
import { compareQuantity, quantityMilli } from '../../base/quantity.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { invalidEach, NON_NEGATIVE } from './checks.ts';

export function validateSubdomain(value: string, field: string, errors: FieldErrors): void {
  invalidEach(dns1123Subdomain(value), field, value, errors);
}

const STANDARD_FINALIZERS: ReadonlySet<string> = new Set(['kubernetes', 'orphan', 'foregroundDeletion']);

/**
 * Checks that a finalizer is a qualified name. Unless it is in STANDARD_FINALIZERS, it also needs a domain prefix, as
 * in `example.com/cleanup`.
 */
export function validateFinalizerName(name: string, field: string, errors: FieldErrors): void {
  invalidEach(qualifiedName(name), field, name, errors);
  if (!name.includes('/') && !STANDARD_FINALIZERS.has(name)) {
    errors.invalid(field, name, 'name is neither a standard finalizer name nor is it fully qualified');
  }
}

export function nonNegativeQuantity(value: string, field: string, errors: FieldErrors): void {
  if (compareQuantity(value, '0') < 0) errors.invalid(field, value, NON_NEGATIVE);
}

export function isWholeQuantity(value: string): boolean {
  return quantityMilli(value) % 1000 === 0;
}

/** The resource names that limits and quotas may use without a domain prefix. */
export const STANDARD_RESOURCES: ReadonlySet<string> = new Set(
  (
    'cpu memory ephemeral-storage requests.cpu requests.memory requests.ephemeral-storage limits.cpu limits.memory ' +
    'limits.ephemeral-storage pods resourcequotas services replicationcontrollers secrets configmaps ' +
    'persistentvolumeclaims storage requests.storage services.nodeports services.loadbalancers'
  ).split(' '),
);

/** The resource names that count objects, such as `pods`. Their quantities must be integers. */
export const COUNTED_RESOURCES: ReadonlySet<string> = new Set(
  (
    'pods resourcequotas services replicationcontrollers secrets configmaps persistentvolumeclaims ' +
    'services.nodeports services.loadbalancers'
  ).split(' '),
);

export function isHugePages(name: string): boolean {
  return name.startsWith('hugepages-') || name.startsWith('requests.hugepages-');
}

/** Validates a resource name in a capacity, limit or quota. */
export function validateResourceName(name: string, field: string, errors: FieldErrors): void {
  const messages = qualifiedName(name);
  invalidEach(messages, field, name, errors);
  if (messages.length === 0 && !name.includes('/') && !STANDARD_RESOURCES.has(name) && !isHugePages(name)) {
    errors.invalid(field, name, 'must be a standard resource type or fully qualified');
  }
}

/**
 * Whether anything outside metadata and status differs. For kinds without a spec, such a difference increments the
 * generation.
 */
export function contentChanged(draft: Draft, old: KubeObject): boolean {
  const keys = new Set([...Object.keys(draft), ...Object.keys(old)]);
  for (const key of ['apiVersion', 'kind', 'metadata', 'status']) keys.delete(key);
  for (const key of keys) if (!deepEqual(draft[key] ?? null, old[key] ?? null)) return true;
  return false;
}
