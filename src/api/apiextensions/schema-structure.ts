import { deepEqual } from '../../base/json.ts';
import { re2 } from '../../base/re2.ts';
import { FieldErrors, fieldErrorText } from '../../schema/field-errors.ts';
import type { Json } from '../shared/json.ts';

/**
 * The keywords that are forbidden inside a junctor (allOf, anyOf, oneOf, not). Each value is a word for the error
 * message, as in "must be empty to be structural".
 */
const STRUCTURE_ONLY: Readonly<Record<string, string>> = {
  type: 'empty',
  additionalProperties: 'undefined',
  default: 'undefined',
  title: 'empty',
  description: 'empty',
  nullable: 'false',
  'x-kubernetes-preserve-unknown-fields': 'false',
  'x-kubernetes-embedded-resource': 'false',
  'x-kubernetes-int-or-string': 'false',
  'x-kubernetes-list-map-keys': 'empty',
  'x-kubernetes-list-type': 'undefined',
  'x-kubernetes-map-type': 'undefined',
  'x-kubernetes-validations': 'empty',
};
const INT_OR_STRING = [{ type: 'integer' }, { type: 'string' }];

export const isSchema = (value: Json): boolean => typeof value === 'object' && value !== null && !Array.isArray(value);

/** Returns the subschemas under a node's junctors (allOf, anyOf, oneOf, not), each with its field path. */
export function junctors(schema: Json, field: string): [Json, string][] {
  const out: [Json, string][] = [];
  if (schema.not !== undefined) out.push([schema.not, `${field}.not`]);
  for (const name of ['allOf', 'oneOf', 'anyOf']) {
    for (const [i, sub] of (schema[name] ?? []).entries()) out.push([sub, `${field}.${name}[${i}]`]);
  }
  return out;
}

/**
 * Validates a schema node's `pattern` and its junctor subschemas. A subschema normally must not set `type`. Pass
 * `either` to allow the one exception, `anyOf: [{type: integer}, {type: string}]`.
 */
function validateConstraints(schema: Json, field: string, either: boolean, errors: FieldErrors): void {
  for (const [sub, at] of junctors(schema, field)) {
    if (either && /\.anyOf\[\d+\]$/.test(at) && deepEqual(schema.anyOf, INT_OR_STRING)) continue;
    validateNested(sub, at, either && at.endsWith('.allOf[0]'), errors);
  }
  const pattern = schema.pattern === undefined ? null : re2(schema.pattern);
  if (typeof pattern === 'string') {
    errors.invalid(`${field}.pattern`, schema.pattern, `must be a valid regular expression, but isn't: ${pattern}`);
  }
}

/**
 * Validates a subschema inside allOf, anyOf, oneOf or not. It may constrain values, for example with `minimum`, but
 * must not declare structure, for example with `type` (KEP-2335, structural schemas).
 */
function validateNested(schema: Json, field: string, either: boolean, errors: FieldErrors): void {
  validateConstraints(schema, field, either, errors);
  for (const [keyword, wanted] of Object.entries(STRUCTURE_ONLY)) {
    const value = schema[keyword];
    if (value === undefined || value === null || (value === false && keyword !== 'default')) continue;
    errors.forbidden(`${field}.${keyword}`, `must be ${wanted} to be structural`);
  }
  for (const [name, property] of Object.entries<Json>(schema.properties ?? {})) {
    validateNested(property, `${field}.properties[${name}]`, false, errors);
  }
  if (schema.properties?.metadata !== undefined) {
    errors.forbidden(`${field}.properties[metadata]`, 'must not be specified in a nested context');
  }
  if (isSchema(schema.items)) validateNested(schema.items, `${field}.items`, false, errors);
}

function validateMetadata(schema: Json, field: string, root: boolean, errors: FieldErrors): void {
  for (const name of ['kind', 'apiVersion']) {
    const property = schema.properties?.[name];
    if (property === undefined || property.type === 'string') continue;
    errors.invalid(`${field}.properties[${name}].type`, property.type ?? '', 'must be string');
  }
  const metadata = schema.properties?.metadata;
  if (metadata === undefined) return;
  const at = `${field}.properties[metadata]`;
  if (metadata.type !== 'object') errors.invalid(`${at}.type`, metadata.type ?? '', 'must be object');
  if (!root) return;
  const { type: _type, default: _default, properties = {}, ...rest } = metadata;
  const others = Object.keys(properties).filter((name) => name !== 'name' && name !== 'generateName');
  if (others.length > 0 || Object.keys(rest).length > 0) {
    errors.forbidden(
      at,
      'must not specify anything other than name and generateName, but metadata is implicitly specified',
    );
  }
}

