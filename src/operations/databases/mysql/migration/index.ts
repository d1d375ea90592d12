import { type DescribedServer, downgradeObjections, type MigrationDriver } from '../../migration-driver.ts';
import { assign, ENTRIES, shell } from '../../shell/script.ts';
import { seriesOf } from '../../upgrade-paths.ts';
import count from '../backup/count.sh?raw' with { type: 'text' };
import { inServer } from '../backup/scripts.ts';
import type { Flavor } from '../client.ts';
import adopt from './adopt.sh?raw' with { type: 'text' };
import describe from './describe.sh?raw' with { type: 'text' };
import finish from './finish.sh?raw' with { type: 'text' };
import logIn from './log-in.sh?raw' with { type: 'text' };

const series = ({ description }: DescribedServer): string | undefined => seriesOf(description.version, { parts: 2 });

export const migrationFor = (flavor: Flavor): MigrationDriver => ({
  // Existing databases keep their character set and collation, so the server's defaults for them are not here.
  resultSettings: /^((system_)?time_zone|(tx|transaction)_isolation|sql_mode|event_scheduler)$/,
  describe: inServer(flavor, [describe]),
  logIn: (user, address) => shell([assign('flavor', flavor), logIn], user, address),
  contents: inServer(
    flavor,
    [String.raw`row() { printf 'holds\ttable %s\t%s %s\n' "$1" "$2" "$5"; }`, count],
    '',
    'true',
  ),
  async adoption(from, to, copy) {
    const { directory } = to.description;
    const isUpgrade = series(from) !== series(to);
    return {
      objections: downgradeObjections(from, to, 2),
      notes: isUpgrade ? [`the data is upgraded from version ${series(from)} to ${series(to)}`] : [],
      onNew: shell(['set -e', ENTRIES, adopt], copy, directory),
      finish: [inServer(flavor, [finish], directory, isUpgrade && flavor === 'mariadb' ? 'upgrade' : '')],
    };
  },
  whyNoReplicas: 'an empty replica gets only what the binary logs still have',
});
