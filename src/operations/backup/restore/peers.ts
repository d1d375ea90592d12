// Checks whether a restored copy of a database would try to join the members of the original (its source).
import { SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { withTexts } from '../apart.ts';
import { namesNeeded, nullIfMissing } from '../manifests.ts';
import { HOST_ADDRESS, namespacePattern, SERVICE_DOMAIN } from './offline.ts';

interface Move {
  readonly from: string;
  readonly to: string;
  readonly isRenamed: boolean;
}

/** Returns each line of the objects' configuration as `key=line`, except for comments. */
export function settingsOf(objects: readonly KubeObject[]) {
  const settings: { readonly line: string; readonly where: string }[] = [];
  const collect = (text: string, key: string, where: string): string => {
    for (const line of text.split('\n').filter((each) => !/^\s*#/.test(each)))
      settings.push({ line: `${key}=${line.replaceAll('kubernetes.default', '')}`, where });
    return text;
  };
  for (const object of objects) withTexts(object, collect);
  return settings;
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
  const settings = settingsOf(objects);
  const first = settings.find(({ line }) => namesPeers(line));
  if (first === undefined) return [];
  if (from === to)
    return isRenamed ? [`its members find their peers by name (${first.where}), so it needs another namespace`] : [];
  const inSource = new RegExp(String.raw`\w\.${namespacePattern(from, objects)}(?=\.svc\b|[: ]\d|["']?$| -p )`);
  const isOutside = (line: string): boolean =>
    line.search(HOST_ADDRESS) >= 0 || [...line.matchAll(SERVICE_DOMAIN)].some(([, namespace]) => namespace !== to);
  const stray = settings.filter(({ line }) => inSource.test(line) || (namesPeers(line) && isOutside(line)));
  return [...new Set(stray.map(({ where }) => `an address outside namespace ${to} may be that of a peer (${where})`))];
}

/**
 * Reads the Secrets that the workload uses and the backup lacks. The user has created them in the target namespace,
 * perhaps as copies that still have the source's addresses.
 */
export async function suppliedSecrets(
  { client }: Context,
  set: StatefulSet,
  saved: readonly KubeObject[],
): Promise<readonly KubeObject[]> {
  const secrets = { ...SECRETS, namespace: set.metadata.namespace ?? '' };
  const found = [...namesNeeded(set, { optional: true }).secrets]
    .filter((name) => !saved.some(({ kind, metadata }) => kind === 'Secret' && metadata.name === name))
    .map((name) => client.get<KubeObject>(secrets, name).catch(nullIfMissing));
  return (await Promise.all(found)).flatMap((secret) => secret ?? []);
}
