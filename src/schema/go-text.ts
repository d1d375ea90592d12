import { parseQuantity } from '../base/quantity.ts';
import { parseTime } from '../base/time.ts';
import { goNameOf } from './structure-notation.ts';
import type { FieldInfo, Scalar, StructInfo, TypeRef } from './types.ts';

type Json = Readonly<Record<string, unknown>>;

/** The number of digits that a Go quantity stores in an int64; longer values use an arbitrary-precision decimal. */
const INT64_DIGITS = 18;
const NANO = 9;
const WORD = 64n;

/** The seconds from Go's epoch (year 1) to the Unix epoch. */
const UNIX_TO_GO_SECONDS = 62_135_596_800;
/** The text that Go prints for its local time zone on a host that has no time zone configured. */
const UTC =
  '{name:(string)UTC zone:([]time.zone)<nil> tx:([]time.zoneTrans)<nil> extend:(string) ' +
  'cacheStart:(int64)0 cacheEnd:(int64)0 cacheZone:(*time.zone)<nil>}';

/**
 * Prints a struct on one line as Go's spew library does. Kubernetes computes the hash of a pod template from this text.
 * The format is `%#v` with types and sorted keys, but without methods, pointer addresses or capacities. Empty lists and
 * maps are printed as nil, as they would be after a protobuf round trip.
 */
export function goText(value: unknown, struct: StructInfo): string {
  return `(${struct.go})${structText(value as Json, struct.fields, 0)}`;
}

/**
 * Prints a struct's fields in braces. The fields of an embedded Go struct are printed as a nested struct, under the
 * name of the embedded type.
 */
function structText(value: Json, fields: readonly FieldInfo[], depth: number): string {
  const parts: string[] = [];
  for (let i = 0; i < fields.length; ) {
    const embedded = fields[i]!.embeddedGo[depth];
    if (embedded === undefined) {
      parts.push(fieldText(value, fields[i]!));
      i++;
      continue;
    }
    const begin = i;
    while (fields[i]?.embeddedGo[depth] === embedded) i++;
    parts.push(`${embedded}:(v1.${embedded})${structText(value, fields.slice(begin, i), depth + 1)}`);
  }
  return `{${parts.join(' ')}}`;
}

function fieldText(object: Json, field: FieldInfo): string {
  const { type, pointer } = field;
  const value = object[field.name] ?? undefined;
  const head = `${field.go}:(${pointer ? '*' : ''}${goNameOf(type)})`;
  return head + (pointer && value === undefined ? '<nil>' : valueText(value, type));
}

function valueText(value: unknown, type: TypeRef): string {
  switch (type.kind) {
    case 'scalar':
      return scalarText(value, type.scalar);
    case 'struct':
      return structText((value ?? {}) as Json, type.struct.fields, 0);
    case 'list': {
      const list = (value ?? []) as readonly unknown[];
      return list.length === 0 ? '<nil>' : `[${list.map((each) => valueText(each, type.element)).join(' ')}]`;
    }
    case 'map': {
      const entries = Object.entries((value ?? {}) as Json).sort(([a], [b]) => Buffer.compare(bytes(a), bytes(b)));
      const texts = entries.map(([key, each]) => `${key}:${valueText(each, type.value)}`);
      return texts.length === 0 ? '<nil>' : `map[${texts.join(' ')}]`;
    }
  }
}

const bytes = (text: string): Buffer => Buffer.from(text);

function scalarText(value: unknown, scalar: Scalar): string {
  switch (scalar) {
    case 'string':
      return (value as string | undefined) ?? '';
    case 'boolean':
      return String(value ?? false);
    case 'quantity':
      return quantityText((value as string | undefined) ?? '0');
    case 'intOrString':
      return typeof value === 'string'
        ? `{Type:(intstr.Type)1 IntVal:(int32)0 StrVal:(string)${value}}`
        : `{Type:(intstr.Type)0 IntVal:(int32)${value ?? 0} StrVal:(string)}`;
    case 'time':
      return timeText(value as string | undefined);
    default:
      return String(value ?? 0);
  }
}

function timeText(value: string | undefined): string {
  if (value === undefined) return '{Time:(time.Time){wall:(uint64)0 ext:(int64)0 loc:(*time.Location)<nil>}}';
  const seconds = parseTime(value) / 1000 + UNIX_TO_GO_SECONDS;
  return `{Time:(time.Time){wall:(uint64)0 ext:(int64)${seconds} loc:(*time.Location)${UTC}}}`;
}

/** Prints the internal fields of a Go quantity parsed from its canonical text. */
function quantityText(text: string): string {
  const [, digits = '', suffix = ''] = /^-?(\d+)(.*)$/.exec(text) ?? [];
  const { unscaled, scale, format } = parseQuantity(text);
  const parts = (value: bigint, exponent: number, decimal: string, kept: string): string =>
    `{i:(resource.int64Amount){value:(int64)${value} scale:(resource.Scale)${exponent}} ` +
    `d:(resource.infDecAmount){Dec:(*inf.Dec)${decimal}} s:(string)${kept} Format:(resource.Format)${format}}`;
  const binary = format === 'BinarySI';
  // Work out how many digits fit in the int64 form. A binary suffix leaves less room, because each power of 1024 adds
  // about three decimal digits.
  const powers = binary ? ['Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'].indexOf(suffix) + 1 : 0;
  const room = binary ? INT64_DIGITS - 4 - powers * 3 : INT64_DIGITS;
  if (digits.length <= room) {
    // A Go quantity also stores its source string, if the parser can cheaply tell that the string is canonical.
    const kept = !binary || BigInt(digits) % 8n !== 0n;
    return parts(unscaled, scale, '<nil>', kept ? text : '');
  }
  const nano = unscaled * 10n ** BigInt(NANO + scale);
  const words: bigint[] = [];
  for (let rest = nano < 0n ? -nano : nano; rest > 0n; rest >>= WORD) words.push(BigInt.asUintN(64, rest));
  const big = `{neg:(bool)${nano < 0n} abs:(big.nat)[${words.join(' ')}]}`;
  return parts(0n, 0, `{unscaled:(big.Int)${big} scale:(inf.Scale)${NANO}}`, '');
}
