import { attemptWith, type ClientDriver, READ_ONLY } from '../../client-driver.ts';
import { shell } from '../../shell/script.ts';
import { mysqlAccounts } from '../accounts/index.ts';
import { type Flavor, loginTo } from '../client.ts';

const ATTEMPT = `export MYSQL_PWD="$to_password"
report bounded "$(command -v "$1" || echo mysql)" --no-defaults --protocol=tcp --host="$to_host" --port="$to_port" \\
--user="\${to_user:-root}" \${to_database:+"--database=$to_database"} --connect-timeout=5 --batch --skip-column-names \\
-e "SELECT '${READ_ONLY}read_only is on' FROM DUAL WHERE @@read_only NOT IN ('0', 'OFF')"`;

const LOCKABLE: Readonly<Record<Flavor, string>> = {
  mariadb: "SELECT 'lockable *' FROM DUAL WHERE @@max_password_errors < 4294967295",
  // Connection Control, as a plugin or a component, also counts the failures of unknown accounts.
  mysql: `SELECT CONCAT('lockable ', user) FROM mysql.user WHERE user_attributes LIKE '%Password_locking%';
SELECT 'delayed *' FROM performance_schema.global_variables WHERE variable_name LIKE '%connection_control_failed_connections_threshold' AND variable_value > 0`,
};
const RESTRICTIONS = `SELECT CONCAT('lockable ', user) FROM mysql.user WHERE plugin REGEXP 'pam|ldap|gssapi|kerberos';
SELECT CONCAT('local ', user) FROM mysql.user GROUP BY user HAVING SUM(INSTR(host, '%') + INSTR(host, '/') > 0 AND ssl_type IN ('', 'ANY')) = 0`;

export const clientFor = (flavor: Flavor): ClientDriver => ({
  port: 3306,
  schemes: /^(jdbc:)?(mysql2?|mariadb)(\+\w+)?$/,
  // The third account is for replication.
  conventions: mysqlAccounts.conventions.slice(0, 2),
  databases: ['MARIADB_DATABASE', 'MYSQL_DATABASE'],
  needsHandshake: true,
  triesFromClients: true,
  attempt: (session, from, attempt) => attemptWith([ATTEMPT], session, from, attempt, flavor),
  restrictions: shell([...loginTo(flavor), 'sql -e "$1"'], `${LOCKABLE[flavor]}; ${RESTRICTIONS}`),
  errors: {
    inconclusive: /ERROR (2026|2059|2061|3159)\b/,
    rejected: /\b(1045|1698)\b.*Access denied/,
    server: /ERROR [134]\d{3}\b|ERROR 2002 .*\b1\d{3} - /,
  },
  mayBeUnused: /ERROR (1044|1049)\b|not allowed to connect/,
});
