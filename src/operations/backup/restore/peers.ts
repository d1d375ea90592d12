// Checks whether a restored copy of a database would try to join the members of the original (its source).

import { SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { namesNeeded } from '../../workload/references.ts';
import { isWorkload } from '../../workload/workload.ts';
import { setApart } from '../apart.ts';
import { outlineIn } from '../secret-outlines.ts';
import { type Setting, settingsOf } from '../settings.ts';
import { HOST_ADDRESS, namespacePattern, SERVICE_DOMAIN } from './offline.ts';

interface Move {
  readonly from: string;
  readonly to: string;
  readonly isRenamed: boolean;
}

/** Matches a placeholder in the position of a host name's namespace, such as `__NS__`, `{{ .Env.STAGE }}` or `%s`. */
const PLACEHOLDER = String.raw`(\{\{[^{}]{1,80}\}\}|(?!\$\(|\x60)[^\s.:a-z0-9][^\s.:]{0,80})(?=\.svc\b|:\d)`;

/**
 * Finds the addresses whose placeholder a script fills with the source's namespace. For `db.__NS__.svc`, the evidence
 * is a line such as `sed s/__NS__/shop/`.
 */
function filledAddresses(settings: readonly Setting[], service: string, from: string): readonly string[] {
  const text = settings.map(({ line }) => line).join('\n');
  const precedesSource = new RegExp(String.raw`\b(\w+)[^\w\n]{1,8}${from}(?![\w.-])`, 'g');
  const filled = new Set([...text.matchAll(precedesSource)].map(([, word]) => word));
  const address = new RegExp(String.raw`${service}\.${PLACEHOLDER}`, 'g');
  return settings.flatMap(({ line, where }) => {
    const hasArgument = line.split(/[\s"'),]/).includes(from);
    return [...line.matchAll(address)]
      .filter(([, name = '']) => (name === '%s' ? hasArgument : filled.has(name.match(/\w+/g)?.at(-1))))
      .map(([host]) => `a script may put ${from} into the address ${host} (${where})`);
  });
}

/**
 * Lists the settings that still address one of the copy's Services in the source's namespace. `setApart` cannot rewrite
 * an address such as `db.$STAGE`, because the variable may have other uses.
 */
export function sourceAddresses(
  objects: readonly KubeObject[],
  { from, to }: Omit<Move, 'isRenamed'>,
): readonly string[] {
  const services = objects.filter(({ kind }) => kind === 'Service').map(({ metadata }) => metadata.name);
  if (from === to || services.length === 0) return [];
  const service = String.raw`(?<![\w-])(?:${services.join('|')})`;
  // A file name such as /backups/db.shop is not an address, unless a domain or port follows.
  const host = String.raw`${service}\.${from}`;
  const address = new RegExp(String.raw`${host}(?=\.svc\b|:\d)|(?<![^/]/)${host}(?=\.[$\{]|[^\w.-]|$)`, 'i');
  const settings = settingsOf(objects, from, to);
  const found = settings.flatMap(({ line, where }) =>
    (address.exec(line) ?? []).map((match) => `it would still connect to ${match} (${where})`),
  );
  return [...new Set([...found, ...filledAddresses(settings, service, from)])];
}

/**
 * Lists the reasons why a copy could still connect to the source's members. `namesPeers` recognizes a setting that
 * lists a database's peers. The caller must already have rewritten the addresses of the copy's own Services.
 */
export function sharedPeers(
  objects: readonly KubeObject[],
  namesPeers: ((line: string) => boolean) | undefined,
  { from, to, isRenamed }: Move,
): readonly string[] {
  if (namesPeers === undefined) return [];
  const settings = settingsOf(objects, from, to);
  const first = settings.find(({ written }) => namesPeers(written));
  if (first === undefined) return [];
  if (from === to)
    return isRenamed ? [`its members find their peers by name (${first.where}), so it needs another namespace`] : [];
  const inSource = new RegExp(String.raw`\w\.${namespacePattern(from, objects)}(?=\.svc\b|[: ]\d|["']?$| -p )`);
  const isOutside = (line: string): boolean =>
    line.search(HOST_ADDRESS) >= 0 || [...line.matchAll(SERVICE_DOMAIN)].some(([, namespace]) => namespace !== to);
  // If a Service and the source's namespace are both named `shop`, `$POD.$SERVICE` expands to `db-0.shop`, which looks
  // like an address in that namespace. In that case, search expanded lines for `.shop.svc` instead.
  const isAmbiguous = objects.some(({ kind, metadata }) => kind === 'Service' && metadata.name === from);
  const stray = settings.filter(
    ({ line, written }) =>
      inSource.test(written) ||
      (isAmbiguous ? line.includes(`.${from}.svc`) : inSource.test(line)) ||
      (namesPeers(written) && (isOutside(written) || isOutside(line))),
  );
  return [...new Set(stray.map(({ where }) => `an address outside namespace ${to} may be that of a peer (${where})`))];
}

/**
 * Reads the Secrets that the workload uses and the backup lacks. The user has created them in the target namespace,
 * perhaps as copies that still have the source's addresses.
 */
async function suppliedSecrets(
  { client }: Context,
  set: StatefulSet,
  saved: readonly KubeObject[],
): Promise<readonly KubeObject[]> {
  const secrets = { ...SECRETS, namespace: set.metadata.namespace ?? '' };
  const found = [...namesNeeded(set, { optional: true }).secrets]
    .filter((name) => !saved.some(({ kind, metadata }) => kind === 'Secret' && metadata.name === name))
    .map((name) => client.get<KubeObject>(secrets, name).catch(nullIfMissing));
  return (await Promise.all(found)).flatMap((secret) => (secret ? withUsedKeys(secret, set) : []));
}

/** Reduces a Secret to the keys that the workload can read. The other keys may be meant for the database's clients. */
function withUsedKeys(secret: KubeObject, set: StatefulSet): KubeObject {
  const { name = '' } = secret.metadata;
  const keys = new Set<string>();
  const withoutKeyRefs = JSON.stringify(set, (field, value) => {
    if (field !== 'secretKeyRef') return value;
    if (value?.name === name) keys.add(value.key);
    return undefined;
  });
  if (namesNeeded(JSON.parse(withoutKeyRefs), { optional: true }).secrets.has(name)) return secret;
  return { ...secret, data: Object.fromEntries(Object.entries(secret.data ?? {}).filter(([key]) => keys.has(key))) };
}

/** Lists the settings that would connect a copy to its source. `objects` are the copy's, as `setApart` returned them. */
export async function linksToSource(
  context: Context,
  set: StatefulSet,
  objects: readonly KubeObject[],
  namesPeers: ((line: string) => boolean) | undefined,
  move: Move & Parameters<typeof setApart>[1],
): Promise<readonly string[]> {
  // If several workloads share a ConfigMap or Secret, it is restored with only one of them, and may be missing from
  // `objects`. So search the other workloads' objects too.
  const others = setApart(
    (move.peers ?? []).filter((each) => !isWorkload(each) && !outlineIn(each)),
    move,
  ).objects;
  const { configMaps, secrets } = namesNeeded(set, { optional: true });
  const isUsed = ({ kind, metadata: { name = '' } }: KubeObject): boolean =>
    kind === 'Service' || (kind === 'ConfigMap' && configMaps.has(name)) || (kind === 'Secret' && secrets.has(name));
  const saved = [...objects, ...others.filter(isUsed)];
  const addresses = sourceAddresses(saved, move);
  if (addresses.length > 0 || namesPeers === undefined) return addresses;
  return sharedPeers([...saved, ...(await suppliedSecrets(context, set, saved))], namesPeers, move);
}
