import { dns1123Label, dns1123Subdomain } from '../../base/names.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { invalidEach } from './checks.ts';

export const TWO_SEGMENTS = 'should be a domain with at least two segments separated by dots';
const PATH = "[A-Za-z0-9/\\-._~%!$&'()*+,;=:]+";
const IS_PATH = new RegExp(`^${PATH}$`);

/** Validates a domain-prefixed name such as `acme.io/controller`. */
export function validateDomainPath(text: string, field: string, errors: FieldErrors): void {
  const slash = text.indexOf('/');
  if (text === '') errors.required(field);
  else if (slash <= 0 || slash === text.length - 1) {
    errors.invalid(field, text, 'must be a domain-prefixed path (such as "acme.io/foo")');
  } else {
    const [domain, path] = [text.slice(0, slash), text.slice(slash + 1)];
    invalidEach(dns1123Subdomain(domain), field, domain, errors);
    if (!IS_PATH.test(path)) errors.invalid(field, path, `Invalid path (regex used for validation is '${PATH}')`);
  }
}

/** Validates a host name with at least two labels, and optionally a final dot. */
export function validateDomainName(text: string, field: string, errors: FieldErrors): void {
  const name = text.replace(/\.$/, '');
  const labels = name.split('.');
  const problems = dns1123Subdomain(name);
  const long = labels.find((label) => dns1123Label(label).length > 0);
  if (text === '') errors.required(field);
  else if (problems.length > 0) errors.invalid(field, name, problems.join(','));
  else if (labels.length < 2) errors.invalid(field, name, TWO_SEGMENTS);
  else if (long !== undefined) errors.invalid(field, long, dns1123Label(long).join(','));
}
