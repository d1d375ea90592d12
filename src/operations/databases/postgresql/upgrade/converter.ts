// Converts a data directory to a new major version with pg_upgrade.

import type { ConversionSource, Converter, Recipe } from '../../converter.ts';
import { assignAll, compact, shell } from '../../shell/script.ts';
import { SCHEMAS_SQL } from '../backup.ts';
import { CONVENTIONS } from '../images.ts';
import { CLONES_PRIMARY } from '../index.ts';
import { psql } from '../login.ts';
import analyzeSql from './analyze.sql?raw' with { type: 'text' };
import CALL from './call.sh?raw' with { type: 'text' };
import CONVERT from './convert.sh?raw' with { type: 'text' };
import deduplicatedSql from './deduplicated.sql?raw' with { type: 'text' };
import INITDB_SQL from './initdb.sql?raw' with { type: 'text' };
import { type Layout, layoutOf, withLayout } from './layout.ts';
import { type LogicalState, logicalObjections } from './logical.ts';
import PLAIN_NAMES_SQL from './plain-names.sql?raw' with { type: 'text' };
import { objectsInTheWay } from './rejected.ts';
import SERVE from './serve.sh?raw' with { type: 'text' };
import SERVER_SQL from './server.sql?raw' with { type: 'text' };
import { REINDEX_SQL } from './sort-order.ts';
import USER from './user.sh?raw' with { type: 'text' };

export const ANALYZE_SQL: string = SCHEMAS_SQL + analyzeSql;
export const DEDUPLICATED_SQL: string = SCHEMAS_SQL + deduplicatedSql;
const TABLES_SQL = `select current_database(), nspname, relname, pg_relation_size(c.oid)
  from pg_class c join pg_namespace n on n.oid = relnamespace
  where relkind in ('r', 'm') and relpersistence <> 't' and nspname not in ('pg_catalog', 'information_schema') order by 2, 3`;

/** The scripts that follow user.sh. convert.sh lists their arguments. */
export const CONVERSION: readonly string[] = [
  CONVENTIONS,
  assignAll({ CALL, TABLES_SQL, INITDB_SQL, PLAIN_NAMES_SQL, REINDEX_SQL, DEDUPLICATED_SQL, ANALYZE_SQL }),
  CONVERT,
];
export const servingOld = (major: string): readonly string[] => ['sh', '-c', compact(USER + SERVE), 'sh', major];

/** The answer to server.sql. */
export interface Server extends LogicalState {
  readonly superuser: string;
  /** Lines of postgresql.conf. */
  readonly settings: string;
  readonly standbys: number;
  readonly archives: boolean;
}

function risksOf(
  { before, after, isPinned }: Layout,
  { standbys, archives }: Server,
  replicas: number,
): readonly string[] {
  const mount = after.mount === before.mount ? '' : `, with the volume mounted at ${after.mount}`;
  return [
    ...(standbys > replicas
      ? ['a standby or WAL receiver outside this StatefulSet is connected, and has to be set up again']
      : []),
    ...(archives
      ? ["the database gets a new system identifier, which your archive_command's tool has to be told"]
      : []),
    ...(isPinned
      ? [`PGDATA will be ${after.data}${mount}. Your manifests must say the same, or an empty database may start`]
      : []),
  ];
}

const outcomeOf: Recipe['outcomeOf'] = (printed) => {
  const [, error] = /^unanalyzed (.*)/m.exec(printed) ?? [];
  const [, from, to] = /^conversion (\S+) (\S+)/m.exec(printed) ?? [];
  return {
    changedId: from && to ? { from, to } : undefined,
    identity: /^identity (\S+)/m.exec(printed)?.[1],
    warning: error && `some tables have no statistics. Fix this error, and run ANALYZE: ${error}`,
  };
};

const objections: Converter['objections'] = async (source) => [
  ...logicalObjections((await source.primary.json(psql(SERVER_SQL))) as Server, source.from),
  ...(await objectsInTheWay(source)),
];

async function inspect(source: ConversionSource): Promise<Recipe> {
  const { primary, files, from, to, image, replicas, dataPath, isFromChart } = source;
  const server = (await primary.json(psql(SERVER_SQL))) as Server;
  const layout = layoutOf(files, { from, to, pgdata: dataPath, isFromChart });
  return {
    objections: await objections(source),
    risks: risksOf(layout, server, replicas),
    serveOld: servingOld(from),
    printVersion: shell([USER, 'pg_upgrade --version'], to),
    convert: shell(
      ['set -e', USER, ...CONVERSION],
      to,
      layout.before.data,
      layout.final,
      server.superuser,
      server.settings,
    ),
    outcomeOf,
    adapt: (container) => withLayout(container, image, layout),
  };
}

export const converter: Converter = {
  product: 'PostgreSQL',
  tool: 'pg_upgrade',
  clonesPrimary: CLONES_PRIMARY,
  objections,
  inspect,
};
