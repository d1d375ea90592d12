// Converts between BSON and MongoDB's canonical Extended JSON, which keeps every type and the order of the fields.
import { array, document, fieldsOf, int32, string, textOf, type Value } from '../backup/bson.ts';

const quoted = JSON.stringify;
const DECIMAL_BIAS = 6176n;

function decimalText(bytes: Buffer): string {
  const bits = (bytes.readBigUInt64LE(8) << 64n) | bytes.readBigUInt64LE();
  const sign = bits >> 127n ? '-' : '';
  const kind = (bits >> 122n) & 0x1fn;
  if (kind === 0x1fn) return 'NaN';
  if (kind === 0x1en) return `${sign}Infinity`;
  // This form of the exponent goes with a coefficient that is out of range, and counts as zero.
  if (kind >= 0x18n) return `${sign}0E${((bits >> 111n) & 0x3fffn) - DECIMAL_BIAS}`;
  return `${sign}${BigInt.asUintN(113, bits)}E${((bits >> 113n) & 0x3fffn) - DECIMAL_BIAS}`;
}

function binaryText(bytes: Buffer): string {
  const subType = bytes.toString('hex', 4, 5);
  // The old binary subtype repeats the length.
  return quoted({ $binary: { base64: bytes.toString('base64', subType === '02' ? 9 : 5), subType } });
}

const doubleText = (value: number): string => (Object.is(value, -0) ? '-0.0' : String(value));

/** @throws Error for the deprecated types DBPointer and code with scope */
export function toJson(value: Value): string {
  const { type, bytes } = value;
  switch (type) {
    case 0x01:
      return quoted({ $numberDouble: doubleText(bytes.readDoubleLE()) });
    case 0x02:
      return quoted(textOf(value));
    case 0x03:
      return `{${[...fieldsOf(bytes)].map(([name, each]) => `${quoted(name)}:${toJson(each)}`).join()}}`;
    case 0x04:
      return `[${[...fieldsOf(bytes).values()].map(toJson).join()}]`;
    case 0x05:
      return binaryText(bytes);
    case 0x06:
      return quoted({ $undefined: true });
    case 0x07:
      return quoted({ $oid: bytes.toString('hex') });
    case 0x08:
      return quoted(bytes[0] !== 0);
    case 0x09:
      return quoted({ $date: { $numberLong: String(bytes.readBigInt64LE()) } });
    case 0x0a:
      return 'null';
    case 0x0b: {
      const [pattern, options] = bytes.toString().split('\0');
      return quoted({ $regularExpression: { pattern, options } });
    }
    case 0x0d:
      return quoted({ $code: textOf(value) });
    case 0x0e:
      return quoted({ $symbol: textOf(value) });
    case 0x10:
      return quoted({ $numberInt: String(bytes.readInt32LE()) });
    case 0x11:
      return quoted({ $timestamp: { t: bytes.readUInt32LE(4), i: bytes.readUInt32LE() } });
    case 0x12:
      return quoted({ $numberLong: String(bytes.readBigInt64LE()) });
    case 0x13:
      return quoted({ $numberDecimal: decimalText(bytes) });
    case 0x7f:
      return quoted({ $maxKey: 1 });
    case 0xff:
      return quoted({ $minKey: 1 });
    default:
      throw new Error(`the server sent a value of the unexpected BSON type ${type}`);
  }
}

/** A command, or a part of one: plain JSON, in which Extended JSON stands for the other types. */
export type Json = Readonly<Record<string, unknown>>;

export function int64(type: number, value: bigint): Value {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt.asUintN(64, value));
  return { type, bytes };
}

function double(value: number): Value {
  const bytes = Buffer.alloc(8);
  bytes.writeDoubleLE(value);
  return { type: 0x01, bytes };
}

const binary = (data: Buffer, subType: string): Value => ({
  type: 0x05,
  bytes: Buffer.concat([int32(data.length), Buffer.from(subType, 'hex'), data]),
});

interface Wrapped {
  readonly $numberInt?: string;
  readonly $numberLong?: string;
  readonly $numberDouble?: string;
  readonly $oid?: string;
  readonly $date?: { readonly $numberLong: string };
  readonly $timestamp?: { readonly t: number; readonly i: number };
  readonly $binary?: { readonly base64: string; readonly subType: string };
}

function fromObject(value: Wrapped): Value {
  if (value.$numberInt) return { type: 0x10, bytes: int32(Number(value.$numberInt)) };
  if (value.$numberLong) return int64(0x12, BigInt(value.$numberLong));
  if (value.$numberDouble) return double(Number(value.$numberDouble));
  if (value.$oid) return { type: 0x07, bytes: Buffer.from(value.$oid, 'hex') };
  if (value.$date) return int64(0x09, BigInt(value.$date.$numberLong));
  if (value.$timestamp) return int64(0x11, (BigInt(value.$timestamp.t) << 32n) + BigInt(value.$timestamp.i));
  if (value.$binary) return binary(Buffer.from(value.$binary.base64, 'base64'), value.$binary.subType);
  const given = Object.entries(value).filter(([, each]) => each !== undefined);
  return document(given.map(([name, each]) => [name, fromJson(each)]));
}

/** Encodes the types that Perdure's commands use. */
export function fromJson(value: unknown): Value {
  if (value === null) return { type: 0x0a, bytes: Buffer.alloc(0) };
  if (typeof value === 'string') return string(value);
  if (typeof value === 'boolean') return { type: 0x08, bytes: Buffer.of(Number(value)) };
  if (typeof value === 'number') return value === (value | 0) ? { type: 0x10, bytes: int32(value) } : double(value);
  return Array.isArray(value) ? array(value.map(fromJson)) : fromObject(value as Wrapped);
}

/** The value in a form that `fromJson` takes. */
export const jsonOf = (value: Value): Json => JSON.parse(toJson(value));
