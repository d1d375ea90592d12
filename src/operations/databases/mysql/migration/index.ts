import { listed } from '../../../base/text.ts';
import { type DescribedServer, downgradeObjections, type MigrationDriver } from '../../migration-driver.ts';
import { assign, ENTRIES, shell } from '../../shell/script.ts';
import type { Objection } from '../../upgrade-driver.ts';
import { seriesOf } from '../../upgrade-paths.ts';
import count from '../backup/count.sh?raw' with { type: 'text' };
import { inServer } from '../backup/scripts.ts';
import type { Flavor } from '../client.ts';
import adopt from './adopt.sh?raw' with { type: 'text' };
import describe from './describe.sh?raw' with { type: 'text' };
import finish from './finish.sh?raw' with { type: 'text' };
import logIn from './log-in.sh?raw' with { type: 'text' };

const series = ({ description }: DescribedServer): string | undefined => seriesOf(description.version, { parts: 2 });

const USED_PLUGINS = `SELECT plugin, CONCAT(QUOTE(user), '@', QUOTE(host)) FROM mysql.user ORDER BY 2`;
const ACTIVE_PLUGINS = `SELECT plugin_name FROM information_schema.plugins WHERE plugin_type = 'AUTHENTICATION' AND plugin_status = 'ACTIVE'`;
/** These come with the data, and the empty server has none of them. */
const INSTALLED_PLUGINS = 'SELECT name FROM mysql.plugin';

/** Only a rehearsal's copy gets this. The new manifests may run its events, which would change the data that is compared. */
const DISABLE_EVENTS = String.raw`statements=$(sql --raw -e "SELECT CONCAT('ALTER EVENT ', CHAR(96), REPLACE(event_schema, CHAR(96), CHAR(96, 96)), CHAR(96, 46, 96), REPLACE(event_name, CHAR(96), CHAR(96, 96)), CHAR(96), ' DISABLE;') FROM information_schema.events WHERE status = 'ENABLED'")
printf '%s\n' "$statements" | sql`;

/** The accounts whose authentication plugin works in the source, and is off in the new server. */
async function lockedAccounts(
  flavor: Flavor,
  from: DescribedServer,
  to: DescribedServer,
): Promise<readonly Objection[]> {
  const ask = async ({ member }: DescribedServer, query: string) =>
    (await member.text(inServer(flavor, ['sql -e "$1"'], query)))
      .split('\n')
      .flatMap((line) => (line ? [line.split('\t')] : []));
  const kept = [...(await ask(to, ACTIVE_PLUGINS)), ...(await ask(from, INSTALLED_PLUGINS))].flat();
  const gone = (await ask(from, ACTIVE_PLUGINS)).flat().filter((plugin) => !kept.includes(plugin));
  const used = gone.length === 0 ? [] : await ask(from, USED_PLUGINS);
  return gone.flatMap((plugin) => {
    const accounts = used.flatMap(([name, account = '']) => (name === plugin ? account : []));
    const why = `${listed(accounts, 8)} could no longer log in, because ${plugin} is off in the new server. Turn it on there, or give each account another plugin`;
    return accounts.length === 0 ? [] : { why, risk: 'locked-accounts' as const };
  });
}

export const migrationFor = (flavor: Flavor): MigrationDriver => ({
  // Existing databases keep their character set and collation, so the server's defaults for them are not here.
  resultSettings: /^((system_)?time_zone|(tx|transaction)_isolation|sql_mode|event_scheduler)$/,
  describe: inServer(flavor, [describe]),
  logIn: (user, address) => shell([assign('flavor', flavor), logIn], user, address),
  contents: inServer(
    flavor,
    [DISABLE_EVENTS, String.raw`row() { printf 'holds\ttable %s\t%s %s\n' "$1" "$2" "$5"; }`, count],
    '',
    'true',
  ),
  async adoption(from, to, copy) {
    const { directory } = to.description;
    const isUpgrade = series(from) !== series(to);
    return {
      objections: [...downgradeObjections(from, to, 2), ...(await lockedAccounts(flavor, from, to))],
      notes: isUpgrade ? [`the data is upgraded from version ${series(from)} to ${series(to)}`] : [],
      onNew: shell(['set -e', ENTRIES, adopt], copy, directory),
      finish: [inServer(flavor, [finish], directory, isUpgrade && flavor === 'mariadb' ? 'upgrade' : '')],
    };
  },
  whyNoLog: (settings) => (settings.get('log_bin') === 'OFF' ? 'log_bin is off' : undefined),
  whyNoReplicas: 'an empty replica gets only what the binary logs still have',
});
