import type { Service } from '../service.ts';
import { type GtidSet, parseGtidPosition, parseGtidSet, union } from './gtid-set.ts';
import { serviceIn } from './service.ts';

export interface Coordinates {
  readonly file: string;
  readonly offset: number;
}

/** One connection of a replica to a source. */
export interface Channel {
  readonly host: string;
  /** The source's `Server.id`, as of the last connection. */
  readonly source: string;
  /** `Yes`, `No` or `Connecting`. */
  readonly receiver: string;
  readonly applier: string;
  /** The number of the receiver thread's last error. Error messages are not kept, because they may quote row data. */
  readonly receiverError: number;
  readonly applierError: number;
  /** False for a MariaDB replica that uses file and offset. */
  readonly usesGtids: boolean;
  readonly delayed: boolean;
  /** The names of its replication filters. */
  readonly filters: readonly string[];
  readonly retrieved: GtidSet;
  readonly read: Coordinates;
  readonly executed: Coordinates;
}

/** A row of `replication_group_members`. */
export interface GroupMember {
  readonly id: string;
  readonly host: string;
  readonly state: string;
  readonly role: string;
  readonly version: string;
}

/** The state of a MySQL or MariaDB server. */
export interface Server {
  /** MySQL's `server_uuid`, or MariaDB's `server_id`. */
  readonly id: string;
  readonly version: string;
  readonly format: string;
  readonly directory: string;
  readonly readOnly: boolean;
  /**
   * What blocks writes, such as `innodb_read_only` or a global read lock. The `read_only` setting is reported in
   * `readOnly` instead. A lock is reported only once a statement has waited MAX_STALL_MS for it.
   */
  readonly frozenBy: string | undefined;
  readonly service?: Service;
  readonly galera: boolean;
  /** Whether each transaction gets a GTID. */
  readonly hasGtids: boolean;
  /** The transactions that the server has logged. If the server is a source, its replicas should have all of them. */
  readonly logged: GtidSet;
  /** The transactions that the server has applied as a replica. */
  readonly applied: GtidSet;
  /** The server's binary logs, each with its end offset. */
  readonly logs: readonly Coordinates[];
  readonly channels: readonly Channel[];
  /** MariaDB only: the server's last GTID for each combination of domain and originating server. */
  readonly origins: readonly string[];
  /** MariaDB only: the number of replicas that are connected to this server. */
  readonly replicas: number | undefined;
  /** Present if the server's commits wait for semisynchronous replicas. */
  readonly semiSync?: { readonly needed: number; readonly clients: number; readonly fallsBack: boolean };
  /** True if the server is a semisynchronous replica. */
  readonly acknowledges: boolean;
  /** Present if Group Replication is configured, even if it is stopped. */
  readonly group?: { readonly singlePrimary: boolean; readonly view: readonly GroupMember[] };
}

type Row = Readonly<Record<string, string>>;

const ENTITIES: Row = { lt: '<', gt: '>', amp: '&', quot: '"' };
/** The header of an encrypted binary log counts towards the file's size, but not towards offsets within the log. */
const ENCRYPTION_HEADER_BYTES = 512;

/**
 * A write that waits longer than this counts as blocked. The value matches how long a primary waits for a
 * semisynchronous replica by default.
 */
const MAX_STALL_MS = 10_000;

const modern = (name: string): string => name.toLowerCase().replace('master', 'source').replace('slave', 'replica');

/**
 * Parses all rows of the client's XML output. Column names are converted to lower case and to MySQL 8.4's terms, so
 * `Master_Host` becomes `source_host`.
 */
function rowsOf(xml: string): readonly Row[] {
  return [...xml.matchAll(/<row>(.*?)<\/row>/gs)].map(([, row = '']) =>
    Object.fromEntries(
      [...row.matchAll(/<field name="([^"]*)">([^<]*)<\/field>/g)].map(([, name = '', value = '']) => [
        modern(name),
        value.replace(/&(\w+);/g, (whole, entity) => ENTITIES[entity] ?? whole),
      ]),
    ),
  );
}

const FILTER = /^replicate_(wild_)?(do|ignore)_(db|table|domain_ids)$/;

