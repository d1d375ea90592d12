// Turns the rows of settings.sh into the SQL that makes a loaded server a replica.
import type { Settings } from '../../restart/seeder.ts';
import type { Flavor } from '../client.ts';

/** The options of CHANGE MASTER that take a text, by the column of SHOW REPLICA STATUS in lower case. */
const TEXTS: Readonly<Record<string, string>> = {
  source_host: 'HOST',
  source_user: 'USER',
  password: 'PASSWORD',
  source_ssl_ca_file: 'SSL_CA',
  source_ssl_ca_path: 'SSL_CAPATH',
  source_ssl_cert: 'SSL_CERT',
  source_ssl_key: 'SSL_KEY',
  source_ssl_cipher: 'SSL_CIPHER',
  source_ssl_crl: 'SSL_CRL',
  source_ssl_crlpath: 'SSL_CRLPATH',
};
const NUMBERS: Readonly<Record<string, string>> = {
  source_port: 'PORT',
  connect_retry: 'CONNECT_RETRY',
  source_retry_count: 'RETRY_COUNT',
  source_ssl_allowed: 'SSL',
  source_ssl_verify_server_cert: 'SSL_VERIFY_SERVER_CERT',
};

/**
 * A row without a relay log makes MySQL start its channel with new relay logs. Without any row, it would not start the
 * channel. Resetting the channel keeps the temporary server from writing its own relay log there as it stops.
 */
const FORGET_RELAY_LOG = `CREATE TEMPORARY TABLE mysql.perdure_source SELECT * FROM mysql.slave_master_info;
CREATE TEMPORARY TABLE mysql.perdure_relay SELECT * FROM mysql.slave_relay_log_info;
UPDATE mysql.perdure_relay SET relay_log_name = NULL, relay_log_pos = NULL, master_log_name = NULL, master_log_pos = NULL,
  sql_delay = NULL, number_of_workers = NULL, id = NULL;
RESET REPLICA ALL;
REPLACE INTO mysql.slave_master_info SELECT * FROM mysql.perdure_source;
REPLACE INTO mysql.slave_relay_log_info SELECT * FROM mysql.perdure_relay;`;

const quoted = (text: string): string => `'${text.replace(/['\\]/g, '$&$&')}'`;

const columnsOf = (settings: Settings): ReadonlyMap<string, string> =>
  new Map(settings.map(([name = '', ...rest]) => [name.toLowerCase().replace('master', 'source'), rest.join('\t')]));

const numberIn = (value: string): number => (value === 'Yes' ? 1 : Number.parseInt(value, 10) || 0);

function connectionOptions(columns: ReadonlyMap<string, string>, prefix: string): readonly string[] {
  return [...columns].flatMap(([name, value]) => {
    if (value === '') return [];
    if (name in TEXTS) return `${prefix}_${TEXTS[name]} = ${quoted(value)}`;
    if (name in NUMBERS) return `${prefix}_${NUMBERS[name]} = ${numberIn(value)}`;
    return name === 'get_source_public_key' ? `GET_SOURCE_PUBLIC_KEY = ${numberIn(value)}` : [];
  });
}

/** `position` is "FILE|OFFSET|GTIDS", as position.sh prints it. */
function channelSql(flavor: Flavor, position: string, link: Settings): string {
  const [file = '', offset = '', gtids = ''] = position.split('|');
  const columns = columnsOf(link);
  const prefix = flavor === 'mariadb' ? 'MASTER' : 'SOURCE';
  const options = connectionOptions(columns, prefix).join(', ');
  const byFile = `${prefix}_LOG_FILE = ${quoted(file)}, ${prefix}_LOG_POS = ${Number(offset)}`;
  if (flavor === 'mariadb') {
    const start =
      columns.get('using_gtid') === 'No' ? `MASTER_USE_GTID = no, ${byFile}` : 'MASTER_USE_GTID = slave_pos';
    return `SET GLOBAL gtid_slave_pos = ${quoted(gtids)};\nCHANGE MASTER TO ${options}, ${start};`;
  }
  const change = `CHANGE REPLICATION SOURCE TO ${options}`;
  if (file !== '') return `${change}, ${byFile};`;
  return `SET GLOBAL gtid_purged = ${quoted(gtids)};\n${change}, SOURCE_AUTO_POSITION = 1;\n${FORGET_RELAY_LOG}`;
}

/**
 * The input of follow.sh. Plugins, such as that of a semisynchronous replica, may come from another replica. Persisted
 * settings may not, because they can include the server's ID.
 */
export function followingInput(flavor: Flavor, position: string, link: Settings, own: Settings): string {
  const plugins = [...link, ...own]
    .filter(([kind]) => kind === 'plugin')
    .map(([, name = '', library = '']) => `REPLACE INTO mysql.plugin VALUES (${quoted(name)}, ${quoted(library)});`);
  const persisted = columnsOf(own).get('persisted') ?? '';
  // MySQL forgets a file position together with the relay log, so that log must then have the name that the member uses.
  const relay = position.startsWith('|') ? '' : (columnsOf([...link, ...own]).get('relay') ?? '');
  return [persisted, relay, 'SET NAMES utf8mb4;', ...new Set(plugins), channelSql(flavor, position, link), ''].join(
    '\n',
  );
}
