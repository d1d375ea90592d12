// Splits and assembles BSON documents without decoding their values. Decoding is avoided because JavaScript objects
// would reorder numeric keys.

export interface Value {
  readonly type: number;
  readonly bytes: Buffer;
}

export type Fields = ReadonlyMap<string, Value>;

function sizeOf(type: number, rest: Buffer): number {
  switch (type) {
    case 0x06: // undefined
    case 0x0a: // null
    case 0x7f: // MaxKey
    case 0xff: // MinKey
      return 0;
    case 0x08: // boolean
      return 1;
    case 0x10: // int32
      return 4;
    case 0x01: // double
    case 0x09: // date
    case 0x11: // timestamp
    case 0x12: // int64
      return 8;
    case 0x07: // ObjectId
      return 12;
    case 0x13: // decimal
      return 16;
    case 0x03: // document
    case 0x04: // array
      return rest.readUInt32LE();
    case 0x0b: // regular expression
      return rest.indexOf(0, rest.indexOf(0) + 1) + 1;
    case 0x02: // string
    case 0x0d: // code
    case 0x0e: // symbol
      return 4 + rest.readUInt32LE();
    case 0x05: // binary
      return 5 + rest.readUInt32LE();
    default:
      throw new Error(`a document has a field of the unexpected BSON type ${type}`);
  }
}

/** Splits a document into its fields. @throws Error for the deprecated types DBPointer and code with scope */
export function fieldsOf(bytes: Buffer): Fields {
  const fields = new Map<string, Value>();
  for (let at = 4; at < bytes.length - 1; ) {
    const [type, start] = [bytes.readUInt8(at), bytes.indexOf(0, at + 1) + 1];
    if (start === 0) throw new Error('a document is damaged');
    const end = start + sizeOf(type, bytes.subarray(start));
    fields.set(bytes.toString('utf8', at + 1, start - 1), { type, bytes: bytes.subarray(start, end) });
    at = end;
  }
  return fields;
}

export function int32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32LE(value);
  return bytes;
}

export function document(fields: Iterable<readonly [string, Value]>): Value {
  const parts = [...fields].flatMap(([name, { type, bytes }]) => [Buffer.of(type), Buffer.from(`${name}\0`), bytes]);
  const bytes = Buffer.concat([int32(0), ...parts, Buffer.of(0)]);
  bytes.writeInt32LE(bytes.length);
  return { type: 0x03, bytes };
}

export const array = (items: readonly Value[]): Value => ({
  ...document(items.map((item, index) => [String(index), item])),
  type: 0x04,
});

export const string = (text: string): Value => ({
  type: 0x02,
  bytes: Buffer.concat([int32(Buffer.byteLength(text) + 1), Buffer.from(`${text}\0`)]),
});

export const TRUE: Value = { type: 0x08, bytes: Buffer.of(1) };

export const textOf = (value: Value | undefined): string => value?.bytes.subarray(4, -1).toString() ?? '';
