import { compareText, isRecord, type JsonRecord, setOwn } from '../base/json.ts';
import { formatQuantity, parseQuantity, quantityMilli, quantityOfMilli } from '../base/quantity.ts';
import { DecodeError, explain } from './decode-errors.ts';
import { decodeScalar, jsonTypeName, Mismatch, zeroScalar } from './decode-scalars.ts';
import { isUnion, unionDecoder } from './decode-unions.ts';
import type { Draft } from './kind.ts';
import type { NumberForm } from './parse-json-details.ts';
import { noteSentEmpty } from './sent-empty.ts';
import type { FieldInfo, StructInfo, TypeRef } from './types.ts';

export { DecodeError } from './decode-errors.ts';

/** Converts one non-null JSON value to its canonical form; throws if it does not match the type. */
type Decoder = (value: unknown) => unknown;

const decoders = new Map<string, Decoder>();
/** A struct decoder sets this flag when it skips an unknown field. */
let sawUnknown = false;

/**
 * The structs whose empty lists are not dropped during decoding. In HPAScalingRules, an empty `policies` list is
 * invalid but a missing list is defaulted, so validation must see the difference.
 */
const KEEPS_EMPTY: ReadonlySet<string> = new Set(['io.k8s.api.autoscaling.v2.HPAScalingRules']);

interface FieldPlan {
  readonly name: string;
  readonly decode: Decoder;
  /** True for a decoded value that Go would omit. */
  readonly dropped: (value: unknown) => boolean;
  /** A list or a map. */
  readonly collection: boolean;
  /** Creates the zero value; null for a field that is omitted when zero. */
  readonly zero: (() => unknown) | null;
}

const never = (): boolean => false;

function isEmptyRecord(value: unknown): boolean {
  for (const _ in value as JsonRecord) return false;
  return true;
}

function dropRule(field: FieldInfo): (value: unknown) => boolean {
  if (!field.omitEmpty) return never;
  const { type } = field;
  if (type.kind === 'scalar' && isUnion(type.go)) return (value) => value === null;
  if (field.pointer) return never;
  if (type.kind === 'list') return (value) => (value as unknown[]).length === 0;
  if (type.kind === 'map') return isEmptyRecord;
  if (type.kind === 'struct') return never;
  if (type.scalar === 'time' || type.scalar === 'microTime') return (value) => value === null;
  return (value) => value === '' || value === 0 || value === false;
}

function zeroOfType(type: TypeRef): unknown {
  if (type.kind === 'struct') return zeroOf(type.struct);
  return type.kind === 'scalar' ? zeroScalar(type.scalar) : null;
}

function listDecoder(type: Extract<TypeRef, { kind: 'list' }>): Decoder {
  const element = decoderOf(type.element);
  return (value) => {
    if (!Array.isArray(value)) throw new Mismatch(jsonTypeName(value), type.go);
    // Preallocate the exact size: an array grown by push keeps 16 spare slots.
    const out: unknown[] = new Array(value.length);
    for (let i = 0; i < value.length; i++) {
      const item: unknown = value[i];
      out[i] = item === null || item === undefined ? (type.pointers ? null : zeroOfType(type.element)) : element(item);
    }
    return out;
  };
}

/** Wraps a quantity decoder so that it rounds up to whole thousandths. For example, `100u` becomes `1m`. */
const roundedUp =
  (decode: Decoder): Decoder =>
  (value) => {
    const amount = decode(value) as string;
    if (!/[un]$|e-/.test(amount)) return amount;
    return formatQuantity(quantityOfMilli(quantityMilli(amount), parseQuantity(amount).format));
  };

/**
 * Returns the decoder for a map type. The decoded map has its keys sorted in byte order, as in the JSON that Go writes.
 */
function mapDecoder(type: Extract<TypeRef, { kind: 'map' }>, rounds = type.go === 'v1.ResourceList'): Decoder {
  const element = rounds ? roundedUp(decoderOf(type.value)) : decoderOf(type.value);
  // In a map of bytes, a null value becomes an empty string, as it does in upstream's storage. A Secret's data
  // therefore contains only strings.
  const bytes = type.value.kind === 'scalar' && type.value.scalar === 'bytes';
  return (value) => {
    if (!isRecord(value)) throw new Mismatch(jsonTypeName(value), type.go);
    const keys = Object.keys(value);
    for (let i = 1; i < keys.length; i++) {
      if (compareText(keys[i - 1]!, keys[i]!) > 0) {
        keys.sort(compareText);
        break;
      }
    }
    const out: JsonRecord = {};
    for (const key of keys) {
      const item = value[key];
      if (item !== undefined) setOwn(out, key, item === null ? (bytes ? '' : zeroOfType(type.value)) : element(item));
    }
    return out;
  };
}

function decoderOf(type: TypeRef): Decoder {
  switch (type.kind) {
    case 'struct':
      return structDecoder(type.struct);
    case 'list':
      return listDecoder(type);
    case 'map':
      return mapDecoder(type);
    case 'scalar': {
      const { scalar, go } = type;
      if (isUnion(go)) return unionDecoder(go, structDecoder);
      if (scalar === 'string') {
        return (value) => {
          if (typeof value !== 'string') throw new Mismatch(jsonTypeName(value), go);
          return value;
        };
      }
      return scalar === 'any' ? (value) => value : (value) => decodeScalar(scalar, value, go);
    }
  }
}

