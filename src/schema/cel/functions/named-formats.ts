import { dns1035Label, dns1123Label, dns1123Subdomain, labelValue, qualifiedName } from '../../../base/names.ts';
import { parseRequestUri } from '../../../base/uri.ts';
import { hasFormat } from '../../formats.ts';
import { Optional, type Value } from '../values.ts';
import { declareGlobals, declareMembers, FORMAT, type Functions, type Run } from './declare.ts';

type Check = (text: string) => readonly string[];

/**
 * Turns a check for names into a check for name prefixes. Unlike a name, a prefix may end in a dash, because a suffix
 * will be appended.
 */
const prefix =
  (check: Check): Check =>
  (text) =>
    check(text.length > 1 && text.endsWith('-') ? `${text.slice(0, -1)}a` : text);

const format =
  (name: string, message: string): Check =>
  (text) =>
    hasFormat(text, name) ? [] : [message];

function uri(text: string): readonly string[] {
  const parsed = parseRequestUri(text);
  return typeof parsed === 'string' ? [parsed] : [];
}

const CHECKS: Readonly<Record<string, Check>> = {
  dns1123Label,
  dns1123Subdomain,
  dns1035Label,
  qualifiedName,
  dns1123LabelPrefix: prefix(dns1123Label),
  dns1123SubdomainPrefix: prefix(dns1123Subdomain),
  dns1035LabelPrefix: prefix(dns1035Label),
  labelValue,
  uri,
  uuid: format('uuid', 'does not match the UUID format'),
  byte: format('byte', 'invalid base64'),
  date: format('date', 'invalid date'),
  datetime: format('datetime', 'invalid datetime'),
};

class Format implements Value {
  readonly celType = FORMAT;
  readonly name: string;
  constructor(name: string) {
    this.name = name;
  }
  equals(other: unknown): boolean {
    return other instanceof Format && other.name === this.name;
  }
}

function validate({ name }: Format, text: string): Optional {
  const problems = CHECKS[name]!(text);
  return problems.length === 0 ? Optional.NONE : new Optional([...problems]);
}

export function declareFormats(into: Functions): void {
  const named: Record<string, Run> = {};
  for (const name of Object.keys(CHECKS)) named[`format.${name}() format`] = () => new Format(name);
  declareGlobals(into, {
    ...named,
    'format.named(string) optional(format)': (name: string) =>
      Object.hasOwn(CHECKS, name) ? new Optional(new Format(name)) : Optional.NONE,
  });
  declareMembers(into, { 'format.validate(string) optional(list(string))': validate });
}
