import { re2 } from '../../../base/re2.ts';
import { CelError } from '../errors.ts';
import { declareGlobals, declareMembers, type Functions } from './declare.ts';
import { format } from './format.ts';

const outOfRange = (index: bigint): CelError => new CelError(`index out of range: ${index}`);

/** Splits a string into code points, because CEL string indexes count code points. */
const characters = (text: string): readonly string[] => [...text];

function charAt(text: string, index: bigint): string {
  const all = characters(text);
  if (index < 0n || index > all.length) throw outOfRange(index);
  return all[Number(index)] ?? '';
}

function indexOf(text: string, part: string, offset = 0n): bigint {
  const all = characters(text);
  if (offset < 0n) throw outOfRange(offset);
  if (part === '') return offset;
  const rest = all.slice(Number(offset)).join('');
  const found = rest.indexOf(part);
  return found === -1 ? -1n : offset + BigInt(characters(rest.slice(0, found)).length);
}

function lastIndexOf(text: string, part: string, offset?: bigint): bigint {
  const all = characters(text);
  if (offset !== undefined && offset < 0n) throw outOfRange(offset);
  if (offset !== undefined && offset >= all.length) return -1n;
  if (part === '') return offset ?? BigInt(all.length);
  const end = offset === undefined ? text.length : all.slice(0, Number(offset)).join('').length;
  const found = text.lastIndexOf(part, end);
  return found === -1 ? -1n : BigInt(characters(text.slice(0, found)).length);
}

function substring(text: string, start: bigint, end?: bigint): string {
  const all = characters(text);
  if (end !== undefined && start > end) throw new CelError(`invalid substring range. start: ${start}, end: ${end}`);
  if (start < 0n || start > all.length) throw outOfRange(start);
  if (end !== undefined && (end < 0n || end > all.length)) throw outOfRange(end);
  return all.slice(Number(start), end === undefined ? undefined : Number(end)).join('');
}

function replace(text: string, from: string, to: string, limit = -1n): string {
  const parts = from === '' ? ['', ...characters(text), ''] : text.split(from);
  const count = limit < 0n ? parts.length - 1 : Math.min(Number(limit), parts.length - 1);
  return [parts.slice(0, count + 1).join(to), ...parts.slice(count + 1)].join(from);
}

function split(text: string, separator: string, limit = -1n): string[] {
  if (limit === 0n) return [];
  const parts = separator === '' ? [...characters(text)] : text.split(separator);
  if (limit < 0n || parts.length <= limit) return parts;
  const last = Number(limit) - 1;
  return [...parts.slice(0, last), parts.slice(last).join(separator)];
}

/** Changes the case of the ASCII letters that `from` matches. All other characters are left unchanged. */
const ascii = (text: string, from: RegExp, change: (letter: string) => string): string => text.replace(from, change);

/** Go's whitespace, which unlike JavaScript's includes U+0085 (next line) and excludes the byte order mark. */
const SPACE = '[\\t-\\r \\x85\\xa0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000]+';
const ENDS = new RegExp(`^${SPACE}|${SPACE}$`, 'g');

function pattern(text: string, prefix: string): Exclude<ReturnType<typeof re2>, string> {
  const regex = re2(text);
  if (typeof regex === 'string') throw new CelError(`${prefix}${regex}`);
  return regex;
}

function findAll(text: string, expression: string, limit = -1n): string[] {
  const found: string[] = [];
  let end = -1;
  for (const { 0: whole, index = 0 } of pattern(expression, 'Illegal regex: ').matchAll(text)) {
    // Go skips an empty match directly after a previous match.
    if (whole !== '' || index !== end) found.push(whole);
    end = index + whole.length;
  }
  return limit < 0n ? found : found.slice(0, Number(limit));
}

const QUOTED: Readonly<Record<string, string>> = {
  '\x07': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '\\': '\\\\',
  '"': '\\"',
};

const SPECIAL = new RegExp(`[${Object.keys(QUOTED).join('').replace('\\', '\\\\')}]`, 'g');

export function declareStrings(into: Functions): void {
  declareMembers(into, {
    'string.contains(string) bool': (text: string, part: string) => text.includes(part),
    'string.startsWith(string) bool': (text: string, part: string) => text.startsWith(part),
    'string.endsWith(string) bool': (text: string, part: string) => text.endsWith(part),
    'string.matches(string) bool': (text: string, expression: string) => pattern(expression, '').test(text),
    'string.find(string) string': (text: string, expression: string) =>
      pattern(expression, 'Illegal regex: ').exec(text)?.[0] ?? '',
    'string.findAll(string) list(string)': findAll,
    'string.findAll(string, int) list(string)': findAll,
    'string.charAt(int) string': charAt,
    'string.indexOf(string) int': indexOf,
    'string.indexOf(string, int) int': indexOf,
    'string.lastIndexOf(string) int': lastIndexOf,
    'string.lastIndexOf(string, int) int': lastIndexOf,
    'string.lowerAscii() string': (text: string) => ascii(text, /[A-Z]+/g, (part) => part.toLowerCase()),
    'string.upperAscii() string': (text: string) => ascii(text, /[a-z]+/g, (part) => part.toUpperCase()),
    'string.replace(string, string) string': replace,
    'string.replace(string, string, int) string': replace,
    'string.split(string) list(string)': split,
    'string.split(string, int) list(string)': split,
    'string.substring(int) string': substring,
    'string.substring(int, int) string': substring,
    'string.trim() string': (text: string) => text.replace(ENDS, ''),
    'string.format(list(dyn)) string': format,
    'list(string).join() string': (items: readonly string[]) => Array.from(items).join(''),
    'list(string).join(string) string': (items: readonly string[], separator: string) =>
      Array.from(items).join(separator),
  });
  declareGlobals(into, {
    'matches(string, string) bool': (text: string, expression: string) => pattern(expression, '').test(text),
    'strings.quote(string) string': (text: string) => `"${text.replace(SPECIAL, (one) => QUOTED[one]!)}"`,
  });
}
