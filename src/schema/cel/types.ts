/** A CEL type. The `name` of an object type is the path of its schema. */
export interface CelType {
  readonly kind:
    | 'int'
    | 'uint'
    | 'double'
    | 'string'
    | 'bytes'
    | 'bool'
    | 'null_type'
    | 'duration'
    | 'timestamp'
    | 'dyn'
    | 'error'
    | 'list'
    | 'map'
    | 'object'
    | 'opaque'
    | 'type'
    | 'parameter';
  readonly name: string;
  readonly of: readonly CelType[];
  /** The fields of an object type, keyed by their names as escaped for CEL. */
  readonly fields?: () => ReadonlyMap<string, CelType>;
}

const simple = (kind: CelType['kind'], name: string = kind): CelType => ({ kind, name, of: [] });

export const INT = simple('int');
export const UINT = simple('uint');
export const DOUBLE = simple('double');
export const STRING = simple('string');
export const BYTES = simple('bytes');
export const BOOL = simple('bool');
export const NULL = simple('null_type', 'null');
export const DURATION = simple('duration', 'google.protobuf.Duration');
export const TIMESTAMP = simple('timestamp', 'google.protobuf.Timestamp');
export const DYN = simple('dyn');
export const ERROR = simple('error', '!error!');

export const listOf = (element: CelType): CelType => ({ kind: 'list', name: 'list', of: [element] });
export const mapOf = (key: CelType, value: CelType): CelType => ({ kind: 'map', name: 'map', of: [key, value] });
export const typeOf = (what: CelType): CelType => ({ kind: 'type', name: 'type', of: [what] });
export const opaque = (name: string, ...of: CelType[]): CelType => ({ kind: 'opaque', name, of });
export const optionalOf = (what: CelType): CelType => opaque('optional_type', what);
export const parameter = (name: string): CelType => ({ kind: 'parameter', name, of: [] });

export function objectOf(name: string, fields: () => ReadonlyMap<string, CelType>): CelType {
  return { kind: 'object', name, of: [], fields };
}

export const isOptional = (type: CelType): boolean => type.kind === 'opaque' && type.name === 'optional_type';
export const isDyn = (type: CelType): boolean => type.kind === 'dyn' || type.kind === 'error';

/** The type as messages print it: `map(string, int)`. */
export function showType(type: CelType): string {
  if (type.of.length === 0) return type.name;
  return `${type.name}(${type.of.map(showType).join(', ')})`;
}

export function sameType(a: CelType, b: CelType): boolean {
  return (
    a === b ||
    (a.kind === b.kind &&
      a.name === b.name &&
      a.of.length === b.of.length &&
      a.of.every((part, i) => sameType(part, b.of[i]!)))
  );
}

/** The bindings of type parameters inferred so far. */
export class Bindings {
  readonly #known = new Map<string, CelType>();
  /** The parameter names in the order they were bound, so that `accept` can undo the bindings of a failed match. */
  readonly #order: string[] = [];
  #count = 0;

  fresh(): CelType {
    return parameter(`_var${this.#count++}`);
  }

  /** Substitutes the bound parameters in `type`. Unbound ones become `dyn` if `open` is false. */
  resolve(type: CelType, open = true): CelType {
    if (type.kind === 'parameter') {
      const known = this.#known.get(type.name);
      if (known !== undefined) return this.resolve(known, open);
      return open ? type : DYN;
    }
    if (type.of.length === 0) return type;
    return { ...type, of: type.of.map((part) => this.resolve(part, open)) };
  }

  /**
   * Whether each `actual` type is assignable to its `wanted` type. New bindings are kept only if every type is
   * assignable.
   */
  accept(wanted: readonly CelType[], actual: readonly CelType[]): boolean {
    if (wanted.length !== actual.length) return false;
    const before = this.#order.length;
    if (wanted.every((type, i) => this.#fits(type, actual[i]!))) return true;
    for (const name of this.#order.splice(before)) this.#known.delete(name);
    return false;
  }

  #fits(wanted: CelType, actual: CelType): boolean {
    const a = this.#follow(wanted);
    const b = this.#follow(actual);
    if (a.kind === 'parameter' || b.kind === 'parameter') return this.#bind(a, b);
    if (isDyn(a) || isDyn(b)) return true;
    if (a.kind === 'null_type') return this.#takesNull(b);
    if (b.kind === 'null_type') return this.#takesNull(a);
    return (
      a.kind === b.kind &&
      a.name === b.name &&
      a.of.length === b.of.length &&
      a.of.every((part, i) => this.#fits(part, b.of[i]!))
    );
  }

  #takesNull(type: CelType): boolean {
    return ['null_type', 'object', 'opaque', 'duration', 'timestamp'].includes(type.kind);
  }

  #follow(type: CelType): CelType {
    let found = type;
    while (found.kind === 'parameter') {
      const next = this.#known.get(found.name);
      if (next === undefined) break;
      found = next;
    }
    return found;
  }

  #bind(a: CelType, b: CelType): boolean {
    if (a.kind === 'parameter' && b.kind === 'parameter' && a.name === b.name) return true;
    const [open, other] = a.kind === 'parameter' ? [a, b] : [b, a];
    if (this.#holds(other, open.name)) return false;
    this.#known.set(open.name, other);
    this.#order.push(open.name);
    return true;
  }

  /**
   * Whether `type` contains the type parameter `name` (the "occurs check"). A parameter cannot be bound to a type that
   * contains it, as in `A = list(A)`.
   */
  #holds(type: CelType, name: string): boolean {
    const found = this.#follow(type);
    return found.kind === 'parameter' ? found.name === name : found.of.some((part) => this.#holds(part, name));
  }
}

/** The more general of two compatible types: the element type of a list literal that contains both. */
export function wider(a: CelType, b: CelType): CelType {
  if (isDyn(a) || a.kind === 'parameter' || isDyn(b)) return isDyn(b) ? b : a;
  if (a.of.length > 0 && a.of.length === b.of.length) return { ...a, of: a.of.map((part, i) => wider(part, b.of[i]!)) };
  return a.kind === 'null_type' ? b : a;
}
