import { keepsUnknown, type Schema, valueSchema } from '../../schema/structural/schema.ts';
import { OBJECT_META, structOf } from '../../schema/structure.ts';
import type { FieldInfo, StructInfo, TypeRef } from '../../schema/types.ts';

const ANY: TypeRef = { kind: 'scalar', scalar: 'any', go: 'interface {}' };
/** The type of values that have no schema. In managedFields, each field of such an object is owned separately. */
const DEDUCED: TypeRef = {
  kind: 'map',
  mapType: 'granular',
  go: 'interface {}',
  deduced: true,
  get value(): TypeRef {
    return DEDUCED;
  },
};
const TEXT: TypeRef = { kind: 'scalar', scalar: 'string', go: 'string' };
/**
 * The type for string fields with any `format`. It borrows the scalar type `time`, because server-side apply accepts
 * any scalar for that type. A wrong value, such as a number, then gets through to validation, which reports the error.
 */
const FORMATTED: TypeRef = { kind: 'scalar', scalar: 'time', go: 'string' };
const SCALARS: Readonly<Record<string, TypeRef>> = {
  string: TEXT,
  integer: { kind: 'scalar', scalar: 'int64', go: 'int64' },
  number: { kind: 'scalar', scalar: 'float64', go: 'float64' },
  boolean: { kind: 'scalar', scalar: 'boolean', go: 'bool' },
};

function typeOf(schema: Schema): TypeRef {
  if (schema['x-kubernetes-int-or-string'] === true) return ANY;
  if (schema.type === 'array') return listOf(schema);
  if (schema.type === undefined && keepsUnknown(schema)) return DEDUCED;
  if (schema.type === 'string' && schema.format && schema.format !== 'byte') return FORMATTED;
  if (schema.type !== 'object') return SCALARS[schema.type ?? ''] ?? ANY;
  if (schema['x-kubernetes-embedded-resource'] === true) return { kind: 'struct', struct: customStruct('', schema) };
  const values = valueSchema(schema);
  const mapType = schema['x-kubernetes-map-type'] ?? 'granular';
  if (values !== null) return { kind: 'map', value: typeOf(values), mapType, go: 'map[string]interface {}' };
  if (schema.properties === undefined && keepsUnknown(schema)) {
    return { kind: 'map', value: DEDUCED, mapType, go: 'map[string]interface {}' };
  }
  return { kind: 'struct', struct: structFrom('', schema) };
}

function listOf(schema: Schema): TypeRef {
  return {
    kind: 'list',
    element: schema.items === undefined ? ANY : typeOf(schema.items),
    listType: schema['x-kubernetes-list-type'] ?? 'atomic',
    mapKeys: schema['x-kubernetes-list-map-keys'] ?? [],
    go: '[]interface {}',
    pointers: false,
    wrapped: false,
  };
}

function field(name: string, type: TypeRef, schema: Schema | null): FieldInfo {
  return {
    name,
    go: name,
    type,
    omitEmpty: true,
    pointer: true,
    number: 0,
    embedded: [],
    embeddedGo: [],
    patchStrategy: [],
    patchMergeKey: null,
    required: false,
    ...(schema?.default === undefined ? {} : { default: schema.default }),
  };
}

function structOfFields(name: string, fields: readonly FieldInfo[], atomic: boolean, open: boolean): StructInfo {
  const byName = new Map(fields.map((one) => [one.name, one]));
  return { name, go: name, fields, byName, atomic, kinds: [], ...(open ? { others: DEDUCED } : {}) };
}

function structFrom(name: string, schema: Schema): StructInfo {
  const fields = Object.entries(schema.properties ?? {}).map(([key, part]) => field(key, typeOf(part), part));
  return structOfFields(name, fields, schema['x-kubernetes-map-type'] === 'atomic', keepsUnknown(schema));
}

/** Derives from a CRD schema the structure that managed fields and server-side apply need. */
export function customStruct(name: string, schema: Schema): StructInfo {
  const own = structFrom(name, schema).fields.filter(
    ({ name: key }) => !['apiVersion', 'kind', 'metadata'].includes(key),
  );
  const meta: TypeRef = { kind: 'struct', struct: structOf(OBJECT_META) };
  const fields = [field('apiVersion', TEXT, null), field('kind', TEXT, null), field('metadata', meta, null), ...own];
  return structOfFields(name, fields, false, keepsUnknown(schema));
}
