import { deepEqual, isRecord } from '../../base/json.ts';
import { re2 } from '../../base/re2.ts';
import type { FieldError, FieldErrors } from '../field-errors.ts';
import { hasFormat } from '../formats.ts';
import { at, fieldSchema, type Schema, valueSchema } from './schema.ts';

function typeOf(value: unknown): string {
  if (value === null) return 'null';
  if (Array.isArray(value)) return 'array';
  if (typeof value === 'number') return Number.isInteger(value) ? 'integer' : 'number';
  return typeof value === 'boolean' ? 'boolean' : typeof value;
}

function fits(type: string, schema: Schema): boolean {
  if (schema['x-kubernetes-int-or-string'] === true) return type === 'integer' || type === 'string';
  return schema.type === undefined || schema.type === type || (schema.type === 'number' && type === 'integer');
}

/** Adds an error that has no field path. Upstream prints such a path as `<nil>`. */
const nowhere = (errors: FieldErrors, message: string): void => errors.invalid('<nil>', '', message);

/**
 * Validates a string. Reports only the first length or pattern error, but always checks the format. Returns a count of
 * checks, as `validateSchema` does.
 */
function checkString(value: string, schema: Schema, path: string, errors: FieldErrors): number {
  const length = schema.maxLength === undefined && schema.minLength === undefined ? 0 : [...value].length;
  const pattern = schema.pattern === undefined ? '' : re2(schema.pattern);
  if (schema.maxLength !== undefined && length > schema.maxLength) errors.tooLong(path, schema.maxLength);
  else if (schema.minLength !== undefined && length < schema.minLength) {
    errors.invalid(path, value, `${path} in body should be at least ${schema.minLength} chars long`);
  } else if (typeof pattern !== 'string' && !pattern.test(value)) {
    errors.invalid(path, value, `${path} in body should match '${schema.pattern}'`);
  }
  if (schema.format === undefined) return 1;
  if (!hasFormat(value, schema.format)) {
    const detail = `${path} in body must be of type ${schema.format}: ${JSON.stringify(value)}`;
    errors.add('typeInvalid', path, value, detail);
  }
  return 2;
}

/** The limit of each integer format: values must be in [-limit, limit). */
const INTEGERS: Readonly<Record<string, number>> = { int32: 2 ** 31, int64: 2 ** 63 };

function checkNumber(value: number, schema: Schema, path: string, errors: FieldErrors): number {
  const { minimum, maximum, multipleOf, format = '' } = schema;
  const limit = INTEGERS[format];
  if (schema.type === 'integer' && limit !== undefined && (value >= limit || value < -limit)) {
    nowhere(errors, `Checked value must be of type integer with format ${format} in ${path}`);
  }
  if (multipleOf !== undefined && !Number.isInteger(value / multipleOf)) {
    errors.invalid(path, value, `${path} in body should be a multiple of ${multipleOf}`);
  }
  if (maximum !== undefined && (schema.exclusiveMaximum === true ? value >= maximum : value > maximum)) {
    const bound = schema.exclusiveMaximum === true ? 'less than' : 'less than or equal to';
    errors.invalid(path, value, `${path} in body should be ${bound} ${maximum}`);
  }
  if (minimum !== undefined && (schema.exclusiveMinimum === true ? value <= minimum : value < minimum)) {
    const bound = schema.exclusiveMinimum === true ? 'greater than' : 'greater than or equal to';
    errors.invalid(path, value, `${path} in body should be ${bound} ${minimum}`);
  }
  return 2;
}

function tooMany(path: string, count: number, max: number, errors: FieldErrors): void {
  errors.add('tooMany', path, count, `must have at most ${max} item${max === 1 ? '' : 's'}`);
}

/** Returns a function that identifies the items of a list. Returns null if the list allows duplicates. */
function identityOf(schema: Schema): ((item: unknown) => unknown) | null {
  const kind = schema['x-kubernetes-list-type'];
  if (kind !== 'map') return kind === 'set' || schema.uniqueItems === true ? (item) => item : null;
  const keys = schema['x-kubernetes-list-map-keys'] ?? [];
  return (item) =>
    Object.fromEntries(keys.flatMap((key) => (isRecord(item) && Object.hasOwn(item, key) ? [[key, item[key]]] : [])));
}

/** Reports each duplicate once, at its second occurrence. */
function checkDuplicates(value: readonly unknown[], schema: Schema, path: string, errors: FieldErrors): void {
  const identity = identityOf(schema);
  if (identity === null) return;
  const stray =
    schema['x-kubernetes-list-type'] === 'map' ? value.findIndex((item) => item !== null && !isRecord(item)) : -1;
  if (stray >= 0) {
    errors.invalid(at(path, stray), value[stray], 'must be an object for an array of list-type map');
    return;
  }
  const seen = new Map<string, number>();
  for (const [i, item] of value.entries()) {
    const id = identity(item);
    const text = canonical(id);
    const times = seen.get(text) ?? 0;
    if (times === 1) errors.duplicate(at(path, i), id);
    seen.set(text, times + 1);
  }
}

