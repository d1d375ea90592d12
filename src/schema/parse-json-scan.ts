const QUOTE = 0x22;
const BACKSLASH = 0x5c;
const COLON = 0x3a;
const DOT = 0x2e;

/** The result of one allocation-free pass over valid JSON text. */
interface JsonScan {
  /** The number of object members in the text. If the parsed value has fewer, the text has duplicate keys. */
  readonly members: number;
  /** True when a number has a fraction or an exponent. */
  readonly numberForms: boolean;
}

/** Counts object members, and detects numbers with a fraction or an exponent. `bytes` must be valid JSON. */
export function scanJson(bytes: Uint8Array): JsonScan {
  let members = 0;
  let numberForms = false;
  const length = bytes.length;
  for (let i = 0; i < length; i++) {
    const c = bytes[i]!;
    if (c === QUOTE) {
      for (i++; i < length && bytes[i] !== QUOTE; i++) if (bytes[i] === BACKSLASH) i++;
    } else if (c === COLON) members++;
    else if (c === DOT) numberForms = true;
    else if ((c | 0x20) === 0x65 && isDigit(bytes[i - 1]!)) numberForms = true;
  }
  return { members, numberForms };
}

function isDigit(c: number): boolean {
  return c >= 0x30 && c <= 0x39;
}

/** The maximum nesting depth of arrays and objects, which keeps later recursive code from overflowing the stack. */
export const MAX_DEPTH = 1000;

/** Thrown when arrays and objects are nested deeper than `MAX_DEPTH`. */
export class TooDeep extends Error {
  constructor() {
    super(`exceeded max depth of ${MAX_DEPTH}`);
    this.name = 'TooDeep';
  }
}

/** Counts the object members in a parsed value. Throws TooDeep. */
export function countMembers(value: unknown, depth = 0): number {
  if (typeof value !== 'object' || value === null) return 0;
  if (depth > MAX_DEPTH) throw new TooDeep();
  let count = 0;
  if (Array.isArray(value)) {
    for (let i = 0; i < value.length; i++) count += countMembers(value[i], depth + 1);
    return count;
  }
  for (const key in value) {
    count++;
    const inner = (value as Record<string, unknown>)[key];
    if (typeof inner === 'object') count += countMembers(inner, depth + 1);
  }
  return count;
}
