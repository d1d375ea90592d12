import type { Overload } from '../ast.ts';
import {
  BOOL,
  BYTES,
  type CelType,
  DOUBLE,
  DURATION,
  DYN,
  INT,
  listOf,
  mapOf,
  NULL,
  objectOf,
  opaque,
  optionalOf,
  parameter,
  STRING,
  TIMESTAMP,
  typeOf,
  UINT,
} from '../types.ts';

const none = (): ReadonlyMap<string, CelType> => new Map();

export const QUANTITY = objectOf('kubernetes.Quantity', none);
export const SEMVER = objectOf('kubernetes.Semver', none);
export const URL_TYPE = objectOf('kubernetes.URL', none);
export const FORMAT = objectOf('kubernetes.NamedFormat', none);
export const IP = opaque('net.IP');
export const CIDR = opaque('net.CIDR');

const NAMED: Readonly<Record<string, CelType>> = {
  int: INT,
  uint: UINT,
  double: DOUBLE,
  string: STRING,
  bytes: BYTES,
  bool: BOOL,
  null: NULL,
  duration: DURATION,
  timestamp: TIMESTAMP,
  dyn: DYN,
  quantity: QUANTITY,
  semver: SEMVER,
  url: URL_TYPE,
  format: FORMAT,
  ip: IP,
  cidr: CIDR,
  path: objectOf('kubernetes.authorization.PathCheck', none),
  group: objectOf('kubernetes.authorization.GroupCheck', none),
  resource: objectOf('kubernetes.authorization.ResourceCheck', none),
  decision: objectOf('kubernetes.authorization.Decision', none),
  authorizer: objectOf('kubernetes.authorization.Authorizer', none),
  patch: objectOf('JSONPatch', none),
};

/** Parses types such as `list(A)` or `map(string, int)`. A single capital letter is a type parameter. */
function readTypes(text: string): CelType[] {
  const out: CelType[] = [];
  let rest = text.trim();
  while (rest !== '') {
    const [, name = ''] = /^([\w@]+)/.exec(rest)!;
    rest = rest.slice(name.length);
    let inner: CelType[] = [];
    if (rest.startsWith('(')) {
      let depth = 0;
      const end = [...rest].findIndex((character) => {
        depth += character === '(' ? 1 : character === ')' ? -1 : 0;
        return depth === 0;
      });
      inner = readTypes(rest.slice(1, end));
      rest = rest.slice(end + 1);
    }
    out.push(makeType(name, inner));
    rest = rest.replace(/^\s*,?\s*/, '');
  }
  return out;
}

function makeType(name: string, [first, second]: readonly CelType[]): CelType {
  if (/^[A-Z]$/.test(name)) return parameter(name);
  if (name === 'list') return listOf(first!);
  if (name === 'map') return mapOf(first!, second!);
  if (name === 'optional') return optionalOf(first!);
  return name === 'type' ? typeOf(first!) : NAMED[name]!;
}

export const typeNamed = (text: string): CelType => readTypes(text)[0]!;

export type Functions = Map<string, Overload[]>;
export type Run = (...args: never[]) => unknown;

/**
 * Returns the index of the dot that ends the receiver type in a signature such as `list(A).size() int`. That is the
 * first dot outside parentheses.
 */
function endOfTarget(text: string): number {
  let depth = 0;
  for (let i = 0; i < text.length; i++) {
    if (text[i] === '(') depth++;
    else if (text[i] === ')') depth--;
    else if (text[i] === '.' && depth === 0) return i;
  }
  return -1;
}

function add(into: Functions, text: string, target: string | null, signature: string, run: Run): void {
  const [, name = '', args = '', result = ''] = /^([^(]+)\((.*)\) ([^ ].*)$/.exec(signature)!;
  const types = [...(target === null ? [] : readTypes(target)), ...readTypes(args)];
  const overload = { id: text, member: target !== null, args: types, result: typeNamed(result), run };
  const known = into.get(name);
  if (known === undefined) into.set(name, [overload]);
  else known.push(overload);
}

/**
 * Declares member functions. `table` maps signatures to implementations, and each signature starts with the receiver
 * type, as in `string.indexOf(string, int) int`.
 */
export function declareMembers(into: Functions, table: Readonly<Record<string, Run>>): void {
  for (const [text, run] of Object.entries(table)) {
    const dot = endOfTarget(text);
    add(into, text, text.slice(0, dot), text.slice(dot + 1), run);
  }
}

/** Declares global functions. `table` maps signatures, such as `strings.quote(string) string`, to implementations. */
export function declareGlobals(into: Functions, table: Readonly<Record<string, Run>>): void {
  for (const [text, run] of Object.entries(table)) add(into, text, null, text, run);
}
