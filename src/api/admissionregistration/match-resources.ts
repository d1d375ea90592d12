import { pathSegment, qualifiedName } from '../../base/names.ts';
import { celProblem } from '../../schema/cel-check.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { eachItem, invalidEach, repeats, requiredName } from '../shared/checks.ts';
import type { Json } from '../shared/json.ts';
import { validateLabelSelector } from '../shared/label-selector.ts';

const OPERATIONS = ['*', 'CONNECT', 'CREATE', 'DELETE', 'UPDATE'];
const SCOPES = ['*', 'Cluster', 'Namespaced'];

export function defaultRules(rules: readonly Json[] | undefined): void {
  for (const rule of rules ?? []) rule.scope ??= '*';
}

/** Defaults the match fields that webhooks and policies share. */
export function defaultMatch(match: Json): void {
  match.matchPolicy ??= 'Equivalent';
  match.namespaceSelector ??= {};
  match.objectSelector ??= {};
}

/** Checks that a list is not empty and does not combine `*` with other entries. Returns false if the list is empty. */
function validateAlone(
  values: readonly string[] | undefined,
  what: string,
  field: string,
  errors: FieldErrors,
): boolean {
  if ((values ?? []).length === 0) errors.required(field);
  else if (values!.length > 1 && values!.includes('*')) {
    errors.invalid(field, values, `if '*' is present, must not specify other ${what}`);
  }
  return (values ?? []).length > 0;
}

/**
 * Validates the `resources` list of a rule. A subresource entry such as `pods/log` is rejected if an earlier wildcard
 * entry already covers it.
 */
function validateResourceList(resources: readonly string[], field: string, errors: FieldErrors): void {
  if (resources.length === 0) errors.required(field);
  eachItem(resources, field, (entry: string, at, i) => {
    const slash = entry.indexOf('/');
    if (entry === '') errors.required(at);
    if (slash < 0) return;
    for (const wildcard of [`${entry.slice(0, slash)}/*`, `*${entry.slice(slash)}`]) {
      if (resources.slice(0, i).includes(wildcard))
        errors.invalid(at, entry, `if '${wildcard}' is present, must not specify ${entry}`);
    }
  });
  if (resources.length > 1 && resources.includes('*/*'))
    errors.invalid(field, resources, "if '*/*' is present, must not specify other resources");
  // Combining `*` with another resource is an error only if `*` is not the last entry: `['*', 'pods']` fails, but
  // `['pods', '*']` passes. This check ignores subresource entries such as `pods/log`.
  const plain = resources.filter((entry) => entry !== '' && !entry.includes('/'));
  if (plain.includes('*') && plain.at(-1) !== '*')
    errors.invalid(field, resources, "if '*' is present, must not specify other resources without subresources");
}

/** Validates the match conditions, which decide whether a webhook or a policy applies to a request. */
export function validateMatchConditions(
  conditions: readonly Json[] | undefined,
  field: string,
  errors: FieldErrors,
): void {
  const repeated = repeats();
  if (conditions && conditions.length > 64) errors.tooMany(field, conditions.length, 64);
  eachItem(conditions, field, ({ name, expression = '' }, at) => {
    const problem = expression.trim() === '' ? null : celProblem(expression.trim(), 'bool');
    if (expression.trim() === '') errors.required(`${at}.expression`);
    else if (problem !== null) errors.invalid(`${at}.expression`, expression.trim(), problem);
    requiredName(name, qualifiedName, `${at}.name`, errors);
    if (name && repeated(name)) errors.duplicate(`${at}.name`, name);
  });
}

export function validateRules(rules: readonly Json[] | undefined, field: string, errors: FieldErrors): void {
  for (const [i, rule] of (rules ?? []).entries()) {
    const at = `${field}[${i}]`;
    const repeated = repeats();
    eachItem(rule.resourceNames, `${at}.resourceNames`, (name, place) => {
      invalidEach(pathSegment(name), place, name, errors);
      if (repeated(name)) errors.duplicate(place, name);
    });
    validateAlone(rule.operations, 'operations', `${at}.operations`, errors);
    for (const [j, operation] of (rule.operations ?? []).entries()) {
      if (!OPERATIONS.includes(operation)) errors.notSupported(`${at}.operations[${j}]`, operation, OPERATIONS);
    }
    validateAlone(rule.apiGroups, 'API groups', `${at}.apiGroups`, errors);
    validateAlone(rule.apiVersions, 'API versions', `${at}.apiVersions`, errors);
    for (const [j, version] of (rule.apiVersions ?? []).entries()) {
      if (version === '') errors.required(`${at}.apiVersions[${j}]`);
    }
    validateResourceList(rule.resources ?? [], `${at}.resources`, errors);
    if (rule.scope !== undefined && !SCOPES.includes(rule.scope))
      errors.notSupported(`${at}.scope`, rule.scope, SCOPES);
  }
}

export function validateMatch(match: Json, field: string, errors: FieldErrors): void {
  const { matchPolicy, namespaceSelector, objectSelector } = match;
  if (matchPolicy !== undefined && matchPolicy !== 'Exact' && matchPolicy !== 'Equivalent') {
    errors.notSupported(`${field}.matchPolicy`, matchPolicy, ['Equivalent', 'Exact']);
  }
  validateLabelSelector(namespaceSelector, `${field}.namespaceSelector`, errors);
  validateLabelSelector(objectSelector, `${field}.objectSelector`, errors);
}
