import type { DataProfile } from '../profile.ts';
import { shell } from '../shell/script.ts';

/**
 * Positions are GTID sequence numbers, summed over their domains, because `Seconds_Behind_Master` is 0 while the I/O thread lags.
 * A replica that uses file and offset reports no position. A read-only server that does not replicate has no role.
 * https://mariadb.com/kb/en/gtid/
 */
const MARIADB = `set -e
export MYSQL_PWD="\${MARIADB_ROOT_PASSWORD:-$MYSQL_ROOT_PASSWORD}"
[ -z "$MARIADB_ROOT_PASSWORD_FILE" ] || MYSQL_PWD=$(cat "$MARIADB_ROOT_PASSWORD_FILE")
said=$(mariadb -uroot --vertical -e "show all slaves status; select @@version version, @@read_only locked, @@log_bin logs,
  @@gtid_binlog_pos written, @@gtid_slave_pos applied,
  (select variable_value from information_schema.global_variables where variable_name = 'wsrep_on') galera")
printf '%s\\n' "$said" | awk '
  function sum(ids, parts, n, all) { for (n = split(ids, parts, "[-,]"); n > 0; n -= 3) all += parts[n]; return all + 0 }
  { is[$1] = $2 }
  END {
    if (is["galera:"] == "ON") { print "this profile does not support Galera, where every member accepts writes" > "/dev/stderr"; exit 1 }
    print "version:" is["version:"]
    if ("Master_Host:" in is) {
      print "role:follower"
      if (is["Using_Gtid:"] == "No") exit
      applied = sum(is["applied:"]); received = sum(is["Gtid_IO_Pos:"])
    } else {
      if (is["locked:"] ~ /^(0|OFF)$/) print "role:leader"
      if (is["logs:"] != 1) exit
      applied = sum(is["written:"])
    }
    printf "received:%.0f\\napplied:%.0f\\n", (received > applied ? received : applied), applied
  }'`;

export const mariadb: DataProfile = {
  name: 'mariadb',
  images: ['mariadb'],
  unit: 'transactions',
  votes: false,
  observe: [
    {
      exec: { command: shell([MARIADB]) },
      facts: {
        role: { match: '^role:(\\w+)' },
        received: { match: '^received:(\\d+)' },
        applied: { match: '^applied:(\\d+)' },
        version: { match: '^version:([\\d.]+)' },
        format: { match: '^version:(\\d+\\.\\d+)' },
      },
    },
  ],
};