/** Serializes a value with sorted keys, so that equal values give the same string. */
function canonical(value: unknown): string {
  return JSON.stringify(value, (_key, part: unknown) =>
    isRecord(part) ? Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1))) : part,
  );
}

function checkList(value: readonly unknown[], schema: Schema, path: string, errors: FieldErrors, old: unknown): number {
  const identity = schema['x-kubernetes-list-type'] === 'map' && Array.isArray(old) ? identityOf(schema) : null;
  const before = new Map(identity === null ? [] : (old as unknown[]).map((item) => [canonical(identity(item)), item]));
  let checks = 2;
  for (const [i, item] of value.entries()) {
    if (schema.items === undefined) break;
    const known = identity === null ? undefined : before.get(canonical(identity(item)));
    checks += validateSchema(item, schema.items, at(path, i), errors, known);
  }
  if (schema.minItems !== undefined && value.length < schema.minItems) {
    errors.invalid(path, value.length, `${path} in body should have at least ${schema.minItems} items`);
  }
  if (schema.maxItems !== undefined && value.length > schema.maxItems) {
    tooMany(path, value.length, schema.maxItems, errors);
  }
  checkDuplicates(value, schema, path, errors);
  return checks;
}

/** Checks that an embedded resource has an apiVersion and a kind. */
function checkEmbedded(value: Record<string, unknown>, path: string, errors: FieldErrors): void {
  for (const name of ['apiVersion', 'kind']) {
    const text = value[name];
    if (text === undefined) errors.required(at(path, name));
    else if (text === '') errors.invalid(at(path, name), text, 'must not be empty');
    else if (typeof text !== 'string') errors.invalid(at(path, name), text, 'must be a string');
  }
}

function checkObject(
  value: Record<string, unknown>,
  schema: Schema,
  path: string,
  errors: FieldErrors,
  old: unknown,
): number {
  const count = Object.keys(value).length;
  if (schema.minProperties !== undefined && count < schema.minProperties) {
    errors.invalid(path, count, `${path} in body should have at least ${schema.minProperties} properties`);
  }
  if (schema.maxProperties !== undefined && count > schema.maxProperties) {
    tooMany(path, count, schema.maxProperties, errors);
  }
  if (schema['x-kubernetes-embedded-resource'] === true) checkEmbedded(value, path, errors);
  const values = valueSchema(schema);
  const before = isRecord(old) ? old : {};
  let checks = 1;
  for (const key of Object.keys(value)) {
    const field = fieldSchema(schema, key) ?? values;
    const known = Object.hasOwn(before, key) ? before[key] : undefined;
    if (field !== null) checks += validateSchema(value[key], field, at(path, key), errors, known);
  }
  for (const key of schema.required ?? []) if (!Object.hasOwn(value, key)) errors.required(at(path, key));
  return checks;
}

/** The result of validating a value against one of several alternative schemas. */
interface BranchResult {
  readonly errors: readonly FieldError[];
  readonly checks: number;
}

function validateBranch(value: unknown, schema: Schema, path: string, errors: FieldErrors): BranchResult {
  const before = errors.list.length;
  const checks = validateSchema(value, schema, path, errors);
  return { errors: errors.list.splice(before), checks };
}

/**
 * Picks the failed alternative that the user most likely intended, which is the alternative on which the most checks
 * ran.
 */
const closest = (found: readonly BranchResult[]): BranchResult =>
  found.reduce((best, one) => (one.checks > best.checks ? one : best));

/** Adds errors, skipping those already reported. */
function addErrors(found: readonly FieldError[], errors: FieldErrors): void {
  for (const one of found) {
    const known = errors.list.some(
      (other) => other.kind === one.kind && other.field === one.field && other.detail === one.detail,
    );
    if (!known) errors.list.push(one);
  }
}

