import type { Json } from './connection.ts';

export type ScalarType =
  | 'string'
  | 'bytes'
  | 'boolean'
  | 'int32'
  | 'int64'
  | 'number'
  | 'quantity'
  | 'intOrString'
  | 'time'
  | 'microTime'
  | 'any';

export interface StructShape {
  readonly type: 'struct';
  /** The OpenAPI definition; for an inline schema, its path. */
  readonly name: string;
  readonly fields: Map<string, Shape>;
  readonly required: readonly string[];
}

/** The structure of a value, as upstream's OpenAPI describes it. */
export type Shape =
  | StructShape
  | { readonly type: 'list'; readonly item: Shape; readonly mergeKey: string | undefined }
  | { readonly type: 'map'; readonly item: Shape }
  | { readonly type: ScalarType; readonly values?: readonly unknown[] | undefined };

const NAMED_SCALARS: Readonly<Record<string, ScalarType>> = {
  Quantity: 'quantity',
  IntOrString: 'intOrString',
  Time: 'time',
  MicroTime: 'microTime',
};
/** Unions that OpenAPI leaves untyped, and whose usual form is a schema. */
const SCHEMA_UNIONS = /JSONSchemaPropsOr(Array|Bool)$/;

function scalarType(schema: Json): ScalarType {
  if (schema['x-kubernetes-int-or-string']) return 'intOrString';
  if (schema.type === 'integer') return schema.format === 'int32' ? 'int32' : 'int64';
  if (schema.format === 'byte') return 'bytes';
  if (schema.format === 'date-time') return 'time';
  return ['string', 'boolean', 'number'].includes(schema.type) ? schema.type : 'any';
}

/** The shapes of one OpenAPI v3 document. */
export class Shapes {
  readonly #schemas: Readonly<Record<string, Json>>;
  readonly #structs = new Map<string, StructShape>();

  constructor(document: Json) {
    this.#schemas = document.components.schemas;
  }

  ofKind(group: string, version: string, kind: string): StructShape | undefined {
    const matches = (each: Json): boolean => each.group === group && each.version === version && each.kind === kind;
    const name = Object.keys(this.#schemas).find((key) =>
      this.#schemas[key]['x-kubernetes-group-version-kind']?.some(matches),
    );
    return name === undefined ? undefined : (this.#named(name) as StructShape);
  }

  #named(name: string): Shape {
    if (SCHEMA_UNIONS.test(name)) return this.#named(name.replace(SCHEMA_UNIONS, 'JSONSchemaProps'));
    const scalar = NAMED_SCALARS[name.slice(name.lastIndexOf('.') + 1)];
    if (scalar !== undefined) return { type: scalar };
    return this.#structs.get(name) ?? this.#of(this.#schemas[name], name);
  }

  #of(schema: Json, name: string): Shape {
    const reference: string | undefined = schema.$ref ?? schema.allOf?.[0]?.$ref;
    if (reference !== undefined) {
      const shape = this.#named(reference.slice(reference.lastIndexOf('/') + 1));
      return shape.type === 'string' && schema.enum ? { type: 'string', values: schema.enum } : shape;
    }
    if (schema.type === 'array') {
      return { type: 'list', item: this.#of(schema.items, name), mergeKey: schema['x-kubernetes-patch-merge-key'] };
    }
    if (typeof schema.additionalProperties === 'object') {
      return { type: 'map', item: this.#of(schema.additionalProperties, name) };
    }
    if (schema.properties === undefined) return { type: scalarType(schema), values: schema.enum };
    const struct: StructShape = { type: 'struct', name, fields: new Map(), required: schema.required ?? [] };
    this.#structs.set(name, struct);
    for (const [key, field] of Object.entries(schema.properties)) {
      struct.fields.set(key, this.#of(field, `${name}.${key}`));
    }
    return struct;
  }
}

/** Stands for any list index or map key in a field path. */
export const ANY_ITEM = '*';

/** The path of every field below a shape. A struct that contains itself is entered twice. */
export function fieldPaths(shape: Shape, around: readonly Shape[] = []): string[][] {
  const below = (key: string, inner: Shape, within: readonly Shape[]): string[][] => [
    [key],
    ...fieldPaths(inner, within).map((path) => [key, ...path]),
  ];
  if (shape.type === 'list' || shape.type === 'map') return below(ANY_ITEM, shape.item, around);
  if (shape.type !== 'struct' || around.filter((each) => each === shape).length > 1) return [];
  return [...shape.fields].flatMap(([key, inner]) => below(key, inner, [...around, shape]));
}

/** The shape of a field, list item or map value; undefined for an unknown field. */
export function child(shape: Shape | undefined, key: string | number): Shape | undefined {
  if (shape?.type === 'struct') return shape.fields.get(String(key));
  return shape?.type === 'list' || shape?.type === 'map' ? shape.item : undefined;
}

/** Every `Struct.field` in or below the shapes. */
export function fieldNames(shapes: readonly Shape[]): Set<string> {
  const names = new Set<string>();
  const visit = (shape: Shape): void => {
    if ('item' in shape) visit(shape.item);
    if (shape.type !== 'struct') return;
    for (const [key, inner] of shape.fields) {
      if (names.has(`${shape.name}.${key}`)) continue;
      names.add(`${shape.name}.${key}`);
      visit(inner);
    }
  };
  shapes.forEach(visit);
  return names;
}
