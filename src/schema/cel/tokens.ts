import type { Issue } from './errors.ts';
import { Uint } from './values.ts';

export interface Token {
  readonly kind: 'name' | 'literal' | 'sign' | 'end';
  readonly text: string;
  readonly at: number;
  readonly value?: unknown;
}

const SPACE = /(?:\s|\/\/[^\n]*)+/uy;
const NUMBER = /0x[0-9a-fA-F]+[uU]?|(?:\d+\.\d+|\.\d+)(?:[eE][+-]?\d+)?|\d+[eE][+-]?\d+|\d+[uU]?/uy;
const NAME = /[A-Za-z_]\w*/uy;
const SIGN = /&&|\|\||==|!=|<=|>=|[-+*/%<>!?:.,()[\]{}]/uy;
const TEXT =
  /([rRbB]{0,2})("""(?:\\[\s\S]|[^\\])*?"""|'''(?:\\[\s\S]|[^\\])*?'''|"(?:\\[^\n]|[^\\"\n\r])*"|'(?:\\[^\n]|[^\\'\n\r])*')/uy;
const RAW_TEXT = /([rRbB]{0,2})("""[\s\S]*?"""|'''[\s\S]*?'''|"[^"\n\r]*"|'[^'\n\r]*')/uy;

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
};
const ESCAPE =
  /\\(?:x([0-9a-fA-F]{2})|X([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([0-3][0-7]{2})|([\s\S]))/gu;

function unescaped(text: string): string | null {
  let broken = false;
  const out = text.replace(ESCAPE, (_whole, x, upperX, u, upperU, octal, one: string | undefined) => {
    if (octal !== undefined) return String.fromCharCode(Number.parseInt(octal, 8));
    const hex = x ?? upperX ?? u ?? upperU;
    if (hex !== undefined) {
      const code = Number.parseInt(hex, 16);
      broken ||= code > 0x10ffff;
      return broken ? '' : String.fromCodePoint(code);
    }
    if (Object.hasOwn(ESCAPES, one!)) return ESCAPES[one!]!;
    broken ||= !'\\?"\'`'.includes(one!);
    return one!;
  });
  return broken ? null : out;
}

function numberOf(text: string): unknown {
  if (/^0x/i.test(text) || /^\d+[uU]?$/.test(text)) {
    const unsigned = /[uU]$/.test(text);
    const value = BigInt(unsigned ? text.slice(0, -1) : text);
    if (unsigned) return value < 2n ** 64n ? new Uint(value) : null;
    // Allow 2^63, which is valid only after a minus sign. The parser checks the sign.
    return value <= 2n ** 63n ? value : null;
  }
  return Number(text);
}

/** Tokenizes an expression. Errors are added to `issues`, and scanning continues after them. */
export function tokensOf(text: string, issues: Issue[]): readonly Token[] {
  const tokens: Token[] = [];
  let index = 0;
  let at = 0;
  const match = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = index;
    return pattern.exec(text);
  };
  const advance = (part: string): void => {
    index += part.length;
    at += [...part].length;
  };
  while (index < text.length) {
    const space = match(SPACE);
    if (space !== null) {
      advance(space[0]);
      continue;
    }
    const quoted = match(/^[bB]?[rR]/.test(text.slice(index, index + 2)) ? RAW_TEXT : TEXT);
    const number = quoted === null ? match(NUMBER) : null;
    const found = quoted ?? number ?? match(NAME) ?? match(SIGN);
    if (found === null) {
      const [character = ''] = /^(?:[rRbB]{0,2}["'][^\n\r]*|[=&|][\s\S]?|[\s\S])/u.exec(text.slice(index))!;
      issues.push({ at, message: `Syntax error: token recognition error at: '${character}'` });
      advance(character);
      continue;
    }
    const [whole] = found;
    if (quoted !== null) {
      const value = textOf(quoted[1]!, quoted[2]!);
      if (value === null) issues.push({ at, message: 'Syntax error: invalid escape sequence' });
      tokens.push({ kind: 'literal', text: whole, at, value: value ?? '' });
    } else if (number !== null) {
      const value = numberOf(whole);
      if (value === null) issues.push({ at, message: `invalid ${/[uU]$/.test(whole) ? 'uint' : 'int'} literal` });
      tokens.push({ kind: 'literal', text: whole, at, value: value ?? 0n });
    } else tokens.push({ kind: /^[A-Za-z_]/.test(whole) ? 'name' : 'sign', text: whole, at });
    advance(whole);
  }
  tokens.push({ kind: 'end', text: '<EOF>', at });
  return tokens;
}

/**
 * Decodes the text between the quotes of a bytes literal, or returns null if an escape is invalid. A hexadecimal (`\x`)
 * or octal escape denotes one byte. Everything else is encoded as UTF-8.
 */
function bytesOf(inner: string, raw: boolean): Uint8Array | null {
  if (raw) return new TextEncoder().encode(inner);
  const out: number[] = [];
  for (const [part] of inner.matchAll(
    /\\(?:[xX][0-9a-fA-F]{2}|[0-3][0-7]{2}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8}|[\s\S])|[\s\S]/gu,
  )) {
    const text = part.startsWith('\\') ? unescaped(part) : part;
    if (text === null) return null;
    if (/^\\[xX0-3]/.test(part)) out.push(text.charCodeAt(0));
    else out.push(...new TextEncoder().encode(text));
  }
  return new Uint8Array(out);
}

function textOf(prefix: string, quoted: string): string | Uint8Array | null {
  const marks = /^("""|''')/.test(quoted) ? 3 : 1;
  const inner = quoted.slice(marks, -marks).replace(/\r\n?/g, '\n');
  const raw = /r/i.test(prefix);
  if (/b/i.test(prefix)) return bytesOf(inner, raw);
  return raw ? inner : unescaped(inner);
}
