// What a restore in place changes or endangers, besides the data that the user asked to replace.

import { type Context, OperationError } from '../../base/context.ts';
import { listed, namesOf } from '../../base/text.ts';
import { flagFor } from '../../custody/risks.ts';
import type { Backup } from '../format.ts';
import { warnOfNewerSecrets } from '../passwords.ts';
import { nameOf } from '../swap/objects.ts';
import { examineReplicas } from '../swap/replica-data.ts';
import { currentOf } from './in-place.ts';
import { changedObjects } from './place.ts';
import type { Target } from './target.ts';

/** @throws OperationError if a replica has data that its restart would discard */
export async function checkReplicaData(context: Context, target: Target): Promise<void> {
  const set = await currentOf(context, target);
  const why = set && (await examineReplicas(context, { set, profile: target.profile }));
  if (why)
    throw new OperationError(
      `nothing was changed: ${why}. Undoing the restore would not bring that back. Save what you need, and then pass ${flagFor('replica-data')}`,
    );
}

export async function warnOfSideEffects(context: Context, target: Target, backup: Backup): Promise<void> {
  const set = await currentOf(context, target);
  if (set === null) return;
  const [source, replaced] = [
    `${backup.metadata.namespace}/${backup.spec.statefulSet}`,
    `${target.namespace}/${nameOf(set)}`,
  ];
  if (source !== replaced) context.warn(`this is a backup of ${source}, but it replaces the data of ${replaced}`);
  const changed = await changedObjects(context, target);
  const names = changed.map((each) => `${each.kind} ${nameOf(each)}`);
  const passwords = changed.some(({ kind }) => kind === 'Secret')
    ? '. That undoes any password change since the backup'
    : '';
  if (names.length > 0) context.warn(`the backup's versions replace ${listed(names, 8)}${passwords}`);
  const restored = namesOf(target.objects.filter(({ kind }) => kind === 'Secret'));
  await warnOfNewerSecrets(context, set, backup.status.holdsUntil, restored);
}
