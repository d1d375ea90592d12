import type { FieldInfo, Scalar, StructInfo, TypeRef } from './types.ts';

/**
 * Parses the generated descriptions of API types, called the "facts" (`src/api/generated/facts.ts`). As objects, the
 * fields of 600 types would take several megabytes, mostly unused. The facts are therefore one string, which costs only
 * its bytes and one initial scan.
 *
 * Each line describes one struct in tab-separated columns: the definition name, the Go name, `a` if the struct is
 * atomic, and its kinds (`group/version/Kind`, space-separated). One column per field follows, in this form:
 *
 *     json type flags+number [g=GoName] [e=2] [E=VolumeSource] [s=merge+retainKeys] [k=name]
 *                            [l=containerPort+protocol] [d="TCP"]
 *
 * `json` is the field's JSON name, and `number` is its protobuf field number. `type` is one of:
 * - a letter from `SCALARS` below, followed by `<go.Name>` if the Go type is a named type
 * - `#definition`: a struct
 * - `[]element`: a list. `[]*` is a list of pointers, and `[]!` is a list that protobuf wraps in a separate message.
 * - `{}value`: a map
 *
 * The flags are:
 * - `o`: omitted when zero. A field that holds a plain struct lacks this flag, because Go ignores `omitempty` there.
 * - `p`: a Go pointer
 * - `r`: required in OpenAPI
 * - `a`: an atomic map
 * - `g`: granular, although the field's struct type is atomic
 *
 * The options in brackets are:
 * - `g`: the field's Go name
 * - `e`, `E`: the protobuf numbers and the Go names of the embedded structs around the field, which JSON inlines
 * - `s`, `k`: the patch strategy and the patch merge key
 * - `l`: the list's keys, or `set`
 * - `d`: the schema's default
 */

/** Resolves referenced structs by definition name. */
export interface StructSource {
  structOf(definitionName: string): StructInfo;
}

const SCALARS: Readonly<Record<string, readonly [Scalar, string]>> = {
  s: ['string', 'string'],
  b: ['bytes', '[]uint8'],
  t: ['boolean', 'bool'],
  i: ['int32', 'int32'],
  l: ['int64', 'int64'],
  d: ['float64', 'float64'],
  q: ['quantity', 'resource.Quantity'],
  x: ['intOrString', 'intstr.IntOrString'],
  T: ['time', 'v1.Time'],
  M: ['microTime', 'v1.MicroTime'],
  D: ['duration', 'v1.Duration'],
  a: ['any', 'interface {}'],
};

interface Options {
  readonly list: string | undefined;
  /** True if the field is declared atomic, false if granular. If undefined, the field's type decides. */
  readonly atomic: boolean | undefined;
}

const NONE: Options = { list: undefined, atomic: undefined };

/** Splits `<go.Name>rest`; the name is null when the notation has none. */
function named(text: string): readonly [string | null, string] {
  if (!text.startsWith('<')) return [null, text];
  const end = text.indexOf('>');
  return [text.slice(1, end), text.slice(end + 1)];
}

/** Go's name of a type, as errors print it. */
export function goNameOf(type: TypeRef): string {
  return type.kind === 'struct' ? type.struct.go : type.go;
}

function listOf(text: string, options: Options, structs: StructSource): TypeRef {
  const wrapped = text.startsWith('!');
  const [go, rest] = named(wrapped ? text.slice(1) : text);
  const pointers = rest.startsWith('*');
  const element = typeOf(pointers ? rest.slice(1) : rest, NONE, structs);
  const { list } = options;
  return {
    kind: 'list',
    element,
    listType: list === undefined ? 'atomic' : list === 'set' ? 'set' : 'map',
    mapKeys: list === undefined || list === 'set' ? [] : list.split('+'),
    go: go ?? `[]${pointers ? '*' : ''}${goNameOf(element)}`,
    pointers,
    wrapped,
  };
}

function typeOf(text: string, options: Options, structs: StructSource): TypeRef {
  if (text.startsWith('#')) {
    const struct = structs.structOf(text.slice(1));
    return { kind: 'struct', struct: withAtomic(struct, options.atomic ?? struct.atomic) };
  }
  if (text.startsWith('[]')) return listOf(text.slice(2), options, structs);
  if (text.startsWith('{}')) {
    const [go, rest] = named(text.slice(2));
    const value = typeOf(rest, NONE, structs);
    const mapType = options.atomic ? 'atomic' : 'granular';
    return { kind: 'map', value, mapType, go: go ?? `map[string]${goNameOf(value)}` };
  }
  const [scalar, plain] = SCALARS[text[0]!]!;
  return { kind: 'scalar', scalar, go: named(text.slice(1))[0] ?? plain };
}

/** A view of the struct with `atomic` overridden, for a field that declares it atomic or granular. */
function withAtomic(struct: StructInfo, atomic: boolean): StructInfo {
  if (struct.atomic === atomic) return struct;
  return Object.create(struct, { atomic: { value: atomic } }) as StructInfo;
}

function capitalized(name: string): string {
  return name.charAt(0).toUpperCase() + name.slice(1);
}

/** Parses one field, written as `json type flags+number [options]`. The top of this file describes the notation. */
export function fieldOf(text: string, structs: StructSource): FieldInfo {
  const [name, type, numbered, ...rest] = text.split(' ');
  const extra: Record<string, string> = {};
  for (const part of rest) extra[part[0]!] = part.slice(2);
  const digits = numbered!.search(/\d/);
  const flags = numbered!.slice(0, digits);
  return {
    name: name!,
    go: extra.g ?? capitalized(name!),
    type: typeOf(type!, { list: extra.l, atomic: /[ag]/.test(flags) ? flags.includes('a') : undefined }, structs),
    omitEmpty: flags.includes('o'),
    pointer: flags.includes('p'),
    number: Number(numbered!.slice(digits)),
    embedded: extra.e === undefined ? [] : extra.e.split('+').map(Number),
    embeddedGo: extra.E === undefined ? [] : extra.E.split('+'),
    patchStrategy: extra.s === undefined ? [] : extra.s.split('+'),
    patchMergeKey: extra.k ?? null,
    required: flags.includes('r'),
    ...(extra.d === undefined ? {} : { default: JSON.parse(extra.d) as unknown }),
  };
}
