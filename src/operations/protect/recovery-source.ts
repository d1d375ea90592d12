// Finds the backup that `restore --protect` brings back, given what the cluster has under that name: nothing, the result
// of an earlier run, or a database that was reinstalled, as by GitOps.

import { basename } from 'node:path';
import { parseTime } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import { describedIn } from '../backup/description.ts';
import type { Backup } from '../backup/format.ts';
import { historyIdOf, namesakesOf } from '../backup/history/histories.ts';
import { lineageOf } from '../backup/history/lineage.ts';
import type { History } from '../backup/history/rivals.ts';
import { readHistories } from '../backup/history/rivals.ts';
import { replacementOf } from '../backup/history/takeovers.ts';
import { findBackup, locateBackup } from '../backup/restore/find.ts';
import type { RestoreOptions } from '../backup/restore/request.ts';
import { liveSourceOf } from '../backup/restore/rest-of-log.ts';
import type { RestoreState } from '../backup/restore/state.ts';
import type { StoredBackup } from '../backup/stored.ts';
import type { Context } from '../base/context.ts';
import { OperationError } from '../base/context.ts';
import { lastingUid, RESTORE_ANNOTATION } from '../base/set-identity.ts';
import { findJournal } from '../custody/journal.ts';

export interface RecoverySource {
  readonly stored: StoredBackup;
  /** The options that make `restore` take the same history. */
  readonly choice: Pick<RestoreOptions, 'history'>;
  /** The UID of the workload whose data the restore replaces. */
  readonly replaces?: string | undefined;
  /** How the Jobs reach the store, unless the options say so. */
  readonly jobAccess?: Readonly<Record<'credentialsSecret' | 'identity' | 'storeCa', string | undefined>> | undefined;
  /** Set if an earlier command has finished the restore. */
  readonly restored?: { readonly uid: string | undefined; readonly time: number };
}

/** The origin of the history that a restore gave this workload. An earlier release recorded only that it was restored. */
function restoredFrom(live: KubeObject, assumed: string): string | undefined {
  const origin = lineageOf(live)?.origins[lastingUid(live) ?? ''];
  return origin ?? (live.metadata.annotations?.[RESTORE_ANNOTATION] === undefined ? undefined : assumed);
}

/** @throws OperationError if the cluster has a workload that may not be replaced */
export async function recoverySourceOf(context: Context, options: RestoreOptions): Promise<RecoverySource> {
  // This only tells the namespace and name. The database that the cluster has may be encrypted for another key.
  const { store, name: any, isNamed } = await locateBackup({ ...options, test: true }, context);
  const namesake = await describedIn(store, any).catch(async () => (await findBackup(options, context)).stored.backup);
  const [{ namespace }, { statefulSet: name }] = [namesake.metadata, namesake.spec];
  const histories = await readHistories(store, await namesakesOf(store, namesake));
  const live = await liveSourceOf(context, namesake);
  const uid = live && lastingUid(live);
  const journal = await findJournal<RestoreState>(context, { operation: 'restore', namespace, workload: name });
  const isReplaced = replacementOf(histories.takeovers, uid) !== undefined;
  const isRestoredFrom = (own: History): boolean =>
    live !== undefined && !isReplaced && restoredFrom(live, histories.originOf(own)) === histories.originOf(own);

  const begun = journal
    ? histories.having(({ metadata }) => metadata.name === basename(journal.state.path))
    : histories.latest(undefined, histories.all.filter(isRestoredFrom));
  const history = options.history ?? (begun && !isNamed ? historyIdOf(begun[0]!) : undefined);
  const { stored } = await findBackup({ ...options, history, replacing: uid }, context);
  const own = histories.having(({ metadata }) => metadata.name === stored.name) ?? [stored.backup];
  const source = { stored, choice: (live ?? journal) === null ? {} : { history: historyIdOf(stored.backup) } };
  if (live === undefined || journal !== null) return source;

  const isUnmarked = ({ spec }: Backup): boolean =>
    spec.cluster !== own[0]!.spec.cluster && replacementOf(histories.takeovers, spec.uid) === undefined;
  const hasOwnBackups = own[0]!.spec.uid === uid;
  if (isRestoredFrom(own) && (!hasOwnBackups || histories.relativesOf(own).flat().some(isUnmarked)))
    return {
      ...source,
      restored: { uid, time: parseTime(lineageOf(live)?.readAt ?? live.metadata.creationTimestamp) },
    };
  if (hasOwnBackups)
    throw new OperationError(
      `${namespace}/${name} is here, and these are its own backups, so it is not lost as far as the store shows. If earlier backups were deleted from a versioned bucket, add --as-of. To protect it, run "perdure protect". To return it to earlier data, pass --in-place without --protect`,
    );
  if (options.inPlace) return { ...source, replaces: uid };
  throw new OperationError(
    `${namespace} already has another database named ${name}, as when GitOps installs an empty one. To replace its data with ${stored.name}, add --in-place, which keeps its volumes`,
  );
}
