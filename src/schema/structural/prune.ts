import { clone, isRecord, type JsonRecord, setOwn } from '../../base/json.ts';
import { at, fieldSchema, keepsUnknown, type Schema, valueSchema } from './schema.ts';

/** Fields every embedded object may have. */
const TYPE_META: ReadonlySet<string> = new Set(['apiVersion', 'kind', 'metadata']);

/** Returns a copy without the fields that the schema does not declare, and adds their paths to `unknown`. */
export function prune(value: unknown, schema: Schema, path: string, unknown: string[], root = false): unknown {
  if (Array.isArray(value)) {
    const { items } = schema;
    return items === undefined ? clone(value) : value.map((item, i) => prune(item, items, at(path, i), unknown));
  }
  if (!isRecord(value)) return value;
  const out: JsonRecord = {};
  const values = valueSchema(schema);
  const embedded = root || schema['x-kubernetes-embedded-resource'] === true;
  const open = keepsUnknown(schema) || schema.additionalProperties === true;
  for (const key of Object.keys(value)) {
    const field = fieldSchema(schema, key) ?? values;
    // Copy a resource's apiVersion, kind and metadata unpruned. Schemas declare `metadata` as an object without fields,
    // so pruning would empty it.
    if (embedded && TYPE_META.has(key)) setOwn(out, key, clone(value[key]));
    else if (field !== undefined && field !== null) setOwn(out, key, prune(value[key], field, at(path, key), unknown));
    else if (open) setOwn(out, key, clone(value[key]));
    else unknown.push(at(path, key));
  }
  return out;
}

/**
 * Whether the value is a null that the schema does not allow. Defaulting treats such a null as absent, and either
 * replaces it with the default or removes it.
 */
const isGap = (value: unknown, schema: Schema): boolean => value === null && schema.nullable !== true;

/**
 * Applies the schema's defaults to `value` in place. If a non-nullable field is null and has no default, the field is
 * removed, unless `keepNulls` is set.
 */
export function fillDefaults(value: unknown, schema: Schema, keepNulls = false): void {
  if (Array.isArray(value)) {
    const { items } = schema;
    if (items === undefined) return;
    for (const [index, item] of value.entries()) {
      if (items.default !== undefined && isGap(item, items)) value[index] = clone(items.default);
      fillDefaults(value[index], items, keepNulls);
    }
    return;
  }
  if (!isRecord(value)) return;
  for (const [key, field] of Object.entries(schema.properties ?? {})) {
    const there = Object.hasOwn(value, key);
    if (field.default !== undefined && (!there || isGap(value[key], field))) setOwn(value, key, clone(field.default));
    else if (there && !keepNulls && isGap(value[key], field)) delete value[key];
    if (Object.hasOwn(value, key)) fillDefaults(value[key], field, keepNulls);
  }
  const values = valueSchema(schema);
  if (values === null) return;
  for (const key of Object.keys(value)) {
    if (fieldSchema(schema, key) !== undefined) continue;
    if (values.default !== undefined && isGap(value[key], values)) setOwn(value, key, clone(values.default));
    if (!keepNulls && isGap(value[key], values)) delete value[key];
    else fillDefaults(value[key], values, keepNulls);
  }
}