function checkCombinations(value: unknown, schema: Schema, path: string, errors: FieldErrors): number {
  const under = (parts: readonly Schema[]): readonly BranchResult[] =>
    parts.map((part) => validateBranch(value, part, path, errors));
  const isMet = (one: BranchResult): boolean => one.errors.length === 0;
  const shown = `"${path}"`;
  let checks = 2;
  if (schema.anyOf !== undefined && schema.anyOf.length > 0) {
    const found = under(schema.anyOf);
    const met = found.find(isMet);
    if (met === undefined) nowhere(errors, `${shown} must validate at least one schema (anyOf)`);
    const reported = met ?? closest(found);
    addErrors(reported.errors, errors);
    checks += reported.checks;
  }
  if (schema.oneOf !== undefined && schema.oneOf.length > 0) {
    const found = under(schema.oneOf);
    const met = found.filter(isMet);
    if (met.length !== 1) {
      const count = met.length === 0 ? 'Found none valid' : `Found ${met.length} valid alternatives`;
      nowhere(errors, `${shown} must validate one and only one schema (oneOf). ${count}`);
    }
    const reported = met.length === 0 ? closest(found) : met.length === 1 ? met[0]! : null;
    if (reported !== null) {
      addErrors(reported.errors, errors);
      checks += reported.checks;
    }
  }
  if (schema.allOf !== undefined && schema.allOf.length > 0) {
    const found = under(schema.allOf);
    for (const one of found) {
      addErrors(one.errors, errors);
      checks += one.checks;
    }
    const none = found.some(isMet) ? '' : '. None validated';
    if (!found.every(isMet)) nowhere(errors, `${shown} must validate all the schemas (allOf)${none}`);
  }
  if (schema.not !== undefined && isMet(validateBranch(value, schema.not, path, errors))) {
    nowhere(errors, `${shown} must not validate the schema (not)`);
  }
  return checks;
}

/**
 * Returns the value's type as upstream prints it in a format error: the `int64` in `must be of type date: "int64"`.
 * That is the Go type for a number, and an empty string for any other value.
 */
const formOf = (type: string): string => (type === 'integer' ? 'int64' : type === 'number' ? 'float64' : '');

/**
 * Checks a value's type and reports a mismatch. If the schema has a `format`, the error names that format as the
 * expected type, unless the value is a string, a list or null.
 */
function checkType(value: unknown, schema: Schema, path: string, errors: FieldErrors): boolean {
  if (value === null && schema.nullable === true) return true;
  const type = typeOf(value);
  const { format = '' } = schema;
  const isNumeric = schema.type === 'integer' || schema.type === 'number';
  const takesFormat = type === 'string' || type === 'array';
  if (format !== '' && takesFormat && !isNumeric) return true;
  const byFormat = format !== '' && !takesFormat && type !== 'null';
  if (fits(type, schema) && !(byFormat && schema.type === undefined)) return true;
  const wanted = schema['x-kubernetes-int-or-string'] === true ? 'integer,string' : schema.type;
  const [found, name] = byFormat ? [formOf(type), format] : [type, wanted];
  errors.add('typeInvalid', path, found, `${path} in body must be of type ${name}: ${JSON.stringify(found)}`);
  if (schema.type === 'integer' && type === 'number') {
    nowhere(errors, `Checked value must be of type integer (default format) in ${path}`);
  }
  return false;
}

function checkEnum(value: unknown, schema: Schema, path: string, errors: FieldErrors): void {
  if (schema.enum === undefined || schema.enum.some((allowed) => deepEqual(allowed, value))) return;
  const shown = schema.enum.map((allowed) => (typeof allowed === 'string' ? JSON.stringify(allowed) : `"${allowed}"`));
  errors.add('notSupported', path, value, `supported values: ${shown.join(', ')}`);
}

/**
 * Validates a pruned and defaulted value against its schema, with upstream's messages. Values unchanged from `old`
 * always pass (ratcheting, KEP-4008).
 *
 * Returns the number of checks that ran, which serves to rank the alternatives of an `anyOf` or `oneOf`. If they all
 * fail, the errors of the alternative with the most checks are reported, as in upstream (k8s.io/kube-openapi
 * pkg/validation/validate).
 */
export function validateSchema(
  value: unknown,
  schema: Schema,
  path: string,
  errors: FieldErrors,
  old?: unknown,
): number {
  if (old !== undefined && deepEqual(value, old)) return 1;
  const typed = (schema.type ?? schema.format) !== undefined || schema['x-kubernetes-int-or-string'] === true;
  let checks = (checkType(value, schema, path, errors) ? 1 : 0) + (typed ? 1 : 0);
  if (value === null) {
    checkEnum(value, schema, path, errors);
    return checks;
  }
  checks += checkCombinations(value, schema, path, errors);
  if (typeof value === 'string') checks += checkString(value, schema, path, errors);
  else if (typeof value === 'number') checks += checkNumber(value, schema, path, errors);
  else if (Array.isArray(value)) checks += checkList(value, schema, path, errors, old);
  checkEnum(value, schema, path, errors);
  if (isRecord(value)) checks += checkObject(value, schema, path, errors, old);
  return checks + 2;
}