const channelOf = (row: Row): Channel => ({
  host: row.source_host ?? '',
  source: row.source_uuid ?? row.source_server_id ?? '',
  receiver: row.replica_io_running ?? '',
  applier: row.replica_sql_running ?? '',
  receiverError: Number(row.last_io_errno ?? 0),
  applierError: Number(row.last_sql_errno ?? 0),
  usesGtids: row.using_gtid !== 'No',
  delayed: Number(row.sql_delay) > 0,
  filters: Object.keys(row).filter((name) => FILTER.test(name) && row[name] !== ''),
  retrieved: union(parseGtidSet(row.retrieved_gtid_set ?? ''), parseGtidPosition(row.gtid_io_pos ?? '')),
  read: { file: row.source_log_file ?? '', offset: Number(row.read_source_log_pos) },
  executed: { file: row.relay_source_log_file ?? '', offset: Number(row.exec_source_log_pos) },
});

/**
 * Returns the data format of a server version. That is normally the release series, such as 8.4. For MySQL 8.0 before
 * 8.0.34 it is the full version, because any of those releases could change the format.
 */
function formatOf(version: string): string {
  const [major, minor, patch] = version.split('.');
  return major === '8' && minor === '0' && Number(patch) < 34 ? version : `${major}.${minor}`;
}

/** Reads the semisynchronous replication settings. `needed` defaults to 1, as MariaDB always waits for one replica. */
const semiSyncOf = (variables: Row): NonNullable<Server['semiSync']> => ({
  needed: Number(variables.rpl_semi_sync_source_wait_for_replica_count ?? 1),
  clients: Number(variables.rpl_semi_sync_source_clients),
  fallsBack:
    [variables.rpl_semi_sync_source_status, variables.rpl_semi_sync_source_wait_no_replica].includes('OFF') ||
    Number(variables.rpl_semi_sync_source_timeout) <= MAX_STALL_MS,
});

/** Parses the output of status.sh. */
export function parseServer(xml: string): Server {
  const rows = rowsOf(xml);
  const having = (column: string): readonly Row[] => rows.filter((row) => column in row);
  const variables: Row = Object.fromEntries(
    having('variable_name').map((row) => [modern(row.variable_name ?? ''), row.value ?? '']),
  );
  const [own] = having('version');
  const version = /^[\d.]+/.exec(own?.version ?? '')?.[0];
  if (own === undefined || version === undefined || variables.server_id === undefined || !/<\/resultset>\s*$/.test(xml))
    throw new Error('the answer of the server is incomplete');
  const executed = parseGtidSet(own.gtid_executed ?? '');
  const view = having('member_state').map((row) => ({
    ...{ id: row.member_id ?? '', host: row.member_host ?? '', state: row.member_state ?? '' },
    ...{ role: row.member_role ?? '', version: row.member_version ?? '' },
  }));
  const singlePrimary = variables.group_replication_single_primary_mode === 'ON';
  return {
    id: variables.server_uuid ?? variables.server_id,
    version,
    format: formatOf(version),
    directory: (variables.datadir ?? '').replace(/\/$/, ''),
    readOnly: !/^(0|OFF)$/.test(variables.read_only ?? ''),
    frozenBy:
      Number(having('locked_seconds')[0]?.locked_seconds) * 1000 >= MAX_STALL_MS
        ? 'a global read lock'
        : ['tx_read_only', 'transaction_read_only', 'innodb_read_only'].find((name) => variables[name] === 'ON'),
    service: serviceIn(xml),
    galera: variables.wsrep_on === 'ON',
    hasGtids: (variables.gtid_mode ?? variables.log_bin) === 'ON',
    logged: union(executed, parseGtidPosition(own.gtid_binlog_pos ?? '')),
    applied: union(executed, parseGtidPosition(own.gtid_replica_pos ?? '')),
    logs: having('log_name').map((row) => ({
      file: row.log_name ?? '',
      offset: Number(row.file_size) - (row.encrypted === 'Yes' ? ENCRYPTION_HEADER_BYTES : 0),
    })),
    channels: having('source_host')
      .filter((row) => !row.channel_name?.startsWith('group_replication_'))
      .map(channelOf),
    origins: `${own.gtid_binlog_state},${own.gtid_replica_pos}`.match(/\d+-\d+-\d+/g) ?? [],
    replicas: variables.replicas_connected === undefined ? undefined : Number(variables.replicas_connected),
    acknowledges: variables.rpl_semi_sync_replica_status === 'ON',
    ...(variables.rpl_semi_sync_source_enabled === 'ON' && { semiSync: semiSyncOf(variables) }),
    ...(variables.group_replication_group_name && { group: { singlePrimary, view } }),
  };
}
