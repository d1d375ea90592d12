// Many charts give their application its own copy of the database's password, which a rotation does not change.
import type { KubeObject } from '../../../schema/object.ts';
import { decoded, readSources, type SecretKey } from '../../accounts/sources.ts';
import type { Pod } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { listed } from '../../base/text.ts';
import { refuseUnlessAccepted } from '../../custody/risks.ts';
import type { Run } from '../change.ts';
import type { Neighbor } from './clients.ts';
import type { Rotation } from './record.ts';
import { rewrittenUrls } from './urls.ts';

/** What precedes a password in a connection string, a configuration file, a .pgpass line or a client's arguments. */
const BEFORE_PASSWORD = /((pass\w*|pwd|secret)["']?\s*[=: ]\s*["']?|(^|\n)([^:\n]+:){4}|\s-[pa] ?["']?)$/i;
/** A shorter password is often the name of the user or the database too, so an equal value alone proves little. */
const DISTINCTIVE_LENGTH = 12;

export function isCopy(key: string, text: string, password: string): boolean {
  if (/pass|pw/i.test(key) && text.trim() === password) return true;
  return [password, encodeURIComponent(password)].some((form) => {
    for (let at = text.indexOf(form); form !== '' && at >= 0; at = text.indexOf(form, at + 1)) {
      const before = text.slice(Math.max(0, at - 200), at);
      const next = text.charAt(at + form.length);
      const endsHere = !/[\w-]/.test(next);
      const isInUrl = before.endsWith(':') && next === '@';
      const standsAlone = form.length >= DISTINCTIVE_LENGTH && !/[\w-]$/.test(before);
      if (endsHere && (isInUrl || standsAlone || BEFORE_PASSWORD.test(before))) return true;
    }
    return false;
  });
}

function literalCopies({ kind, name, object }: Neighbor, old: string): readonly string[] {
  const { spec } = object.spec.jobTemplate ?? object;
  const { containers, initContainers = [] }: Pod['spec'] = spec.template?.spec ?? spec;
  return [...initContainers, ...containers].flatMap(({ env = [], command = [], args = [] }) => [
    ...env.flatMap((each) =>
      isCopy(each.name, each.value ?? '', old) ? `variable ${each.name} of ${kind}/${name}` : [],
    ),
    ...(isCopy('', [...command, ...args].join(' '), old) ? [`the command of ${kind}/${name}`] : []),
  ]);
}

/**
 * Refuses to revoke a password that the neighbors have in a place that the rotation does not change.
 * @param accounts the keys that hold the passwords of the database's accounts
 * @throws OperationError
 */
export async function checkNoCopies(
  { context, options }: Run,
  rotation: Rotation,
  secret: KubeObject,
  accounts: readonly SecretKey[],
  neighbors: readonly Neighbor[],
): Promise<void> {
  const workloads = neighbors.map(({ object }) => object.spec.jobTemplate ?? object);
  const sources = await readSources(context, options.namespace, workloads).catch(unlessForbidden);
  if (sources === null) {
    const unknown =
      "you may not read the other workloads' Secrets or ConfigMaps, which may have copies of the password";
    return refuseUnlessAccepted(context, 'locked-accounts', unknown);
  }
  const own = `Secret/${rotation.secret.name}`;
  const afterwards = new Map(sources);
  if (sources.has(own)) afterwards.set(own, { ...decoded(secret), ...rewrittenUrls(secret, rotation) });
  const isAccount = (source: string, key: string): boolean =>
    accounts.some((each) => `Secret/${each.name}` === source && each.key === key);
  const copies = [
    ...[...afterwards].flatMap(([source, entries]) =>
      Object.entries(entries).flatMap(([key, text]) =>
        isCopy(key, text, rotation.old) && !isAccount(source, key) ? `${key} of ${source}` : [],
      ),
    ),
    ...neighbors.flatMap((each) => literalCopies(each, rotation.old)),
  ];
  if (copies.length > 0)
    refuseUnlessAccepted(
      context,
      'locked-accounts',
      `other workloads have the same password in ${listed(copies, copies.length)}. If they use it for this database, they would be locked out. First let them read it from Secret ${rotation.secret.name}`,
    );
}
