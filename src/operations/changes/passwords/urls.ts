import type { KubeObject } from '../../../schema/object.ts';
import { decoded } from '../../accounts/sources.ts';
import type { Rotation } from './record.ts';

/** Replaces the account's old password in the Secret's connection URLs. Returns only the changed entries. */
export function rewrittenUrls(
  object: KubeObject,
  { user, old, new: next, secret }: Omit<Rotation, 'urls'>,
): Readonly<Record<string, string>> {
  // A Redis URL may omit the default user.
  const starts = [encodeURIComponent(user), ...(user === 'default' ? [''] : [])].map((name) => `://${name}:`);
  const changed = Object.entries(decoded(object)).flatMap(([key, text]) => {
    if (key === secret.key) return [];
    for (const start of starts)
      for (const login of [`${start}${encodeURIComponent(old)}@`, `${start}${old}@`])
        if (text.includes(login)) return [[key, text.split(login).join(`${start}${encodeURIComponent(next)}@`)]];
    return [];
  });
  return Object.fromEntries(changed);
}
