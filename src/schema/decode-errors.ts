import { isRecord } from '../base/json.ts';
import { decodeScalar, jsonTypeName, Mismatch, SELF_DECODING } from './decode-scalars.ts';
import { isUnion, schemaStruct, unionForm } from './decode-unions.ts';
import type { NumberForm } from './parse-json-details.ts';
import type { FieldInfo, StructInfo, TypeRef } from './types.ts';

/** A body that does not match its type. The message is the same as Go's. */
export class DecodeError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'DecodeError';
  }
}

/** The maximum number of unknown fields reported, as upstream. */
const MAX_UNKNOWN = 100;

/** The current position in the body, in the two path formats that errors use. */
interface Place {
  /** Innermost Go struct, `PodSpec`; empty outside of structs. */
  readonly struct: string;
  /** The path without list indexes, as Go's type errors print it: `spec.containers.name`. */
  readonly goPath: string;
  /** The path with list indexes: `spec.containers[0].name`. */
  readonly path: string;
}

const ROOT: Place = { struct: '', goPath: '', path: '' };
const join = (path: string, name: string): string => (path === '' ? name : `${path}.${name}`);

/** Thrown to stop checking a body at an invalid value whose Go type has a custom decoder, such as a quantity. */
class Ended extends Error {
  readonly why: Mismatch | RangeError;
  readonly place: Place;
  constructor(why: Mismatch | RangeError, place: Place) {
    super(why.message);
    this.why = why;
    this.place = place;
  }
}

/**
 * Walks a request body in source order, as Go's decoder does, to find the error that Go would report and the paths of
 * unknown fields. This is the slow path, used only for error reporting. After an ordinary type mismatch, the walk
 * continues and only the first error is kept. An error in a type with a custom decoder, such as a quantity or a time,
 * aborts the walk.
 */
class Walk {
  readonly unknown: string[] = [];
  saved: Mismatch | RangeError | null = null;
  savedAt: Place = ROOT;
  private readonly forms: ReadonlyMap<string, string>;

  constructor(forms: readonly NumberForm[]) {
    this.forms = new Map(forms.map((form) => [pathText(form.path), form.text]));
  }

  private save(error: Mismatch | RangeError, place: Place): void {
    if (this.saved !== null) return;
    this.saved = error;
    this.savedAt = place;
  }

  value(type: TypeRef, value: unknown, place: Place): void {
    if (value === null || value === undefined) return;
    if (type.kind === 'scalar') this.scalar(type, value, place);
    else if (type.kind === 'struct') this.struct(type.struct, value, place);
    else if (type.kind === 'list') this.list(type, value, place);
    else this.map(type, value, place);
  }

  private scalar(type: Extract<TypeRef, { kind: 'scalar' }>, value: unknown, place: Place): void {
    if (isUnion(type.go)) {
      this.union(type.go, value, place);
      return;
    }
    try {
      const text = this.forms.get(place.path);
      if (text !== undefined && (type.scalar === 'int32' || type.scalar === 'int64')) {
        throw new Mismatch(`number ${text}`, type.go);
      }
      if (text !== undefined && type.scalar === 'intOrString') throw new Mismatch(`number ${text}`, 'int32');
      decodeScalar(type.scalar, value, type.go);
    } catch (error) {
      if (!(error instanceof Mismatch || error instanceof RangeError)) throw error;
      if (SELF_DECODING.has(type.scalar)) throw new Ended(error, place);
      this.save(error, place);
    }
  }

  /**
   * Checks a CRD schema field that accepts several types, such as `items` (see decode-unions.ts). Any error inside the
   * value aborts the whole walk. The message names the struct that has this field, but its path goes on to the nested
   * field that is invalid.
   */
  private union(go: string, value: unknown, place: Place): void {
    const inner = new Walk([]);
    try {
      const form = unionForm(go, value);
      if (form === 'value') return;
      const items = form === 'schema' ? [value] : (value as readonly unknown[]);
      for (const item of items) {
        if (form === 'strings') inner.value(STRING, item, ROOT);
        else inner.struct(schemaStruct(), item ?? {}, ROOT);
      }
      if (inner.saved !== null) throw new Ended(inner.saved, inner.savedAt);
    } catch (error) {
      if (error instanceof RangeError) throw new Ended(error, place);
      if (!(error instanceof Ended)) throw error;
      const tail = error.place.goPath;
      throw new Ended(error.why, { ...place, goPath: tail === '' ? place.goPath : join(place.goPath, tail) });
    }
  }

  private list(type: Extract<TypeRef, { kind: 'list' }>, value: unknown, place: Place): void {
    if (!Array.isArray(value)) {
      this.save(new Mismatch(jsonTypeName(value), type.go), place);
      return;
    }
    value.forEach((item, i) => {
      this.value(type.element, item, { ...place, path: `${place.path}[${i}]` });
    });
  }

  private map(type: Extract<TypeRef, { kind: 'map' }>, value: unknown, place: Place): void {
    if (!isRecord(value)) {
      this.save(new Mismatch(jsonTypeName(value), type.go), place);
      return;
    }
    for (const key of Object.keys(value)) {
      this.value(type.value, value[key], { ...place, path: join(place.path, key) });
    }
  }

  struct(struct: StructInfo, value: unknown, place: Place): void {
    if (!isRecord(value)) {
      this.save(new Mismatch(jsonTypeName(value), struct.go), place);
      return;
    }
    const simple = struct.go.slice(struct.go.lastIndexOf('.') + 1);
    for (const key of Object.keys(value)) {
      const field = struct.byName.get(key);
      if (field !== undefined) this.value(field.type, value[key], fieldPlace(simple, field, place));
      else if (this.unknown.length < MAX_UNKNOWN && value[key] !== undefined) this.unknown.push(join(place.path, key));
    }
  }
}

const STRING: TypeRef = { kind: 'scalar', scalar: 'string', go: 'string' };

function fieldPlace(struct: string, field: FieldInfo, place: Place): Place {
  const goPath = [...field.embeddedGo, field.name].reduce(join, place.goPath);
  return { struct, goPath, path: join(place.path, field.name) };
}

function pathText(path: readonly (string | number)[]): string {
  return path.reduce<string>((text, step) => (typeof step === 'number' ? `${text}[${step}]` : join(text, step)), '');
}

/** Builds the final error. Type errors include the field path; other errors keep their decoder's message. */
function toDecodeError(error: Mismatch | RangeError, place: Place): DecodeError {
  if (!(error instanceof Mismatch) || place.struct === '') return new DecodeError(error.message);
  const field = `${place.struct}.${place.goPath}`;
  return new DecodeError(`json: cannot unmarshal ${error.was} into Go struct field ${field} of type ${error.goType}`);
}

/**
 * Returns the decoding error that Go would report for the body (null if there is no error), and the paths of unknown
 * fields.
 */
export function explain(
  struct: StructInfo,
  json: unknown,
  forms: readonly NumberForm[],
): { readonly error: DecodeError | null; readonly unknown: readonly string[] } {
  const walk = new Walk(forms);
  try {
    walk.struct(struct, json, ROOT);
  } catch (error) {
    if (!(error instanceof Ended)) throw error;
    return { error: toDecodeError(error.why, error.place), unknown: walk.unknown };
  }
  return { error: walk.saved === null ? null : toDecodeError(walk.saved, walk.savedAt), unknown: walk.unknown };
}
