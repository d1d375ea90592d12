import { fieldSchema, type Schema, valueSchema } from '../structural/schema.ts';
import { escapeName } from './escape.ts';
import {
  BOOL,
  BYTES,
  type CelType,
  DOUBLE,
  DURATION,
  DYN,
  INT,
  listOf,
  mapOf,
  objectOf,
  STRING,
  TIMESTAMP,
} from './types.ts';

/** The CEL type and size bounds of a value, derived from its schema. */
export interface Declaration {
  readonly type: CelType;
  /** The maximum number of characters, items or keys. */
  readonly max: number;
  /** The minimum size as JSON, in bytes. */
  readonly min: number;
  readonly element?: Declaration;
  readonly key?: Declaration;
  readonly fields?: ReadonlyMap<string, Declaration>;
}

/** The maximum request size that upstream's cost estimates assume, in bytes. */
export const MAX_REQUEST = 3 * 1024 * 1024;

const TEXT: Schema = { type: 'string' };
const META: Schema = { type: 'object', properties: { name: TEXT, generateName: TEXT } };

/** Adds apiVersion, kind and the metadata name fields, which every resource has regardless of its schema. */
export function withMeta(schema: Schema): Schema {
  return { ...schema, properties: { ...schema.properties, apiVersion: TEXT, kind: TEXT, metadata: META } };
}

const scalar = (type: CelType, min: number, max = 0): Declaration => ({ type, min, max });

function declareText(schema: Schema): Declaration {
  const { format, maxLength } = schema;
  const most = maxLength === undefined ? MAX_REQUEST - 2 : Math.max(0, maxLength);
  if (format === 'byte') return scalar(BYTES, 2, most);
  if (format === 'duration') return scalar(DURATION, 3, 32);
  if (format === 'date') return scalar(TIMESTAMP, 12, 12);
  if (format === 'date-time') return scalar(TIMESTAMP, 21, 32);
  // Multiply by four to get a size in bytes: `maxLength` counts characters, and a character takes up to four bytes in
  // UTF-8.
  if (maxLength !== undefined) return scalar(STRING, 2, most * 4);
  const { enum: values = [] } = schema;
  if (values.length === 0) return scalar(STRING, 2, most);
  return scalar(
    STRING,
    2,
    Math.max(...values.map((value) => (typeof value === 'string' ? Buffer.byteLength(value) : 0))),
  );
}

function declareObject(schema: Schema, path: string): Declaration | null {
  const values = valueSchema(schema);
  if (values !== null) {
    const element = declare(values, `${path}.@elem`, values['x-kubernetes-embedded-resource'] === true);
    if (element === null) return null;
    const max = Math.max(0, schema.maxProperties ?? Math.floor((MAX_REQUEST - 2) / (element.min + 6)));
    return { type: mapOf(STRING, element.type), max, min: 2, element, key: scalar(STRING, 2) };
  }
  const fields = new Map<string, Declaration>();
  const types = new Map<string, CelType>();
  let min = 2;
  for (const name of Object.keys(schema.properties ?? {})) {
    const field = fieldSchema(schema, name)!;
    const escaped = escapeName(name);
    const declared = declare(field, `${path}.${escaped}`, field['x-kubernetes-embedded-resource'] === true);
    if (declared === null) continue;
    if (escaped !== null) {
      fields.set(escaped, declared);
      types.set(escaped, declared.type);
    }
    if (schema.required?.includes(name) === true && field.default === undefined) {
      min += Buffer.byteLength(name) + declared.min + 4;
    }
  }
  return { type: objectOf(path, () => types), max: 0, min, fields };
}

function declareList(schema: Schema, path: string): Declaration | null {
  const { items } = schema;
  const element =
    items === undefined ? null : declare(items, `${path}.@idx`, items['x-kubernetes-embedded-resource'] === true);
  if (element === null) return null;
  const max = Math.max(0, schema.maxItems ?? Math.floor((MAX_REQUEST - 2) / (element.min + 1)));
  return { type: listOf(element.type), max, min: 2, element };
}

/** Builds the CEL declaration for a schema; returns null if the schema does not specify a type. */
export function declare(schema: Schema, path: string, resource: boolean): Declaration | null {
  if (schema['x-kubernetes-int-or-string'] === true) {
    return scalar(DYN, 1, schema.maxLength === undefined ? MAX_REQUEST - 2 : Math.max(0, schema.maxLength) * 4);
  }
  const seen = resource ? withMeta(schema) : schema;
  switch (seen.type) {
    case 'array':
      return declareList(seen, path);
    case 'object':
      return declareObject(seen, path);
    case 'string':
      return declareText(seen);
    case 'boolean':
      return scalar(BOOL, 4);
    case 'number':
      return scalar(DOUBLE, 1);
    case 'integer':
      return scalar(INT, 1);
    default:
      return null;
  }
}
