import { WORKERS } from '../../background-work.ts';
import type { Description } from '../../migration-driver.ts';
import {
  type Adoption,
  type DescribedServer,
  downgradeObjections,
  type MigrationDriver,
} from '../../migration-driver.ts';
import { assignAll, ENTRIES, shell } from '../../shell/script.ts';
import { inEachDatabase, inServer } from '../backup.ts';
import { psql } from '../login.ts';
import { CONVERSION, converter, DEDUPLICATED_SQL, type Server, servingOld } from '../upgrade/converter.ts';
import SERVER_SQL from '../upgrade/server.sql?raw' with { type: 'text' };
import { REINDEX_SQL, sortOrder } from '../upgrade/sort-order.ts';
import USER from '../upgrade/user.sh?raw' with { type: 'text' };
import adopt from './adopt.sh?raw' with { type: 'text' };
import CONFIGURATION_SQL from './configuration.sql?raw' with { type: 'text' };
import describe from './describe.sh?raw' with { type: 'text' };
import describeDatabase from './describe-database.sql?raw' with { type: 'text' };
import describeServer from './describe-server.sql?raw' with { type: 'text' };
import { CONTENTS_SQL, postgresqlDump } from './dump.ts';
import finish from './finish.sh?raw' with { type: 'text' };
import type { HostRule } from './host-rules.ts';
import { whyMoreOpen } from './host-rules.ts';
import logIn from './log-in.sh?raw' with { type: 'text' };

/** The answer to configuration.sql. */
interface Configuration {
  readonly settings: readonly string[];
  readonly preloaded: string;
  readonly rules: string;
  readonly mappings: string;
}

/** Each connection would warn of the collation's version, and no standby is there to confirm a commit. */
const QUIETLY = 'PGOPTIONS=-c client_min_messages=error -c synchronous_commit=local';

const majorOf = ({ description }: DescribedServer): string => /\d+/.exec(description.version)?.[0] ?? '';
const hostRulesIn = ({ detail }: Description): readonly HostRule[] => JSON.parse(detail.get('host rules') ?? '[]');
const withoutComments = (text: string): string => text.replace(/^\s*#.*\n?/gm, '');

async function adoption(from: DescribedServer, to: DescribedServer, copy: string): Promise<Adoption> {
  const [has, gets] = [majorOf(from), majorOf(to)];
  const primary = from.member;
  const server = (await primary.json(psql(SERVER_SQL))) as Server;
  const configuration = (await primary.json(psql(CONFIGURATION_SQL))) as Configuration;
  const [before, after] = [
    await primary.text(sortOrder.libraries(has)),
    await to.member.text(sortOrder.libraries(gets)),
  ];
  const whyReindexed = sortOrder.whyOther((await primary.text(sortOrder.providers)).split('\n'), before, after);
  const isUpgrade = Number(gets) > Number(has);
  const hasOtherLibraries = before === '' || before !== after;
  const isOtherRelease = from.description.version !== to.description.version;
  const repairs = [...(hasOtherLibraries ? [REINDEX_SQL] : []), ...(isOtherRelease ? [DEDUPLICATED_SQL] : [])];
  const variables = assignAll({
    major: gets,
    copy,
    target: to.description.directory,
    SUPERUSER: server.superuser,
    SHARED_SETTINGS: server.settings,
    SETTINGS: configuration.settings.join('\n'),
    PRELOADED: configuration.preloaded,
    RULES: withoutComments(configuration.rules),
    MAPPINGS: withoutComments(configuration.mappings),
    WORKERS: WORKERS.join(' '),
  });
  return {
    objections: isUpgrade
      ? await converter.objections({ primary, from: has, to: gets })
      : downgradeObjections(from, to, 1),
    notes: [
      ...(isUpgrade ? [`pg_upgrade converts the data from version ${has} to ${gets}`] : []),
      ...(whyReindexed ? [`indexes on text are rebuilt for ${to.image}, because ${whyReindexed}`] : []),
    ],
    serveOld: isUpgrade ? servingOld(has) : undefined,
    onNew: shell(
      ['set -e', USER, ENTRIES, variables, 'convert() (', ...(isUpgrade ? CONVERSION : [':']), ')', adopt],
      gets,
    ),
    finish: [
      ...(isUpgrade ? [] : repairs).map((sql) => ['env', QUIETLY, ...inEachDatabase(sql)]),
      inServer([ENTRIES, finish]),
    ],
    shutDown: shell(['kill -INT "$(head -n 1 "$1/postmaster.pid")"'], to.description.directory),
  };
}

export const postgresqlMigration: MigrationDriver = {
  resultSettings:
    /^(TimeZone|DateStyle|IntervalStyle|search_path|bytea_output|standard_conforming_strings|default_transaction_isolation|default_text_search_config|array_nulls|transform_null_equals)$/,
  describe: inServer([assignAll({ SERVER_SQL: describeServer, DATABASE_SQL: describeDatabase }), describe]),
  logIn: (user, address) => shell([logIn], user, address),
  contents: inEachDatabase(`select current_database() as label, 'derived' as of_extension \\gset\n${CONTENTS_SQL}`),
  adoption,
  whyMoreOpen: (from, to) => whyMoreOpen(hostRulesIn(from), hostRulesIn(to)),
  whyNoLog: (settings) => (settings.get('wal_level') === 'minimal' ? 'wal_level is minimal' : undefined),
  setsUpReplica: /pg_basebackup|primary_conninfo|replication_mode|(master|primary)_host/i,
  dump: postgresqlDump,
};
