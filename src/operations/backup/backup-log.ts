import { type Context, contextOf, failedTo, type OperationContext, OperationError } from '../base/context.ts';
import { lastingUid } from '../base/set-identity.ts';
import type { BackupResult } from './backup.ts';
import { backupsOfSet } from './catalog.ts';
import { nextPiece, spanUntil } from './log.ts';
import { pieceName, piecesOfLog } from './log-pieces.ts';
import { logReachOf } from './log-reach.ts';
import { Records } from './records.ts';
import { describe, markLog, openDestination, openSource, readWorkload, type SourceOptions } from './source.ts';
import { writeBackup } from './write.ts';

/** How many log pieces each run checks. Checking all of them would get slower as the log grows. */
const CHECKED_PIECES = 30;

/**
 * Copies the log that the leader has written since the last call, or since the newest backup, for point-in-time recovery.
 * @throws OperationError
 */
export function backupLog(options: SourceOptions, given: OperationContext): Promise<BackupResult> {
  const context = contextOf(given);
  const failed = failedTo(context, `the log of ${options.namespace}/${options.name} was not saved`);
  return saveLog(context, options).catch(failed);
}

/** The log cannot be continued until there is a new backup. */
class NeedsBackup extends OperationError {
  readonly needsBackup = true;
}

const cannotArchive = (profile: string): Error =>
  new OperationError(`profile ${profile} cannot archive the log. Omit --log.`);

async function saveLog(context: Context, options: SourceOptions): Promise<BackupResult> {
  const destination = await openDestination(options);
  const workload = await readWorkload(context, options);
  if (workload.profile?.clusterBackup !== undefined) throw cannotArchive(workload.profile.name);
  const source = await openSource(context, workload);
  const { store, recipients } = destination;
  const { profile, commands, member } = source;
  const { log } = commands;
  if (log === undefined) throw cannotArchive(profile.name);
  const set = { statefulSet: options.name, uid: lastingUid(source.set) };
  const [backup] = await backupsOfSet(store, set);
  const span = backup?.status.log;
  const restart = 'Take a backup without --log';
  if (backup === undefined || span === undefined)
    throw new NeedsBackup(`${store.address('')} has no base backup of this set. ${restart} first.`);
  const { name: base } = backup.metadata;
  if ((backup.spec.encryption === undefined) !== (recipients === null))
    throw new OperationError(
      `${base} is ${recipients === null ? '' : 'not '}encrypted. Use --key-file for both, or for neither.`,
    );
  // List the pieces before marking the log. Otherwise a piece saved by a concurrent run would seem to be ahead of the
  // database.
  const last = (await piecesOfLog(store, backup)).at(-1);
  const mark = await markLog(member, log.mark);
  if (mark.database !== span.database) throw new NeedsBackup(`the database was recreated since ${base}. ${restart}.`);
  const next = nextPiece(span, last, mark);
  const more = `raise ${log.keptBy ?? 'how much log the members keep'} or save it more often`;
  if ('broken' in next)
    throw new (next.broken === 'rewound' ? OperationError : NeedsBackup)(
      {
        dropped: `there is a gap: ${member.name} has removed log that is not in the store. ${restart}, and ${more}.`,
        diverged: `${member.name} is missing changes that are in ${base}, as after a failover. ${restart}.`,
        rewound: `the store has more log than ${member.name}. If its volume was rolled back, use another store.`,
      }[next.broken],
    );
  const piece = spanUntil(next.after.to, mark);
  const { from, to, term } = piece;
  if (next.skips) context.warn(`the log has a gap before ${base}: no point in time within it can be restored`);
  if (mark.keeps !== undefined && to - from > mark.keeps / 2)
    context.warn(`${to - from} ${profile.unit} of log were waiting, and members keep only ${mark.keeps}: ${more}`);
  const name = pieceName(set, piece, context.random);
  context.report({ kind: 'step', step: 'copy', description: `copy the log from ${member.name}` });
  const saved = await writeBackup(context, destination, name, async (write) => {
    const range = { fromTerm: next.after.term, from, term, to };
    const { file: _, ...written } = await write('data', { member, command: log.save, values: range });
    const status = { holdsUntil: mark.time, position: to, log: piece, ...written };
    return { backup: describe(name, source, status), manifests: [] };
  });
  const { brokenAt } = await logReachOf(store, backup, CHECKED_PIECES);
  if (brokenAt !== undefined)
    throw new NeedsBackup(
      `the archived log is damaged or has a gap at ${store.address(brokenAt)}, so nothing later can be restored. ${restart}.`,
    );
  await new Records(context).update(backup, { logUntil: mark.time });
  return { path: store.address(name), ...saved, warnings: context.warnings };
}
