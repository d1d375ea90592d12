// MySQL 8.4 turns the authentication plugin mysql_native_password off, and 9.0 removes it. The accounts that use it can
// then no longer log in, and the upgrade cannot be reversed.
import { memberOf } from '../../backup/transfer/member.ts';
import { failedTo } from '../../base/context.ts';
import { listed } from '../../base/text.ts';
import { accepts, flagFor } from '../../custody/risks.ts';
import { loginTo } from '../../databases/mysql/client.ts';
import { shell } from '../../databases/shell/script.ts';
import { compare } from '../../databases/upgrade-paths.ts';
import { NO_WORK, type Run, refuse, type Work } from '../change.ts';
import type { View } from '../gate/view.ts';
import { settingsOf } from './settings.ts';

const PLUGIN = 'mysql_native_password';
/** Lists the accounts that can log in with the plugin now. */
const ACCOUNTS_SQL = `SELECT CONCAT(QUOTE(user), '@', QUOTE(host)) FROM mysql.user WHERE plugin = '${PLUGIN}' AND account_locked = 'N'
  AND EXISTS (SELECT 1 FROM information_schema.plugins WHERE plugin_name = '${PLUGIN}' AND plugin_status = 'ACTIVE') ORDER BY 1`;
/** The option on a command line or in an option file. The last one wins. */
const OPTION = /(?:^\s*(?=.*=)|--)(?:loose[-_])?mysql[-_]native[-_]password(?:\s*=\s*["']?(\w+)|(?![\w-]))/gi;

function turnsPluginOn(settings: readonly string[]): boolean {
  const last = settings.flatMap((line) => [...line.replace(/(^|\s)#.*/, '').matchAll(OPTION)]).at(-1);
  return last !== undefined && /^(on|1|true|force\w*)$/i.test(last[1] ?? 'on');
}

/** Returns the reason why these accounts could not log in to `series`. `settings` are the lines of its configuration. */
export function whyLockedOut(
  accounts: readonly string[],
  series: string,
  settings: readonly string[],
): string | undefined {
  if (accounts.length === 0 || compare(series, '8.4') < 0) return undefined;
  const isRemoved = compare(series, '9') >= 0;
  if (!isRemoved && turnsPluginOn(settings)) return undefined;
  const why = `${listed(accounts, 8)} could no longer log in, because MySQL ${series} ${isRemoved ? 'lacks' : 'turns off'} ${PLUGIN}`;
  const fix = 'Run ALTER USER … IDENTIFIED WITH caching_sha2_password BY … for each';
  return `${why}. ${fix}${isRemoved ? '' : ', or start the server with --loose-mysql-native-password=ON'}`;
}

/** @throws OperationError if an account could not log in after an upgrade to `series` */
export async function checkAccounts(run: Run, { snapshot }: View, series: string): Promise<Work> {
  if (compare(series, '8.4') < 0) return NO_WORK;
  const { set, members } = snapshot.facts;
  const answers = members.map(({ name }) =>
    memberOf(run.context, set, snapshot.profile!, name)
      .text(shell([...loginTo('mysql'), 'sql -e "$1"'], ACCOUNTS_SQL))
      .catch((error: unknown) =>
        accepts(run.options, 'locked-accounts')
          ? ''
          : failedTo(run.context, `could not list the accounts of ${name} that use ${PLUGIN}`)(error),
      ),
  );
  const accounts = new Set((await Promise.all(answers)).flatMap((text) => text.split('\n').filter(Boolean)));
  const why = whyLockedOut([...accounts], series, await settingsOf(run, set));
  if (why === undefined) return NO_WORK;
  return accepts(run.options, 'locked-accounts')
    ? { steps: [], risks: [why] }
    : refuse(`${why}. To upgrade anyway, pass ${flagFor('locked-accounts')}`);
}