function planOf(field: FieldInfo, keepsEmpty: boolean): FieldPlan {
  const { type } = field;
  const collection = type.kind === 'list' || type.kind === 'map';
  const pointer = field.pointer;
  return {
    name: field.name,
    // Do not round the quantities in a RuntimeClass's `podFixed`. Upstream rounds during defaulting, and RuntimeClass
    // has no defaulting.
    decode: field.name === 'podFixed' && type.kind === 'map' ? mapDecoder(type, false) : decoderOf(type),
    dropped: collection && keepsEmpty ? never : dropRule(field),
    collection,
    zero: field.omitEmpty ? null : pointer ? () => null : () => zeroOfType(type),
  };
}

interface StructPlan {
  readonly indexes: ReadonlyMap<string, number>;
  readonly fields: readonly FieldPlan[];
  /** The indexes of the fields that are always in the output. If the input omits one, it gets its zero value. */
  readonly always: readonly number[];
}

function structPlan(struct: StructInfo): StructPlan {
  const keepsEmpty = KEEPS_EMPTY.has(struct.name);
  const fields = struct.fields.map((field) => planOf(field, keepsEmpty));
  return {
    indexes: new Map(fields.map((field, i) => [field.name, i])),
    fields,
    always: fields.flatMap((field, i) => (field.zero === null ? [] : [i])),
  };
}

/** Indexes of the known, non-null fields of the input, ascending. */
function presentFields(indexes: ReadonlyMap<string, number>, value: JsonRecord): number[] {
  const present: number[] = [];
  let last = -1;
  let sorted = true;
  for (const key in value) {
    const item = value[key];
    const i = indexes.get(key);
    if (i === undefined) {
      if (item !== undefined) sawUnknown = true;
      continue;
    }
    if (item === null || item === undefined) continue;
    if (i < last) sorted = false;
    last = i;
    present.push(i);
  }
  if (!sorted) sortInPlace(present);
  return present;
}

/** Insertion sort: the lists are short and mostly sorted, and this runs for every decoded object. */
function sortInPlace(indexes: number[]): void {
  for (let i = 1; i < indexes.length; i++) {
    const index = indexes[i]!;
    let at = i;
    for (; at > 0 && indexes[at - 1]! > index; at--) indexes[at] = indexes[at - 1]!;
    indexes[at] = index;
  }
}

function decodeStruct(plan: StructPlan, value: JsonRecord): JsonRecord {
  const { fields, always } = plan;
  const out: JsonRecord = {};
  let due = 0;
  const present = presentFields(plan.indexes, value);
  for (let p = 0; p < present.length; p++) {
    const i = present[p]!;
    while (due < always.length && always[due]! < i) {
      const field = fields[always[due++]!]!;
      out[field.name] = field.zero!();
    }
    if (always[due] === i) due++;
    const field = fields[i]!;
    const decoded = field.decode(value[field.name]);
    if (!field.dropped(decoded)) out[field.name] = decoded;
    else if (field.collection) noteSentEmpty(out, field.name);
  }
  while (due < always.length) {
    const field = fields[always[due++]!]!;
    out[field.name] = field.zero!();
  }
  return out;
}

/** Returns the cached decoder for a struct. Its plan is built on first use, because structs can be recursive. */
function structDecoder(struct: StructInfo): Decoder {
  const known = decoders.get(struct.name);
  if (known !== undefined) return known;
  let plan: StructPlan | null = null;
  const decoder: Decoder = (value) => {
    if (!isRecord(value)) throw new Mismatch(jsonTypeName(value), struct.go);
    plan ??= structPlan(struct);
    return decodeStruct(plan, value);
  };
  decoders.set(struct.name, decoder);
  return decoder;
}

export interface Decoded {
  /** A new object in Go field order, without unknown fields, nulls or empty optional fields. */
  readonly object: Draft;
  /** Paths of unknown fields, as strict decoding names them: `spec.containers[0].foo`. */
  readonly unknown: readonly string[];
}

/**
 * Decodes a JSON body as Go's decoder would, and returns what Go's encoder would then write: canonical quantities, UTC
 * times in whole seconds, and zero values for non-optional fields. Decoding is idempotent.
 *
 * Go rejects `1.0` in an integer field, but JSON.parse makes it look like `1`. To get the same rejection, pass the
 * `forms` from `parseBody`, which hold the source text of such numbers.
 * @throws DecodeError with Go's message (`json: cannot unmarshal string into Go struct field …`)
 */
export function decodeObject(struct: StructInfo, json: unknown, forms: readonly NumberForm[] = []): Decoded {
  if (json === null || json === undefined) return { object: zeroOf(struct) as Draft, unknown: [] };
  if (forms.length > 0) {
    const { error } = explain(struct, json, forms);
    if (error !== null) throw error;
  }
  sawUnknown = false;
  let object: unknown;
  try {
    object = structDecoder(struct)(json);
  } catch (error) {
    if (!(error instanceof Mismatch || error instanceof RangeError || error instanceof DecodeError)) throw error;
    throw explain(struct, json, forms).error ?? new DecodeError(error.message);
  }
  return { object: object as Draft, unknown: sawUnknown ? explain(struct, json, forms).unknown : [] };
}

export function decodes(struct: StructInfo, json: unknown): boolean {
  try {
    decodeObject(struct, json);
    return true;
  } catch {
    return false;
  }
}

/** Returns the JSON that Go writes for the struct's zero value, which contains only the non-optional fields. */
export function zeroOf(struct: StructInfo): JsonRecord {
  return structDecoder(struct)({}) as JsonRecord;
}
