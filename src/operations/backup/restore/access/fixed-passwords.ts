// Some databases keep their passwords with their data, and a restore cannot give them others.
import { keyText, valuesIn } from '../../../accounts/sources.ts';
import type { Context } from '../../../base/context.ts';
import { unlessForbidden } from '../../../base/reads.ts';
import { listed } from '../../../base/text.ts';
import { refuseUnlessAccepted } from '../../../custody/risks.ts';
import { DATABASES } from '../../../databases/index.ts';
import { containerFor } from '../../../members/index.ts';
import { mayHaveChangedSince } from '../../../workload/passwords.ts';
import { hasValues } from '../../secret-outlines.ts';
import type { StoredBackup } from '../../stored.ts';
import type { Target } from '../target.ts';
import { sourcesIn, textIn } from './accounts.ts';

/** A variable or a file. The passwords of key stores are read at each start. */
const PASSWORD = /(?<!STORE[_-]?|KEY[_-])(PASSWORD|PASS)$/i;

type Restored = Pick<Target, 'namespace' | 'set' | 'profile' | 'mode' | 'keptSecrets' | 'objects' | 'oldSecrets'>;

/** @throws OperationError if a Secret has, or may have, another password than the data that is restored */
export async function checkFixedPasswords(
  context: Context,
  { namespace, set, profile, mode, keptSecrets, objects, oldSecrets }: Restored,
  { backup, manifests }: Pick<StoredBackup, 'backup' | 'manifests'>,
): Promise<void> {
  const areFixed = DATABASES.some((each) => each.hasFixedPasswords && each.profile?.name === profile?.name);
  const container = profile && areFixed && mode.servesClients ? containerFor(set, profile) : undefined;
  if (container === undefined) return;
  const sources = sourcesIn(objects);
  const saved = sourcesIn(manifests.filter(hasValues));
  const { namespace: from } = backup.metadata;
  // Without the backup's values, only the source's own Secret can show that it has not changed.
  const isUnproved = async (name: string): Promise<boolean> =>
    (namespace !== from && keptSecrets.includes(name)) ||
    ((await mayHaveChangedSince(context, from, name, backup.status.holdsUntil).catch(unlessForbidden)) ?? true);
  const changed = new Set<string>();
  let hasAccounts = false;
  for (const [name, { secret }] of valuesIn(container, set.spec.template.spec, sources)) {
    if (secret === undefined || !PASSWORD.test(name)) continue;
    hasAccounts = true;
    const earlier = textIn(saved, secret);
    const mayDiffer = earlier === undefined ? await isUnproved(secret.name) : earlier !== textIn(sources, secret);
    if (mayDiffer) changed.add(keyText(secret));
  }
  if (changed.size > 0)
    refuseUnlessAccepted(
      context,
      'locked-accounts',
      `${listed([...changed])} may have changed since the backup, and the restored ${profile!.name} accepts only the passwords of that time until you change them`,
    );
  else if (mode.replacesWorkload && hasAccounts && !oldSecrets)
    refuseUnlessAccepted(
      context,
      'locked-accounts',
      `the restored ${profile!.name} has the accounts of the backup, so any password that was changed or revoked since would be valid again`,
    );
}
