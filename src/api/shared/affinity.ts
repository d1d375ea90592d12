import { dns1123Label, dns1123Subdomain, labelValue } from '../../base/names.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { eachItem, invalidEach, repeats, validateLabelName } from './checks.ts';
import type { Json } from './json.ts';
import { validateLabelSelector } from './label-selector.ts';

const REQUIRED = 'requiredDuringSchedulingIgnoredDuringExecution';
const PREFERRED = 'preferredDuringSchedulingIgnoredDuringExecution';

function validateExpression(requirement: Json, field: string, errors: FieldErrors): void {
  const count: number = requirement.values?.length ?? 0;
  switch (requirement.operator) {
    case 'In':
    case 'NotIn':
      if (count === 0) errors.required(`${field}.values`, "must be specified when `operator` is 'In' or 'NotIn'");
      break;
    case 'Exists':
    case 'DoesNotExist':
      if (count > 0) {
        errors.forbidden(`${field}.values`, "may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
      }
      break;
    case 'Gt':
    case 'Lt':
      if (count !== 1) {
        errors.required(`${field}.values`, "must be specified single value when `operator` is 'Lt' or 'Gt'");
      }
      break;
    default:
      errors.invalid(`${field}.operator`, requirement.operator ?? '', 'not a valid selector operator');
  }
  validateLabelName(requirement.key ?? '', `${field}.key`, errors);
}

function validateFieldExpression(requirement: Json, field: string, errors: FieldErrors): void {
  const values: readonly string[] = requirement.values ?? [];
  if (requirement.operator === 'In' || requirement.operator === 'NotIn') {
    if (values.length !== 1) {
      const rule = "must be only one value when `operator` is 'In' or 'NotIn' for node field selector";
      errors.required(`${field}.values`, rule);
    }
  } else errors.invalid(`${field}.operator`, requirement.operator ?? '', 'not a valid selector operator');
  if (requirement.key !== 'metadata.name') {
    errors.invalid(`${field}.key`, requirement.key ?? '', 'not a valid field selector key');
    return;
  }
  for (let i = 0; i < values.length; i++) {
    invalidEach(dns1123Subdomain(values[i]!), `${field}.values[${i}]`, values[i], errors);
  }
}

/**
 * Validates a node selector term. Its values are checked as label values only if the term is required rather than
 * preferred.
 */
function validateNodeTerm(term: Json, required: boolean, field: string, errors: FieldErrors): void {
  const expressions: readonly Json[] = term.matchExpressions ?? [];
  for (let i = 0; i < expressions.length; i++) {
    validateExpression(expressions[i], `${field}.matchExpressions[${i}]`, errors);
    if (!required) continue;
    eachItem(expressions[i].values, `${field}.matchExpressions[${i}].values`, (value, at) =>
      invalidEach(labelValue(value), at, value, errors),
    );
  }
  const fields: readonly Json[] = term.matchFields ?? [];
  for (let i = 0; i < fields.length; i++) validateFieldExpression(fields[i], `${field}.matchFields[${i}]`, errors);
}

/** Validates a NodeSelector, which needs at least one term. Also used for a PersistentVolume's spec.nodeAffinity.required. */
export function validateNodeSelector(selector: Json, field: string, errors: FieldErrors): void {
  const terms: readonly Json[] = selector.nodeSelectorTerms ?? [];
  if (terms.length === 0) {
    errors.required(`${field}.nodeSelectorTerms`, 'must have at least one node selector term');
  }
  for (let i = 0; i < terms.length; i++) validateNodeTerm(terms[i], true, `${field}.nodeSelectorTerms[${i}]`, errors);
}

function validateWeight(weight: number | undefined, field: string, errors: FieldErrors): void {
  if (weight === undefined || weight <= 0 || weight > 100) {
    errors.invalid(field, weight ?? 0, 'must be in the range 1-100');
  }
}

function validateKeys(keys: readonly string[], selector: Json, field: string, errors: FieldErrors): void {
  if (keys.length === 0) return;
  if (selector === undefined) {
    errors.forbidden(field, 'must not be specified when labelSelector is not set');
    return;
  }
  for (let i = 0; i < keys.length; i++) validateLabelName(keys[i]!, `${field}[${i}]`, errors);
}

/** Validates `matchLabelKeys` and `mismatchLabelKeys` of an affinity term or spread constraint. */
export function validateLabelKeys(term: Json, field: string, errors: FieldErrors): void {
  const { matchLabelKeys: match = [], mismatchLabelKeys: mismatch = [], labelSelector } = term;
  validateKeys(match, labelSelector, `${field}.matchLabelKeys`, errors);
  validateKeys(mismatch, labelSelector, `${field}.mismatchLabelKeys`, errors);
  if (match.length === 0) return;
  // Reject a key that the user put in both matchLabelKeys and labelSelector. For a new pod, core/pod/create.ts has
  // already copied the matchLabelKeys into the selector. A conflicting key therefore appears in the selector twice:
  // once from the user, and once as the copy.
  const repeated = repeats();
  for (const key in labelSelector?.matchLabels) repeated(key);
  for (const { key } of labelSelector?.matchExpressions ?? []) {
    if (!repeated(key) || !match.includes(key)) continue;
    errors.invalid(`${field}[${match.lastIndexOf(key)}]`, key, 'exists in both matchLabelKeys and labelSelector');
  }
  eachItem(match, `${field}.matchLabelKeys`, (key, at) => {
    if (mismatch.includes(key)) errors.invalid(at, key, 'exists in both matchLabelKeys and mismatchLabelKeys');
  });
}

function validatePodTerm(term: Json, field: string, errors: FieldErrors): void {
  validateLabelSelector(term.labelSelector, `${field}.labelSelector`, errors);
  validateLabelSelector(term.namespaceSelector, `${field}.namespaceSelector`, errors);
  // Upstream's error path says `namespace`, although the field is called `namespaces`.
  for (const name of term.namespaces ?? []) invalidEach(dns1123Label(name), `${field}.namespace`, name, errors);
  validateLabelKeys(term, field, errors);
  const topology: string = term.topologyKey ?? '';
  if (topology === '') errors.required(`${field}.topologyKey`, 'can not be empty');
  validateLabelName(topology, `${field}.topologyKey`, errors);
}

function validatePodAffinity(affinity: Json, field: string, errors: FieldErrors): void {
  const required: readonly Json[] = affinity[REQUIRED] ?? [];
  for (let i = 0; i < required.length; i++) validatePodTerm(required[i], `${field}.${REQUIRED}[${i}]`, errors);
  const preferred: readonly Json[] = affinity[PREFERRED] ?? [];
  for (let i = 0; i < preferred.length; i++) {
    validateWeight(preferred[i].weight, `${field}.${PREFERRED}[${i}].weight`, errors);
    validatePodTerm(preferred[i].podAffinityTerm ?? {}, `${field}.${PREFERRED}[${i}].podAffinityTerm`, errors);
  }
}

export function validateAffinity(affinity: Json, field: string, errors: FieldErrors): void {
  const { nodeAffinity, podAffinity, podAntiAffinity } = affinity;
  if (nodeAffinity !== undefined) {
    const required = nodeAffinity[REQUIRED];
    if (required !== undefined) validateNodeSelector(required, `${field}.nodeAffinity.${REQUIRED}`, errors);
    const preferred: readonly Json[] = nodeAffinity[PREFERRED] ?? [];
    for (let i = 0; i < preferred.length; i++) {
      const at = `${field}.nodeAffinity.${PREFERRED}[${i}]`;
      validateWeight(preferred[i].weight, `${at}.weight`, errors);
      validateNodeTerm(preferred[i].preference ?? {}, false, `${at}.preference`, errors);
    }
  }
  if (podAffinity !== undefined) validatePodAffinity(podAffinity, `${field}.podAffinity`, errors);
  if (podAntiAffinity !== undefined) validatePodAffinity(podAntiAffinity, `${field}.podAntiAffinity`, errors);
}
