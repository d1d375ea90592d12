import { dns1035Label, dns1123Subdomain } from '../../base/names.ts';
import type { FieldErrors } from '../../schema/field-errors.ts';
import { eachItem, invalidEach } from '../shared/checks.ts';
import type { Json } from '../shared/json.ts';

/** Validates a webhook's clientConfig: either a URL or a Service (KEP-492). */
export function validateClientConfig(config: Json, field: string, errors: FieldErrors): void {
  const { url, service } = config;
  if ((url === undefined) === (service === undefined)) {
    errors.required(field, 'exactly one of url or service is required');
  } else if (url !== undefined) validateUrl(url, `${field}.url`, errors);
  else validateService(service, `${field}.service`, errors);
}

/**
 * Splits a URL into its parts, as in RFC 3986, appendix B. `new URL` is not used, because it would normalize input that
 * the API must reject.
 */
const URL_PARTS = /^(?:([A-Za-z][A-Za-z0-9+.-]*):)?(?:\/\/(?:([^/?#]*)@)?([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#(.*))?$/s;
const HOST = /^(\[[^\]]*\]|[^\s:\\^`{|}]*)(:\d*)?$/;

function validateUrl(text: string, field: string, errors: FieldErrors): void {
  const [, scheme = '', user, host = '', path = '', query = '', fragment = ''] = URL_PARTS.exec(text)!;
  const form = '; desired format: https://host[/path]';
  const colonFirst = scheme === '' && /^[^/]*:/.test(path);
  const opaque = scheme !== '' && path !== '' && !path.startsWith('/');
  if (colonFirst || /\p{Cc}/u.test(text) || !HOST.test(host) || (!opaque && /%(?![0-9A-Fa-f]{2})/.test(host + path))) {
    errors.required(field, `url must be a valid URL${form}`);
    return;
  }
  if (scheme.toLowerCase() !== 'https')
    errors.invalid(field, scheme.toLowerCase(), `'https' is the only allowed URL scheme${form}`);
  if (host === '') errors.invalid(field, host, `host must be specified${form}`);
  if (user !== undefined) errors.invalid(field, user, 'user information is not permitted in the URL');
  if (fragment !== '') errors.invalid(field, fragment, 'fragments are not permitted in the URL');
  if (query !== '') errors.invalid(field, query, 'query parameters are not permitted in the URL');
}

function validateService(service: Json, field: string, errors: FieldErrors): void {
  // The field paths below are swapped on purpose: kube-apiserver swaps `name` and `namespace` in these errors.
  if (!service.namespace) errors.required(`${field}.name`);
  if (!service.name) errors.required(`${field}.namespace`);
  const port: number = service.port ?? 443;
  if (port < 1 || port > 65535) {
    errors.invalid(`${field}.port`, port, 'port is not valid: must be between 1 and 65535, inclusive');
  }
  const path: string | undefined = service.path;
  if (path === undefined || path === '' || path === '/') return;
  if (!path.startsWith('/')) errors.invalid(`${field}.path`, path, "must start with a '/'");
  for (const [i, segment] of path.slice(1).replace(/\/$/, '').split('/').entries()) {
    if (segment === '') errors.invalid(`${field}.path`, path, `segment[${i}] may not be empty`);
    else {
      for (const message of dns1123Subdomain(segment))
        errors.invalid(`${field}.path`, path, `segment[${i}]: ${message}`);
    }
  }
}

/** Validates the list of review versions that a webhook supports. */
export function validateReviewVersions(versions: readonly string[], field: string, errors: FieldErrors): void {
  eachItem(versions, field, (version, at, i) => {
    if (versions.indexOf(version) < i) errors.invalid(at, version, 'duplicate version');
    else invalidEach(dns1035Label(version), at, version, errors);
  });
  if (versions.length === 0) errors.required(field, 'must specify one of v1, v1beta1');
  else if (!versions.includes('v1') && !versions.includes('v1beta1'))
    errors.invalid(field, versions, 'must include at least one of v1, v1beta1');
}
