import { qualifiedName } from '../../base/names.ts';
import { compareQuantity, quantityValue } from '../../base/quantity.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { eachItem, validateDnsLabel } from './checks.ts';
import type { Json } from './json.ts';
import { COUNTED_RESOURCES, isWholeQuantity, nonNegativeQuantity, validateResourceName } from './validation.ts';

const CONTAINER_RESOURCES: ReadonlySet<string> = new Set(['cpu', 'memory', 'ephemeral-storage']);

const isHugePages = (name: string): boolean => name.startsWith('hugepages-');
const isNative = (name: string): boolean => !name.includes('/') || name.includes('kubernetes.io/');
export const mayOvercommit = (name: string): boolean => isNative(name) && !isHugePages(name);

/** Whether a name is an extended resource, such as `vendor.example/thing`. */
export function isExtendedResource(name: string): boolean {
  return !isNative(name) && !name.startsWith('requests.') && qualifiedName(`requests.${name}`).length === 0;
}

type NameCheck = (name: string, field: string, errors: FieldErrors) => void;

export function validateContainerResourceName(name: string, field: string, errors: FieldErrors): void {
  validateResourceName(name, field, errors);
  if (!name.includes('/')) {
    if (!CONTAINER_RESOURCES.has(name) && !isHugePages(name)) {
      errors.invalid(field, name, 'must be a standard resource for containers');
    }
  } else if (!isNative(name) && !isExtendedResource(name)) {
    errors.invalid(field, name, "doesn't follow extended resource name standard");
  }
}

/**
 * Checks that a resource quantity is not negative. For object counts and extended resources, the quantity must also be
 * an integer.
 */
export function validateAmount(name: string, amount: string, field: string, errors: FieldErrors): void {
  nonNegativeQuantity(amount, field, errors);
  const counted = COUNTED_RESOURCES.has(name) || isExtendedResource(name);
  if (counted && !isWholeQuantity(amount)) errors.invalid(field, amount, 'must be an integer');
}

function isWholePages(name: string, amount: string): boolean {
  try {
    const size = name.slice('hugepages-'.length);
    return quantityValue(size) > 0 && isWholeQuantity(size) && quantityValue(amount) % quantityValue(size) === 0;
  } catch {
    return false;
  }
}

// Matches common quantities that are known to be valid, so that they do not have to be parsed.
const PLAIN_AMOUNT = /^[1-9][0-9]*(m|Ki|Mi|Gi|k|M|G)?$/;

function validateEntry(name: string, amount: string, checkName: NameCheck, field: string, errors: FieldErrors): void {
  if ((name === 'cpu' || name === 'memory') && PLAIN_AMOUNT.test(amount)) return;
  const at = `${field}[${name}]`;
  checkName(name, at, errors);
  validateAmount(name, amount, at, errors);
  if (isHugePages(name) && !isWholePages(name, amount)) {
    errors.invalid(at, amount, `${amount} is not positive integer multiple of ${name}`);
  }
}

function validateAgainstLimit(name: string, amount: string, limits: Json, field: string, errors: FieldErrors): void {
  const limit = limits?.[name];
  if (limit === undefined) {
    if (!mayOvercommit(name)) {
      errors.required(`${field}.limits`, 'Limit must be set for non overcommitable resources');
    }
    return;
  }
  if (limit === amount) return;
  const order = compareQuantity(amount, limit);
  if (order !== 0 && !mayOvercommit(name)) {
    errors.invalid(`${field}.requests`, amount, `must be equal to ${name} limit of ${limit}`);
  } else if (order > 0) {
    errors.invalid(`${field}.requests`, amount, `must be less than or equal to ${name} limit of ${limit}`);
  }
}

/** Checks that each resource claim that a container uses is declared in the pod's spec.resourceClaims. */
function validateClaims(claims: readonly Json[], podClaims: readonly Json[], field: string, errors: FieldErrors): void {
  const declared = [...new Set(podClaims.map((claim) => claim.name).filter(Boolean))].sort();
  const choices = declared.length === 0 ? ' which is empty' : `: ${declared.join(', ')}`;
  const seen = new Set<string>();
  eachItem(claims, field, ({ name = '', request = '' }, at) => {
    if (name === '') return errors.required(at);
    const key = request === '' ? name : `${name}/${request}`;
    if (seen.has(name)) errors.duplicate(at, name);
    else {
      if (request !== '') validateDnsLabel(request, `${at}.request`, errors);
      if ([...seen].some((other) => other === key || other.startsWith(`${key}/`))) errors.duplicate(at, key);
      seen.add(key);
    }
    if (declared.includes(name)) return;
    errors.add('notFound', at, name, `must be one of the names in pod.spec.resourceClaims${choices}`);
  });
}

/** Validates the ResourceRequirements of a container, a pod or an overhead. `podClaims` is spec.resourceClaims. */
export function validateResources(
  resources: Json,
  podClaims: readonly Json[],
  field: string,
  errors: FieldErrors,
  checkName: NameCheck = validateContainerResourceName,
): void {
  const { limits, requests, claims } = resources;
  let computes = false;
  let hugePages = false;
  for (const name in limits) {
    validateEntry(name, limits[name], checkName, `${field}.limits`, errors);
    computes ||= name === 'cpu' || name === 'memory';
    hugePages ||= isHugePages(name);
  }
  for (const name in requests) {
    validateEntry(name, requests[name], checkName, `${field}.requests`, errors);
    validateAgainstLimit(name, requests[name], limits, field, errors);
    computes ||= name === 'cpu' || name === 'memory';
    hugePages ||= isHugePages(name);
  }
  if (hugePages && !computes) errors.forbidden(field, 'HugePages require cpu or memory');
  if (claims !== undefined) validateClaims(claims, podClaims, `${field}.claims`, errors);
}

/** Validates a container's resizePolicy. If the pod's restartPolicy is Never, no resize may require a restart. */
export function validateResizePolicy(
  policies: readonly Json[],
  podRestartPolicy: string,
  field: string,
  errors: FieldErrors,
): void {
  const seen = new Set<string>();
  for (let i = 0; i < policies.length; i++) {
    const { resourceName = '', restartPolicy = '' } = policies[i];
    if (seen.has(resourceName)) errors.duplicate(`${field}[${i}]`, resourceName);
    seen.add(resourceName);
    if (resourceName === '') errors.required(field);
    else if (resourceName !== 'cpu' && resourceName !== 'memory') {
      errors.notSupported(field, resourceName, ['cpu', 'memory']);
    }
    if (restartPolicy === '') errors.required(field);
    else if (restartPolicy !== 'NotRequired' && restartPolicy !== 'RestartContainer') {
      errors.notSupported(field, restartPolicy, ['NotRequired', 'RestartContainer']);
    }
    if (podRestartPolicy === 'Never' && restartPolicy !== 'NotRequired') {
      errors.invalid(field, restartPolicy, "must be 'NotRequired' when pod `restartPolicy` is 'Never'");
    }
  }
}
