import type { KubeObject } from '../../../schema/object.ts';
import { decoded } from '../../accounts/sources.ts';
import type { Rotation } from './record.ts';

/** Matches the hosts and ports that follow a URL's login. */
const AUTHORITY = /^[\w.,:[\]-]*/;

/**
 * Whether a URL's hosts include the database. Another server may have an account with the same name and password, and
 * that password does not change.
 */
function leadsTo(hosts: readonly string[], rest: string): boolean {
  return AUTHORITY.exec(rest)![0]
    .split(',')
    .map((each) =>
      each
        .replace(/:\d*$/, '')
        .replace(/\.svc\..*/, '.svc')
        .toLowerCase(),
    )
    .some((host) => hosts.includes(host));
}

/** Replaces the account's old password in the Secret's URLs of this database. Returns only the changed entries. */
export function rewrittenUrls(
  object: KubeObject,
  { user, old, new: next, secret, hosts }: Omit<Rotation, 'urls'>,
): Readonly<Record<string, string>> {
  // A Redis URL may omit the default user.
  const starts = [encodeURIComponent(user), ...(user === 'default' ? [''] : [])].map((name) => `://${name}:`);
  const rewritten = (text: string, start: string, password: string): string =>
    text.split(`${start}${password}@`).reduce((done, rest) => {
      const written = leadsTo(hosts, rest) ? encodeURIComponent(next) : password;
      return `${done}${start}${written}@${rest}`;
    });
  const changed = Object.entries(decoded(object)).flatMap(([key, text]) => {
    let result = text;
    for (const start of starts)
      for (const password of new Set([encodeURIComponent(old), old])) result = rewritten(result, start, password);
    return key === secret.key || result === text ? [] : [[key, result]];
  });
  return Object.fromEntries(changed);
}
