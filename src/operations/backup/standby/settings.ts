// No log has a server's configuration files, so each piece for a standby has a copy. A rule that locks a client out would
// otherwise be gone after a promotion.

import { type Context, failedTo } from '../../base/context.ts';
import type { SettingsFiles } from '../../databases/log-driver.ts';
import type { Member } from '../../workload/transfer/member.ts';
import { describedIn } from '../description.ts';
import { piecesOfLog } from '../log-pieces.ts';
import { loaderOf, locationsOf } from '../restore/load.ts';
import type { DatabaseRun } from '../restore/run.ts';
import { followedUntil } from '../retention/standby-markers.ts';
import type { Source } from '../source.ts';
import type { StoredBackup } from '../stored.ts';
import { checkNoStoredPassword } from '../volumes/stored-passwords.ts';
import { type Destination, encrypts } from '../write.ts';

/** Configuration files are near the top of the data directory, and a full search would be too slow for every minute. */
const SETTINGS_DEPTH = 2;

/** @throws OperationError if the files have a password that a backup would refuse to store */
async function readSettings(context: Context, destination: Destination, member: Member, files: SettingsFiles) {
  const text = await member.text(files.read);
  if (files.directory !== undefined && !encrypts(destination)) {
    const directory = (await member.text(files.directory)).trim();
    await checkNoStoredPassword(context, member, directory, member.name, SETTINGS_DEPTH);
  }
  return text;
}

/** Undefined if the source has no standby or no such files. A failure does not keep the log from being saved. */
export async function settingsForStandby(
  context: Context,
  destination: Destination,
  { set, commands, member }: Source,
) {
  const { store } = destination;
  const files = commands.log?.settings;
  if (files === undefined || store.createOnce === undefined) return undefined;
  const { namespace = '', name: statefulSet = '' } = set.metadata;
  const until = await followedUntil(store, { namespace, statefulSet }).catch(() => 0);
  if (until <= context.clock.now()) return undefined;
  return readSettings(context, destination, member, files).catch(({ message }: Error) => {
    context.signal.throwIfAborted();
    context.warn('fallback', `the log is saved without the configuration files that its standby needs: ${message}`);
    return undefined;
  });
}

/** Call it before the pieces are replayed. */
export async function takeSettings(run: DatabaseRun, pieces: readonly StoredBackup[]): Promise<void> {
  const command = run.target.commands.log?.settings?.write;
  const piece = pieces.findLast(({ backup }) => backup.status.settings !== undefined);
  if (command === undefined || piece === undefined) return;
  await loaderOf(run)
    .run(command, locationsOf(run), { input: piece.data(piece.backup.status.settings) })
    .catch(failedTo(run.context, 'the configuration files could not be written'));
}

/**
 * Whether the log has stopped carrying the configuration files. The piece before the last counts too, because one that is
 * read from stopped volumes has none.
 */
export async function lacksSettings({ stored, target, pieces }: Pick<DatabaseRun, 'stored' | 'target' | 'pieces'>) {
  const last = pieces.at(-1)?.backup;
  if (target.commands.log?.settings === undefined || last === undefined) return false;
  if (last.status.settings !== undefined || last.status.opensLog) return false;
  const names = (await piecesOfLog(stored.store, last)).map(({ name }) => name);
  const previous = names[names.indexOf(last.metadata.name) - 1];
  return previous === undefined || (await describedIn(stored.store, previous)).status.settings === undefined;
}
