// Kept volumes return with the Secrets that were replaced with them, and so with the passwords of their time.

import type { KubeObject } from '../../../schema/object.ts';
import { accountsOf } from '../../accounts/find.ts';
import { decoded, readSources, type SecretKey, type Sources } from '../../accounts/sources.ts';
import type { Context } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { workloadOf } from '../../workload/database.ts';
import { nameOf, typed } from '../../workload/objects.ts';
import { mayHaveChangedSince } from '../../workload/passwords.ts';
import { refuseUnlessAccepted } from '../risks.ts';
import type { WholeSet } from '../volume-sets/set.ts';
import { ownParts } from '../volume-sets/set.ts';
import { objectsOf } from '../volume-sets/store.ts';

interface StoredPassword {
  readonly user: string;
  readonly secret: SecretKey;
  readonly password: string | undefined;
}

/** The passwords in a workload's Secrets. Those in `recorded` take the place of the live ones. */
async function passwordsOf(
  context: Context,
  namespace: string,
  workload: KubeObject,
  recorded: readonly KubeObject[] = [],
): Promise<readonly StoredPassword[]> {
  const { set, profile } = await workloadOf(
    context,
    typed({ ...workload, metadata: { ...workload.metadata, namespace } }),
  );
  if (profile === undefined) return [];
  const secrets = recorded.filter(({ kind }) => kind === 'Secret');
  const sources: Sources = new Map([
    ...(await readSources(context, namespace, [set])),
    ...secrets.map((each) => [`Secret/${nameOf(each)}`, decoded(each)] as const),
  ]);
  return accountsOf(set, profile, sources).flatMap(({ user, secret }) =>
    secret ? { user, secret, password: sources.get(`Secret/${secret.name}`)?.[secret.key]?.replace(/\n+$/, '') } : [],
  );
}

/** @throws OperationError if a password has changed since the swap, so that `set` would make the earlier one valid */
export async function checkNoRevokedPassword(context: Context, set: WholeSet, inService: StatefulSet): Promise<void> {
  const { namespace, workload, objects, createdAt } = set;
  const changesWorkloads = ownParts(set) !== undefined;
  if (!changesWorkloads && !objects.some(({ kind }) => kind === 'Secret')) return;
  // A restore writes the Secrets itself, just before it creates the workload.
  const since = changesWorkloads ? createdAt : (inService.metadata.creationTimestamp ?? '');
  const earlier = await passwordsOf(context, namespace, workload, await objectsOf(context, set));
  const changed = new Set<string>();
  for (const { user, secret, password } of await passwordsOf(context, namespace, inService)) {
    const differs = earlier.some((each) => each.user === user && each.password !== password);
    if (differs && (await mayHaveChangedSince(context, namespace, secret.name, since))) changed.add(user);
  }
  if (changed.size > 0)
    refuseUnlessAccepted(
      context,
      'locked-accounts',
      `the password of ${listed([...changed], 8)} has changed since these volumes were replaced. The earlier one would be valid again, and the present one rejected, until you run perdure rotate`,
    );
}
