// Finds database settings that a restart would change. A restarted server reads its configuration again, which may
// differ from the settings that the server is running with now.
import { listed } from '../../base/text.ts';
import { type Flavor, loginTo } from '../../databases/mysql/client.ts';
import { psql } from '../../databases/postgresql/login.ts';
import { LOGIN as REDIS_LOGIN } from '../../databases/redis/login.ts';
import { shell } from '../../databases/shell/script.ts';

export interface SideEffects {
  /** Differences that can lose data or keep a member from starting. */
  readonly dangers: readonly string[];
  readonly notes: readonly string[];
}

interface SettingsCheck {
  readonly command: readonly string[];
  /** `declared` reads the text of the workload's manifests. */
  judge(printed: string, member: string, declared: () => Promise<string>): SideEffects | Promise<SideEffects>;
}

const postgresql: SettingsCheck = {
  command: psql(`select distinct coalesce(name, error) from pg_file_settings left join pg_settings using (name)
    where error is not null and coalesce(source, '') not in ('command line', 'override')
    union all select '!would not start again, because the file of ' || name || ' is missing' from pg_settings
      where name in ('ssl_cert_file', 'ssl_key_file', 'ssl_ca_file') and setting <> '' and current_setting('ssl')::bool
        and (pg_stat_file(setting, true)).size is null
    union all select '!would start in recovery, because its data directory has ' || f
      from unnest('{standby.signal,recovery.signal,backup_label}'::text[]) f
      where not pg_is_in_recovery() and (pg_stat_file(f, true)).size is not null
    union all select '!has not reloaded ' || f || ' since it was edited, so a restart applies untried changes'
      from (select sourcefile from pg_file_settings union select current_setting('hba_file')) files (f)
      where (pg_stat_file(f, true)).modification > pg_conf_load_time()`),
  judge(printed, member) {
    const lines = printed.split('\n').filter(Boolean);
    const names = lines.filter((line) => !line.startsWith('!'));
    const dangers = lines.filter((line) => line.startsWith('!')).map((line) => `${member} ${line.slice(1)}`);
    if (names.length > 0)
      dangers.push(`a restart of ${member} applies untried changes to ${listed(names)}; see pg_file_settings`);
    return { notes: [], dangers };
  },
};

/** Prints the command statistics. If users were set at run time, also prints those that the server's own files lack. */
const REDIS_CHANGES = `stats=$(cli INFO commandstats) || exit 1
printf '%s\\n' "$stats"
case $stats in *cmdstat_acl:* | *'cmdstat_acl|setuser:'*) ;; *) exit 0 ;; esac
users=$(cli CONFIG GET aclfile 2>/dev/null | sed -n 2p)
settings=$(cli INFO server | tr -d '\\r' | sed -n 's/^config_file://p')
cli ACL USERS | while read -r user; do
  grep -qsF -e "user $user " "$users" "$settings" </dev/null || echo "unsaved $user"
done`;

/** Prints "short" if the append-only files have fewer bytes than the server has written to them. */
const REDIS_LOG = `written() { cli INFO persistence | tr -d '\\r' | sed -n 's/^aof_current_size://p'; }
setting() { cli CONFIG GET "$1" 2>/dev/null | sed -n 2p; }
before=$(written)
if [ "\${before:-0}" != 0 ]; then
  directory=$(setting dir) folder=$(setting appenddirname)
  if [ -n "$folder" ]; then set -- "$directory/$folder"/*; else set -- "$directory/$(setting appendfilename)"; fi
  if [ -f "$1" ] && [ -r "$1" ] && sizes=$(stat -Lc %s "$@" 2>/dev/null); then
    found=0
    for size in $sizes; do found=$((found + size)); done
    [ "$found" -ge "$before" ] || [ "$found" -ge "$(written)" ] || echo short
  fi
fi`;

const redis: SettingsCheck = {
  command: shell([...REDIS_LOGIN, REDIS_LOG, REDIS_CHANGES]),
  async judge(printed, member, declared) {
    const unsaved = [...printed.matchAll(/^unsaved (?!default$)(\S+)$/gm)].map(([, user]) => user!);
    const text = unsaved.length === 0 ? '' : await declared();
    const known = [...text.matchAll(/user[\s"',\\]+([^\s"',\\]+)/gi)].map(([, user]) => user);
    const dropped = unsaved.filter((user) => !known.includes(user));
    return {
      dangers: [
        ...(/^short$/m.test(printed)
          ? [
              `the append-only file of ${member} lacks some of what was written to it. Run BGREWRITEAOF before a restart`,
            ]
          : []),
        ...dropped.map((user) => `a restart of ${member} drops the user ${user}, which its configuration lacks`),
      ],
      notes: /^cmdstat_(config\|set|acl\|setuser|acl):/m.test(printed)
        ? [
            `${member} was changed by CONFIG SET or ACL SETUSER. A restart drops the settings, users and passwords that its configuration lacks`,
          ]
        : [],
    };
  },
};

/** Failover and replication tools set these themselves, after every start. */
const MANAGED = /^((super_)?read_only|offline_mode|gtid_.*|wsrep_.*|group_replication_.*|rpl_semi_sync_.*|clone_.*)$/;

const SET_GLOBALLY = {
  mariadb: "SELECT LOWER(variable_name) FROM information_schema.system_variables WHERE global_value_origin = 'SQL'",
  mysql: `SELECT variable_name FROM performance_schema.variables_info WHERE variable_source = 'DYNAMIC'
    AND variable_name IN (SELECT variable_name FROM performance_schema.global_variables)
    AND variable_name NOT IN (SELECT variable_name FROM performance_schema.persisted_variables)`,
};

const mysql = (flavor: Flavor): SettingsCheck => ({
  command: shell([...loginTo(flavor), `sql -e "$1" 2>/dev/null || echo '?'`], SET_GLOBALLY[flavor]),
  judge(printed, member) {
    const names = printed.split('\n').filter((name) => name !== '' && !MANAGED.test(name));
    if (names.includes('?'))
      return { dangers: [], notes: [`it is not known whether a restart of ${member} undoes a SET GLOBAL`] };
    // Without its filters, a replica applies changes to rows that it lacks, and stops.
    const filters = names.filter((name) => /^replicate_.*_(db|table)$/.test(name));
    const undone = (which: readonly string[]): readonly string[] =>
      which.length === 0
        ? []
        : [`a restart of ${member} undoes SET GLOBAL for ${listed(which)}, unless its configuration has the same`];
    return { dangers: undone(filters), notes: undone(names.filter((name) => !filters.includes(name))) };
  },
});

/** Keyed by profile name. */
export const SETTINGS_CHECKS: Readonly<Record<string, SettingsCheck>> = {
  postgresql,
  patroni: postgresql,
  mysql: mysql('mysql'),
  mariadb: mysql('mariadb'),
  redis,
  'redis-cluster': redis,
};
