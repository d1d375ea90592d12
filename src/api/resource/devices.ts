import { isRecord } from '../../base/json.ts';
import { byteLength } from '../../base/names.ts';
import { DYN } from '../../schema/cel/types.ts';
import { celProblem } from '../../schema/cel-check.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { eachItem, limitBytes, repeats, validateLabelName } from '../shared/checks.ts';
import type { Json } from '../shared/json.ts';
import { validateSubdomain } from '../shared/validation.ts';
import { validateDriverName } from '../shared/volume-sources.ts';

// Validation shared by ResourceClaims, DeviceClasses and ResourceSlices (KEP-4381).

export const TAINT_EFFECTS = ['NoExecute', 'NoSchedule', 'None'];
const MAX_RAW_BYTES = 10 * 1024;
const C_IDENTIFIER_RULE =
  "a valid C identifier must start with alphabetic character or '_', followed by a string of alphanumeric characters or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName', regex used for validation is '[A-Za-z_][A-Za-z0-9_]*')";

interface ListRules {
  readonly max?: number;
  /** The key by which items must be unique. */
  readonly key?: (item: Json) => unknown;
}

/** Validates a list's length, items and uniqueness. The items of a list that is too long are not checked. */
export function validateList(
  list: readonly Json[] | undefined,
  { max = Infinity, key }: ListRules,
  field: string,
  errors: FieldErrors,
  visit: (item: Json, at: string) => void,
): void {
  if (list && list.length > max) {
    errors.tooMany(field, list.length, max);
    return;
  }
  eachItem(list, field, visit);
  if (key === undefined) return;
  const repeated = repeats();
  eachItem(list, field, (item, at) => {
    if (repeated(key(item))) errors.duplicate(at, key(item));
  });
}

export const byName = ({ name }: Json): string => name;
export const itself = (item: string): string => item;

export function validatePoolName(name: string, field: string, errors: FieldErrors): void {
  if (name === '') errors.required(field);
  else {
    limitBytes(name, 253, field, errors);
    for (const part of name.split('/')) validateSubdomain(part, field, errors);
  }
}

/** Validates the name of a device attribute or capacity, which has the form `name` or `domain/name`. */
export function validateAttributeName(name: string, field: string, errors: FieldErrors): void {
  const [id = '', domain, ...more] = name.split('/').reverse();
  if (more.length > 0) return;
  if (domain === '') errors.invalid(field, '', 'the domain must not be empty');
  else if (domain !== undefined) validateDriverName(domain, field, errors);
  limitBytes(id, 32, field, errors);
  if (id === '' && domain !== undefined) errors.invalid(field, '', 'the name must not be empty');
  else if (!/^[A-Za-z_]\w*$/.test(id)) errors.invalid(field, id, C_IDENTIFIER_RULE);
}

export function validateRawObject(value: unknown, field: string, errors: FieldErrors): void {
  if (value === undefined || value === null) errors.required(field);
  else if (byteLength(JSON.stringify(value)) > MAX_RAW_BYTES) errors.tooLong(field, MAX_RAW_BYTES);
  else if (!isRecord(value)) errors.invalid(field, '<value omitted>', 'must be a valid JSON object');
}

export function validateOpaqueConfig({ opaque }: Json, field: string, errors: FieldErrors): void {
  if (opaque === undefined) errors.required(`${field}.opaque`);
  else {
    validateDriverName(opaque.driver, `${field}.opaque.driver`, errors);
    validateRawObject(opaque.parameters, `${field}.opaque.parameters`, errors);
  }
}

export function validateDeviceSelectors(
  selectors: readonly Json[] | undefined,
  field: string,
  errors: FieldErrors,
): void {
  validateList(selectors, { max: 32 }, field, errors, ({ cel }, at) => {
    if (cel === undefined) return errors.required(`${at}.cel`);
    if (byteLength(cel.expression) > MAX_RAW_BYTES) return errors.tooLong(`${at}.cel.expression`, MAX_RAW_BYTES);
    const problem = celProblem(cel.expression, 'bool', { variables: new Map([['device', DYN]]) });
    if (problem !== null) errors.invalid(`${at}.cel.expression`, cel.expression, problem);
  });
}

/**
 * Validates a device's binding conditions and binding failure conditions (KEP-5007). Before a pod that uses the device
 * is bound, every binding condition must be true. A true failure condition prevents the binding.
 */
export function validateBindingConditions(holder: Json, field: string, errors: FieldErrors): void {
  const lists = ['bindingConditions', 'bindingFailureConditions'];
  for (const [i, list] of lists.entries()) {
    const other = lists[1 - i]!;
    validateList(holder[list], { max: 4, key: itself }, `${field}.${list}`, errors, (name, at) => {
      validateLabelName(name, at, errors);
      if (i === 1 && holder[other]?.includes(name)) errors.invalid(at, name, `${list} must not overlap with ${other}`);
    });
    if (holder[list] === undefined && holder[other] !== undefined)
      errors.invalid(`${field}.${list}`, null, `${list} are required to use ${other}`);
  }
}
