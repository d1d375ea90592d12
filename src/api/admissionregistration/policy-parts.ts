import { dns1035Label, dns1123Subdomain, pathSegment } from '../../base/names.ts';
import { celProblem } from '../../schema/cel-check.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';
import { formatLabelSelector } from '../../schema/selectors.ts';
import { invalidEach, oneOf } from '../shared/checks.ts';
import type { Json } from '../shared/json.ts';
import { validateLabelSelector } from '../shared/label-selector.ts';
import {
  defaultMatch,
  defaultRules,
  validateMatch,
  validateMatchConditions,
  validateRules,
} from './match-resources.ts';

const FAILURE_POLICIES = ['Fail', 'Ignore'];
const RESERVED =
  /^(true|false|null|in|as|break|const|continue|else|for|function|if|import|let|loop|package|namespace|return|var|void|while)$/;

/** Defaults the match resources of a policy or binding. */
export function defaultMatchResources(match: Json): void {
  if (match === undefined || match === null) return;
  defaultMatch(match);
  defaultRules(match.resourceRules);
  defaultRules(match.excludeResourceRules);
}

export function validateMatchResources(match: Json, field: string, errors: FieldErrors): void {
  validateMatch(match, field, errors);
  validateRules(match.resourceRules, `${field}.resourceRules`, errors);
  validateRules(match.excludeResourceRules, `${field}.excludeResourceRules`, errors);
}

/** Validates a required CEL expression that must compile and have type `result`. */
export function validateExpression(text: string | undefined, result: string, field: string, errors: FieldErrors): void {
  const trimmed = (text ?? '').trim();
  if (trimmed === '') {
    errors.required(field, 'expression is not specified');
    return;
  }
  const problem = celProblem(trimmed, result);
  if (problem !== null) errors.invalid(field, text, problem);
}

function validateParamKind({ apiVersion = '', kind = '' }: Json, errors: FieldErrors): void {
  const field = 'spec.paramKind.apiVersion';
  const check = (value: string, problems: readonly string[]): void => {
    if (problems.length > 0) errors.invalid(field, value, problems.join(','));
  };
  const [version, group = '', ...more] = apiVersion.split('/').reverse();
  if (apiVersion === '') errors.required(field);
  else if (more.length > 0) errors.invalid(field, apiVersion, `unexpected GroupVersion string: ${apiVersion}`);
  else {
    if (group !== '') check(group, dns1123Subdomain(group));
    if (version === '') errors.invalid(field, apiVersion, 'version must be specified');
    else check(version, dns1035Label(version));
  }
  const problems = dns1035Label(kind.toLowerCase());
  if (kind === '') errors.required('spec.paramKind.kind');
  else if (problems.length > 0)
    errors.invalid(
      'spec.paramKind.kind',
      kind,
      `may have mixed case, but should otherwise match: ${problems.join(',')}`,
    );
}

/**
 * Validates the fields that ValidatingAdmissionPolicy and MutatingAdmissionPolicy share: `failurePolicy`, `paramKind`,
 * `matchConstraints`, `matchConditions` and `variables`.
 */
export function validatePolicyCommon(spec: Json, errors: FieldErrors): void {
  const { failurePolicy, paramKind, matchConstraints } = spec;
  if (failurePolicy !== undefined && !FAILURE_POLICIES.includes(failurePolicy)) {
    errors.notSupported('spec.failurePolicy', failurePolicy, FAILURE_POLICIES);
  }
  if (paramKind !== undefined) validateParamKind(paramKind, errors);
  if (matchConstraints === undefined) errors.required('spec.matchConstraints');
  else {
    validateMatchResources(matchConstraints, 'spec.matchConstraints', errors);
    if ((matchConstraints.resourceRules ?? []).length === 0) errors.required('spec.matchConstraints.resourceRules');
  }
  validateMatchConditions(spec.matchConditions, 'spec.matchConditions', errors);
  for (const [i, { name = '', expression }] of (spec.variables ?? []).entries()) {
    const field = `spec.variables[${i}]`;
    if (name.trim() === '') errors.required(`${field}.name`, 'name is not specified');
    else if (!/^[A-Za-z_]\w*$/.test(name) || RESERVED.test(name))
      errors.invalid(`${field}.name`, name, 'must be a valid CEL identifier');
    validateExpression(expression, 'dyn', `${field}.expression`, errors);
  }
}

export function validateParamRef(ref: Json, field: string, errors: FieldErrors): void {
  if (ref === undefined) return;
  const named = (ref.name ?? '') !== '';
  const both = named && ref.selector !== undefined;
  if (named) invalidEach(pathSegment(ref.name), `${field}.name`, ref.name, errors);
  if (both) errors.forbidden(`${field}.name`, 'name and selector are mutually exclusive');
  validateLabelSelector(ref.selector, `${field}.selector`, errors);
  if (both) errors.forbidden(`${field}.selector`, 'name and selector are mutually exclusive');
  if (!named && ref.selector === undefined) errors.required(field, 'one of name or selector must be specified');
  oneOf(ref.parameterNotFoundAction, ['Deny', 'Allow'], `${field}.parameterNotFoundAction`, errors);
}

export function paramKindText(object: KubeObject): string {
  const kind = object.spec?.paramKind;
  return kind === undefined ? '<unset>' : `${kind.apiVersion}/${kind.kind}`;
}

export function paramRefText(object: KubeObject): string {
  const ref = object.spec?.paramRef;
  if (ref === undefined) return '<unset>';
  const name = ref.name || (ref.selector === undefined ? '' : formatLabelSelector(ref.selector));
  return ref.name ? `${ref.namespace || '*'}/${name}` : name;
}
