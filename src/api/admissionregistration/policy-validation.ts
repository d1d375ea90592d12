import { byteLength } from '../../base/names.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import type { KubeObject } from '../../schema/object.ts';
import { eachItem, oneOf, optionalOneOf, repeats, validateLabelName } from '../shared/checks.ts';
import { validateConditions } from '../shared/conditions.ts';
import type { Json } from '../shared/json.ts';
import { validateSubdomain } from '../shared/validation.ts';
import { validateExpression, validateMatchResources, validateParamRef, validatePolicyCommon } from './policy-parts.ts';

const ACTIONS = ['Audit', 'Deny', 'Warn'];
const REASONS = ['Forbidden', 'Invalid', 'RequestEntityTooLarge'];
const PATCH_TYPES = ['ApplyConfiguration', 'JSONPatch'];

export function validateValidating(object: KubeObject, errors: FieldErrors): void {
  const spec: Json = object.spec ?? {};
  validatePolicyCommon(spec, errors);
  const validations: readonly Json[] = spec.validations ?? [];
  const annotations: readonly Json[] = spec.auditAnnotations ?? [];
  if (validations.length === 0 && annotations.length === 0) {
    for (const field of ['validations', 'auditAnnotations']) {
      errors.required(`spec.${field}`, 'validations or auditAnnotations must contain at least one item');
    }
    return;
  }
  for (const [i, validation] of validations.entries()) {
    const field = `spec.validations[${i}]`;
    validateExpression(validation.expression, 'bool', `${field}.expression`, errors);
    const { reason, message = '', messageExpression = '' } = validation;
    if (messageExpression.trim() !== '')
      validateExpression(messageExpression, 'string', `${field}.messageExpression`, errors);
    else if (messageExpression !== '')
      errors.invalid(`${field}.messageExpression`, messageExpression, 'must be non-empty if specified');
    if (message !== '' && message.trim() === '')
      errors.invalid(`${field}.message`, message, 'must be non-empty if specified');
    else if (/[\n\r]/.test(message.trim())) errors.invalid(`${field}.message`, message, 'must not contain line breaks');
    if (reason !== undefined && !REASONS.includes(reason)) errors.notSupported(`${field}.reason`, reason, REASONS);
  }
  validateAuditAnnotations(annotations, object.metadata.name ?? '', errors);
}

function validateAuditAnnotations(annotations: readonly Json[], policy: string, errors: FieldErrors): void {
  const field = 'spec.auditAnnotations';
  const repeated = repeats();
  if (annotations.length > 20) errors.invalid(field, annotations, 'must not have more than 20 auditAnnotations');
  eachItem(annotations, field, ({ key = '', valueExpression = '' }, at) => {
    if (policy === '') errors.invalid(`${at}.key`, key, 'requires metadata.name be non-empty');
    else validateLabelName(`${policy}/${key}`, `${at}.key`, errors);
    const text = valueExpression.trim();
    if (text === '') errors.required(`${at}.valueExpression`, 'valueExpression is not specified');
    else if (byteLength(text) > 5120) errors.required(`${at}.valueExpression`, 'must not exceed 5120 bytes in length');
    else if (text !== 'null') validateExpression(valueExpression, 'string', `${at}.valueExpression`, errors);
    if (repeated(key)) errors.duplicate(`${at}.key`, key);
  });
}

export function validateStatus({ status }: KubeObject, _old: KubeObject, errors: FieldErrors): void {
  eachItem(
    status?.typeChecking?.expressionWarnings,
    'status.typeChecking.expressionWarnings',
    ({ warning, fieldRef }, at) => {
      if (!warning) errors.required(`${at}.warning`);
      if (!fieldRef?.trim()) errors.required(`${at}.fieldRef`);
    },
  );
  validateConditions(status?.conditions, 'status.conditions', errors);
}

/** Checks that the resource rules name only operations that a mutating policy can match, which excludes DELETE. */
export function validateMutatingOperations(match: Json, field: string, errors: FieldErrors): void {
  for (const operation of (match?.resourceRules ?? []).flatMap((rule: Json) => rule.operations ?? [])) {
    optionalOneOf(operation, ['*', 'CONNECT', 'CREATE', 'UPDATE'], `${field}.resourceRules.operations`, errors);
  }
}

function validateMutation(mutation: Json, field: string, errors: FieldErrors): void {
  const type: string = mutation.patchType ?? '';
  oneOf(type, PATCH_TYPES, `${field}.patchType`, errors);
  if (!PATCH_TYPES.includes(type)) return;
  const [part, other] =
    type === 'JSONPatch' ? ['jsonPatch', 'applyConfiguration'] : ['applyConfiguration', 'jsonPatch'];
  const expression: string = mutation[part]?.expression?.trim() ?? '';
  if (mutation[part] === undefined) errors.required(`${field}.${part}`, `must be specified when patchType is ${type}`);
  else if (expression === '') errors.required(`${field}.${part}.expression`);
  else validateExpression(expression, type === 'JSONPatch' ? 'list' : 'struct', `${field}.${part}.expression`, errors);
  if (mutation[other] !== undefined)
    errors.invalid(`${field}.${other}`, `{${other}}`, `must not be specified when patchType is ${type}`);
}

export function validateMutating(object: KubeObject, errors: FieldErrors): void {
  const spec: Json = object.spec ?? {};
  validatePolicyCommon(spec, errors);
  const mutations: readonly Json[] = spec.mutations ?? [];
  if (mutations.length === 0) errors.required('spec.mutations', 'mutations must contain at least one item');
  validateMutatingOperations(spec.matchConstraints, 'spec.matchConstraints', errors);
  eachItem(mutations, 'spec.mutations', (mutation, at) => validateMutation(mutation, at, errors));
  oneOf(spec.reinvocationPolicy, ['IfNeeded', 'Never'], 'spec.reinvocationPolicy', errors);
}

export function validateBinding(object: KubeObject, errors: FieldErrors): void {
  const spec: Json = object.spec ?? {};
  const name: string = spec.policyName ?? '';
  if (name === '') errors.required('spec.policyName');
  else validateSubdomain(name, 'spec.policyName', errors);
  validateParamRef(spec.paramRef, 'spec.paramRef', errors);
  if (spec.matchResources !== undefined) validateMatchResources(spec.matchResources, 'spec.matchResources', errors);
}

export function validateValidatingBinding(object: KubeObject, errors: FieldErrors): void {
  validateBinding(object, errors);
  const actions: readonly string[] = object.spec?.validationActions ?? [];
  const field = 'spec.validationActions';
  if (actions.length === 0) errors.required(field, 'at least one validation action is required');
  for (const [i, action] of actions.entries()) {
    if (!ACTIONS.includes(action)) errors.notSupported(`${field}[${i}]`, action, ACTIONS);
    if (actions.indexOf(action) < i) errors.duplicate(`${field}[${i}]`, action);
  }
  if (actions.includes('Deny') && actions.includes('Warn')) {
    errors.invalid(
      field,
      actions,
      'must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)',
    );
  }
}
