import { canonicalJson, compareText, getOwn, isRecord } from '../../base/json.ts';
import type { FieldInfo, StructInfo, TypeRef } from '../types.ts';

export type ListType = Extract<TypeRef, { kind: 'list' }>;

/** A struct field and its path element, which is the key that names it in managedFields, such as `f:replicas`. */
interface OrderedField {
  readonly name: string;
  readonly element: string;
  readonly info: FieldInfo;
}

const fieldOrders = new WeakMap<StructInfo, readonly OrderedField[]>();

/** A struct's fields sorted by name, so that field sets are built in order. */
export function orderedFields(struct: StructInfo): readonly OrderedField[] {
  const hit = fieldOrders.get(struct);
  if (hit !== undefined) return hit;
  const fields = struct.fields
    .map((info) => ({ name: info.name, element: `f:${info.name}`, info }))
    .sort((a, b) => compareText(a.name, b.name));
  fieldOrders.set(struct, fields);
  return fields;
}

interface KeyField {
  readonly name: string;
  /** `"name":` as it appears in the path element. */
  readonly prefix: string;
  readonly default: unknown;
  /**
   * Maps values of this key field to their path elements, such as `app` to `k:{"name":"app"}`. The cache pays off
   * because the same few condition types and container names occur again and again. Lists with several key fields do
   * not use it.
   */
  readonly known: Map<string, string>;
}

const MOST_KNOWN = 64;
const LONGEST_KNOWN = 64;

/**
 * Returns the default value of a list's key field. In upstream's OpenAPI schema, a string field without omitempty
 * defaults to the empty string.
 */
const defaultOf = (field: FieldInfo | undefined): unknown =>
  field?.default ??
  (field?.type.kind === 'scalar' && field.type.scalar === 'string' && !field.omitEmpty && !field.pointer
    ? ''
    : undefined);

const keyFields = new WeakMap<ListType, readonly KeyField[]>();

function keysOf(type: ListType): readonly KeyField[] {
  const hit = keyFields.get(type);
  if (hit !== undefined) return hit;
  const struct = type.element.kind === 'struct' ? type.element.struct : null;
  const keys = [...type.mapKeys].sort(compareText).map((name) => ({
    name,
    prefix: `${JSON.stringify(name)}:`,
    default: defaultOf(struct?.byName.get(name)),
    known: new Map<string, string>(),
  }));
  keyFields.set(type, keys);
  return keys;
}

/**
 * Returns the path element that identifies a list item. Depending on the list type, the element holds the item's keys,
 * its value or its index. Missing keys take the schema's default.
 */
export function itemElement(type: ListType, item: unknown, index: number): string {
  if (type.listType === 'set') return `v:${canonicalJson(item)}`;
  if (type.listType !== 'map' || !isRecord(item)) return `i:${index}`;
  const keys = keysOf(type);
  const name = keys.length === 1 ? getOwn(item, keys[0]!.name) : null;
  if (typeof name !== 'string' || name.length > LONGEST_KNOWN) return keyElement(keys, item);
  const { known } = keys[0]!;
  let element = known.get(name);
  if (element === undefined) {
    if (known.size >= MOST_KNOWN) known.clear();
    element = keyElement(keys, item);
    known.set(name, element);
  }
  return element;
}

/**
 * Returns the value of a list item's key field, or the field's default if it is absent. An explicit null is returned as
 * is.
 */
function keyValue(key: KeyField, item: object): unknown {
  const value = getOwn(item, key.name);
  return value === undefined ? key.default : value;
}

function keyElement(keys: readonly KeyField[], item: object): string {
  let text = 'k:{';
  let separator = '';
  for (const key of keys) {
    const value = keyValue(key, item);
    if (value === undefined) continue;
    text += separator + key.prefix + (typeof value === 'number' ? String(value) : JSON.stringify(value));
    separator = ',';
  }
  return `${text}}`;
}

/**
 * Returns the names of the list's key fields if the item lacks all of them, and so cannot be identified. Otherwise
 * returns null. A key field with a default never counts as lacking.
 */
export function missingKeys(type: ListType, item: Readonly<Record<string, unknown>>): readonly string[] | null {
  const present = (key: KeyField): boolean => keyValue(key, item) !== undefined;
  return keysOf(type).some(present) ? null : keysOf(type).map(({ name }) => name);
}

/** True when items are merged one by one. */
export function isAssociative(type: TypeRef): type is ListType {
  return type.kind === 'list' && type.listType !== 'atomic';
}

/** True for types that are owned as a whole: scalars, and atomic structs, maps and lists. */
export function isAtomic(type: TypeRef): boolean {
  switch (type.kind) {
    case 'scalar':
      return true;
    case 'struct':
      return type.struct.atomic;
    case 'map':
      return type.mapType === 'atomic';
    case 'list':
      return type.listType === 'atomic';
  }
}

/** Whether a value is null, absent or empty. Field management treats such a value as a leaf, regardless of its type. */
export function isVoid(value: unknown): boolean {
  if (value === undefined || value === null) return true;
  if (typeof value !== 'object') return false;
  if (Array.isArray(value)) return value.length === 0;
  for (const _ in value) return false;
  return true;
}

/** Type of a member of a struct or map; null for a field the struct does not have. */
export function memberType(type: TypeRef, key: string): TypeRef | null {
  if (type.kind === 'map') return type.value;
  return type.kind === 'struct' ? (type.struct.byName.get(key)?.type ?? type.struct.others ?? null) : null;
}

const zeros = new WeakMap<StructInfo, Readonly<Record<string, unknown>>>();

/** The Go zero value of a struct as JSON, with all fields that have no omitempty. */
export function zeroOf(struct: StructInfo): Readonly<Record<string, unknown>> {
  const hit = zeros.get(struct);
  if (hit !== undefined) return hit;
  const zero: Record<string, unknown> = {};
  zeros.set(struct, zero);
  for (const { name, type, omitEmpty, pointer } of struct.fields) {
    if (!omitEmpty) zero[name] = pointer ? null : zeroValue(type);
  }
  return zero;
}

function zeroValue(type: TypeRef): unknown {
  if (type.kind === 'struct') return zeroOf(type.struct);
  if (type.kind !== 'scalar') return null;
  switch (type.scalar) {
    case 'string':
      return '';
    case 'boolean':
      return false;
    case 'int32':
    case 'int64':
    case 'float64':
    case 'intOrString':
      return 0;
    case 'quantity':
      return '0';
    default:
      return null;
  }
}
