// A server's configuration decides who gets in, as passwords do. A restore in place keeps those rules as they are now.

import { CONFIG_MAPS } from '../../../../client/resources.ts';
import type { KubeObject } from '../../../../schema/object.ts';
import type { Context } from '../../../base/context.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { nullIfMissing } from '../../../base/reads.ts';

const ACCESS_RULE = [
  // pg_hba.conf, also within Patroni's YAML or a script
  /\b(local|host\w*)\s+\S+\s+\S+.*\b(trust|reject|md5|password|scram-sha-256|peer|ident|cert|ldap|radius|pam|gss)\b/,
  // Redis users
  /\buser\s+\S+\s+(on|off)\b/,
  // Settings and variables
  /(^|[\s_."'-]|-c)(auth|noauth|auth_method|authorization|authenticat\w*|authorizer\w*|acl\w*|requirepass|protected[-_]mode|skip[-_]grant[-_]tables|allow_(empty|none|anonymous)\w*|hba\w*|ssl\w*|tls[\w-]*|require_secure_transport|security\.enabled|listen_addresses|bind([-_]?(address|ip\w*))?)(?![a-z0-9])/i,
];

const isRule = (line: string): boolean => !line.startsWith('#') && ACCESS_RULE.some((pattern) => pattern.test(line));

/** A pod template's passwords are kept separately, by `literals.ts`. */
const hasPassword = (line: string): boolean =>
  !line.startsWith('#') && /(passw(or)?d|masterauth|token|secret)\w*["']?\s*[=: ]/i.test(line);

const rulesIn = (lines: readonly string[], counts = isRule): string =>
  lines
    .map((line) => line.trim())
    .filter(counts)
    .join('\n');

/** Each file whose rules have changed since the backup keeps its present text. */
export function withPresentFiles(saved: KubeObject, live: KubeObject): KubeObject {
  const rulesOf = (key: string, text = ''): string =>
    rulesIn(`${key}=${text}`.split('\n'), (line) => isRule(line) || hasPassword(line));
  const data = Object.entries<string>(saved.data ?? {}).flatMap(([key, text]) => {
    const present: string | undefined = live.data?.[key];
    if (rulesOf(key, text) === (present === undefined ? '' : rulesOf(key, present))) return [[key, text]];
    return present === undefined ? [] : [[key, present]];
  });
  return saved.data === undefined ? saved : { ...saved, data: Object.fromEntries(data) };
}

export const withPresentRules = (
  { client }: Context,
  namespace: string,
  objects: readonly KubeObject[],
): Promise<readonly KubeObject[]> =>
  Promise.all(
    objects.map(async (object) => {
      if (object.kind !== 'ConfigMap') return object;
      const live = await client
        .get<KubeObject>({ ...CONFIG_MAPS, namespace }, object.metadata.name ?? '')
        .catch(nullIfMissing);
      return live === null ? object : withPresentFiles(object, live);
    }),
  );

/** The rules in a pod template's commands and variables, without its passwords. An option's value may be the next argument. */
function rulesOfTemplate({ spec }: StatefulSet): string {
  const { initContainers = [], containers } = spec.template.spec;
  return rulesIn(
    [...initContainers, ...containers].flatMap(({ command = [], args = [], env = [] }) => [
      ...[...command, ...args].join(' ').split(/\n| (?=-)/),
      ...env.flatMap(({ name, value }) => (value === undefined ? [] : `${name}=${value}`.split('\n'))),
    ]),
    (line) => isRule(line) && !line.startsWith('--requirepass'),
  );
}

export const hasOtherRules = (saved: StatefulSet, present: StatefulSet): boolean =>
  rulesOfTemplate(saved) !== rulesOfTemplate(present);