type Level = 'root' | 'field' | 'item';

const EMPTY_TYPE: Readonly<Record<Level, string>> = {
  root: 'must not be empty at the root',
  field: 'must not be empty for specified object fields',
  item: 'must not be empty for specified array items',
};

function validateType(schema: Json, field: string, level: Level, errors: FieldErrors): void {
  const type: string = schema.type ?? '';
  const at = `${field}.type`;
  const embedded = schema['x-kubernetes-embedded-resource'] === true;
  const open = schema['x-kubernetes-int-or-string'] === true || schema['x-kubernetes-preserve-unknown-fields'] === true;
  if (embedded && type !== 'object') {
    const why = 'must be object if x-kubernetes-embedded-resource is true';
    if (type === '') errors.required(at, why);
    else errors.invalid(at, type, why);
  } else if (type === '' && !open) errors.required(at, EMPTY_TYPE[level]);
  if (level === 'root' && type !== '' && type !== 'object') errors.invalid(at, type, 'must be object at the root');
  if (type === 'array' && schema.items === undefined) errors.required(`${field}.items`, 'must be specified');
}

function validateExtensions(schema: Json, field: string, errors: FieldErrors): void {
  const embedded = schema['x-kubernetes-embedded-resource'] === true;
  const preserves = schema['x-kubernetes-preserve-unknown-fields'] === true;
  if (schema['x-kubernetes-int-or-string'] === true) {
    for (const other of ['x-kubernetes-preserve-unknown-fields', 'x-kubernetes-embedded-resource']) {
      if (schema[other] !== true) continue;
      errors.invalid(`${field}.${other}`, true, 'must be false if x-kubernetes-int-or-string is true');
    }
  }
  if (!embedded) return;
  if (schema.additionalProperties !== undefined) {
    errors.forbidden(`${field}.additionalProperties`, 'must not be used if x-kubernetes-embedded-resource is set');
  }
  if (!preserves && Object.keys(schema.properties ?? {}).length === 0) {
    const why = 'x-kubernetes-embedded-resource is true without x-kubernetes-preserve-unknown-fields';
    errors.required(`${field}.properties`, `must not be empty if ${why}`);
  }
}

function validateNode(schema: Json, field: string, level: Level, errors: FieldErrors): void {
  const root = level === 'root';
  if (isSchema(schema.items)) validateNode(schema.items, `${field}.items`, 'item', errors);
  for (const [name, property] of Object.entries<Json>(schema.properties ?? {})) {
    validateNode(property, `${field}.properties[${name}]`, 'field', errors);
  }
  if (schema.additionalProperties !== undefined && root) {
    errors.forbidden(`${field}.additionalProperties`, 'must not be used at the root');
  }
  if (isSchema(schema.additionalProperties)) {
    validateNode(schema.additionalProperties, `${field}.additionalProperties`, 'field', errors);
  }
  validateConstraints(schema, field, true, errors);
  validateType(schema, field, level, errors);
  validateExtensions(schema, field, errors);
  if (root || schema['x-kubernetes-embedded-resource'] === true) validateMetadata(schema, field, root, errors);
}

/**
 * Checks that every field mentioned inside allOf, anyOf, oneOf or not is also declared outside those keywords. Upstream
 * checks this only where the keywords appear at the root of the schema.
 */
function validateDeclared(constraint: Json, declared: Json, from: string, field: string, errors: FieldErrors): void {
  if (!isSchema(declared)) {
    errors.required(field, `because it is defined in ${from}`);
    return;
  }
  for (const [sub, at] of junctors(constraint, from)) validateDeclared(sub, declared, at, field, errors);
  if (isSchema(constraint.items))
    validateDeclared(constraint.items, declared.items, `${from}.items`, `${field}.items`, errors);
  for (const [name, property] of Object.entries<Json>(constraint.properties ?? {})) {
    const at = `.properties[${name}]`;
    validateDeclared(property, declared.properties?.[name], from + at, field + at, errors);
  }
}

/**
 * Validates that a schema is structural, meaning that every node has a type. Pruning and defaulting depend on that.
 * Errors are sorted by their text, as upstream sorts them.
 */
export function validateStructure(schema: Json, field: string, errors: FieldErrors): void {
  const found = new FieldErrors();
  validateNode(schema, field, 'root', found);
  for (const [sub, at] of junctors(schema, field)) validateDeclared(sub, schema, at, field, found);
  const order = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);
  errors.list.push(...found.list.sort((a, b) => order(fieldErrorText(a), fieldErrorText(b))));
}
