import { dns1123Subdomain, maxLength } from '../../base/names.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { invalidEach } from './checks.ts';
import { validateIp } from './ip.ts';
import type { Json } from './json.ts';

const MAX_NAMESERVERS = 3;
const MAX_SEARCHES = 32;
const LABEL = '_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?';
const SEARCH_LABEL = new RegExp(`^${LABEL}$`);
const SEARCH_RULE = `a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '_', '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is '${LABEL}(\\.${LABEL})*')`;
const MAX_SEARCH_CHARACTERS = 2048;

/**
 * Returns the error messages for a DNS search domain, or an empty list if it is valid. Unlike an ordinary DNS
 * subdomain, it may end in a dot, and its labels may start with or contain underscores.
 */
function searchMessages(search: string): readonly string[] {
  if (search === '.') return [];
  const plain = search.endsWith('.') ? search.slice(0, -1) : search;
  const tooLong = plain.length > 253 ? [maxLength(253)] : [];
  return plain.split('.').every((label) => SEARCH_LABEL.test(label)) ? tooLong : [...tooLong, SEARCH_RULE];
}

export function validateDnsConfig(config: Json, policy: string, field: string, errors: FieldErrors): void {
  const servers: readonly string[] = config?.nameservers ?? [];
  if (policy === 'None') {
    if (config === undefined) {
      errors.required(field, 'must provide `dnsConfig` when `dnsPolicy` is None');
      return;
    }
    if (servers.length === 0) {
      const rule = 'must provide at least one DNS nameserver when `dnsPolicy` is None';
      errors.required(`${field}.nameservers`, rule);
      return;
    }
  }
  if (config === undefined) return;
  if (servers.length > MAX_NAMESERVERS) {
    errors.invalid(`${field}.nameservers`, servers, `must not have more than ${MAX_NAMESERVERS} nameservers`);
  }
  for (let i = 0; i < servers.length; i++) validateIp(servers[i]!, `${field}.nameservers[${i}]`, errors);
  const searches: readonly string[] = config.searches ?? [];
  if (searches.length > MAX_SEARCHES) {
    errors.invalid(`${field}.searches`, searches, `must not have more than ${MAX_SEARCHES} search paths`);
  }
  if (searches.join(' ').length > MAX_SEARCH_CHARACTERS) {
    const rule = `must not have more than ${MAX_SEARCH_CHARACTERS} characters (including spaces) in the search list`;
    errors.invalid(`${field}.searches`, searches, rule);
  }
  for (let i = 0; i < searches.length; i++) {
    invalidEach(searchMessages(searches[i]!), `${field}.searches[${i}]`, searches[i], errors);
  }
  const options: readonly Json[] = config.options ?? [];
  for (let i = 0; i < options.length; i++) {
    if ((options[i].name ?? '') === '') errors.required(`${field}.options[${i}]`, 'must not be empty');
  }
}

export function validateHostAliases(aliases: readonly Json[], field: string, errors: FieldErrors): void {
  for (let i = 0; i < aliases.length; i++) {
    validateIp(aliases[i].ip ?? '', `${field}[${i}].ip`, errors);
    const names: readonly string[] = aliases[i].hostnames ?? [];
    for (let j = 0; j < names.length; j++) {
      invalidEach(dns1123Subdomain(names[j]!), `${field}[${i}].hostnames[${j}]`, names[j], errors);
    }
  }
}
