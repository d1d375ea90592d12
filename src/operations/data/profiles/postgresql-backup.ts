import type { BackupProfile } from '../backup-profile.ts';
import { shell } from '../shell/script.ts';

/** A base backup with the log that makes it whole, as one archive. https://www.postgresql.org/docs/current/app-pgbasebackup.html */
const SAVE = 'exec pg_basebackup -w --pgdata=- --format=tar --wal-method=fetch --checkpoint=fast';

/** A member made of it leads: it is the first of a new set. What stands in postgresql.auto.conf goes before other files. */
const LOAD = `umask 077; mkdir -p "$PGDATA"; [ -z "$(ls -A "$PGDATA")" ]; cd "$PGDATA"
tar -xf -; rm -f standby.signal recovery.signal
touch postgresql.auto.conf
sed -i -E '/^ *(archive_mode|archive_cleanup_command|primary_conninfo|primary_slot_name|recovery_(target|end|min))/d' postgresql.auto.conf
echo "archive_mode = 'off'" >> postgresql.auto.conf
[ ! -e patroni.dynamic.json ] || sed -i 's/"pause": *true/"pause": false/' patroni.dynamic.json
sync`;

/**
 * Commits a transaction that changes no data: recovery knows of time only by commits, and stops at a moment only when it meets a later
 * one. The restore point makes the commit wait for the disk.
 */
const MARK = `exec psql -XAtqw -v ON_ERROR_STOP=1 -d postgres <<'SQL'
set synchronous_commit = local;
select to_char(now() at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"') as time,
  pg_create_restore_point('perdure') - '0/0' as marked, txid_current() \\gset
select json_build_object(
  'database', (select to_hex(system_identifier) from pg_control_system()),
  'time', :'time', 'marked', :marked, 'position', flushed - '0/0', 'term', ('x' || timeline)::bit(32)::int,
  'termEnds', (select coalesce(json_object_agg(line[1], line[2]::pg_lsn - '0/0'), '{}')
    from regexp_matches(pg_read_file('pg_wal/' || timeline || '.history', 0, 100000000, true), '^(\\d+)\\t(\\S+)', 'gn') line),
  'oldest', (select min((('x' || substr(name, 9, 8))::bit(32)::bigint << 32) + ('x' || right(name, 8))::bit(32)::bigint * size)
    from pg_ls_waldir() where name ~ '^[0-9A-F]{24}$'),
  'keeps', pg_size_bytes(current_setting('wal_keep_size')))
from pg_current_wal_flush_lsn() flushed, left(pg_walfile_name(flushed), 8) timeline;
SQL`;

/**
 * Pages of pg_wal, each run of them after a line "FILE FILE-SIZE BLOCK-SIZE FIRST-BLOCK BLOCKS". No segment is closed for it, so a quiet
 * database writes next to nothing. The first segment of a timeline begins with a copy of its parent's, and is sent from its start.
 */
const SAVE_LOG = `had=$1 at=$2 term=$3 to=$4
size=$(psql -XAtqw -d postgres -c "select pg_size_bytes(current_setting('wal_segment_size'))")
cd "$PGDATA/pg_wal"
history=/dev/null
if [ "$term" -gt 1 ]; then
  history=$(printf %08X.history "$term"); bytes=$(wc -c < "$history")
  echo "$history $bytes $bytes 0 1"; cat "$history"
fi
while [ "$at" -lt "$to" ]; do
  start=$((at / size * size)); next=$((start + size)); timeline=
  while read -r parent end _; do
    case $parent in [0-9]*) ;; *) continue ;; esac
    if [ $(((0x\${end%/*} << 32) + 0x\${end#*/})) -lt $next ]; then timeline=; else : "\${timeline:=$parent}"; fi
  done < "$history"
  [ "\${timeline:=$term}" -le "$had" ] || at=$start
  file=$(printf %08X%08X%08X "$timeline" $((start >> 32)) $((start % 4294967296 / size)))
  first=$(((at - start) / 8192)); count=$((((to < next ? to : next) - start + 8191) / 8192 - first))
  echo "$file $size 8192 $first $count"
  # A segment is renamed before it is written again.
  dd if="$file" bs=8192 skip=$first count=$count status=none && [ -e "$file" ] ||
    { echo "pg_wal/$file is gone: raise wal_keep_size, and take a new backup" >&2; exit 1; }
  at=$next
done`;

const LOAD_LOG = `umask 077; cd "$PGDATA/pg_wal"
while read -r file size block first count; do
  case $file in */*) echo "$file is no file of the log" >&2; exit 1 ;; esac
  dd of="$file" bs="$block" seek="$first" count="$count" iflag=fullblock conv=notrunc status=none
  truncate -s "$size" "./$file"
done`;

/**
 * In single-user mode, where nothing listens, archives or subscribes. The configuration may name files that only a member has, so
 * what recovery needs of it is taken from the control file. Before version 13 a member recovers when it starts.
 */
const RECOVER = `cd "$PGDATA"
[ "$(cut -d. -f1 PG_VERSION)" -ge 13 ] || { echo '{}'; exit; }
control() { LC_ALL=C TZ=UTC pg_controldata . | sed -n "s/^$1: *//p"; }
checkpoint=$(control 'Time of latest checkpoint')
set -- -c recovery_target_timeline="\${1:-current}" -c recovery_target_time="$(echo "$2" | sed 's/T/ /; s/Z/+00/')"
for name in wal_level wal_log_hints track_commit_timestamp max_connections max_worker_processes max_wal_senders \\
  max_prepared_xacts:max_prepared_transactions max_locks_per_xact:max_locks_per_transaction; do
  set -- "$@" -c "\${name#*:}=$(control "\${name%:*} setting")"
done
touch recovery.signal
as=
if [ "$(id -u)" = 0 ]; then
  user=$(stat -c %u PG_VERSION) group=$(stat -c %g PG_VERSION)
  chown -R "$user:$group" .
  if as=$(command -v gosu || command -v su-exec); then as="$as $user:$group"
  else as="setpriv --reuid $user --regid $group --clear-groups"; fi
fi
chmod 700 .
said=$($as postgres --single -j -D . -c config_file=/dev/null -c exit_on_error=on -c restore_command=false \\
  -c recovery_target_action=promote -c hot_standby=off -c synchronous_commit=local -c default_transaction_read_only=off \\
  -c max_replication_slots=1000 "$@" template1 <<SQL
with stopped as (update pg_subscription set subenabled = false where subenabled returning subname)
select json_build_object(
  'position', pg_last_wal_replay_lsn() - '0/0',
  'time', to_char(greatest(pg_last_xact_replay_timestamp(), '$checkpoint UTC') at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.US"Z"'),
  'notes', array(select 'archive_mode is off, so that nothing reaches an archive of the source. For one of its own: ALTER SYSTEM RESET archive_mode on each member'
    union all select format('subscription %I is disabled, since it would take changes from the source: ALTER SUBSCRIPTION %1\\$I ENABLE', subname) from stopped)
) as found;
SQL
)
printf '%s\\n' "$said" | sed -n 's/.*found = "\\(.*}\\)".*/\\1/p'`;

/** `variables`: lines of shell that export PGDATA, and what libpq needs to reach the server as its superuser. */
export function postgresqlBackup(variables: string): BackupProfile {
  const run = (script: string, ...args: readonly string[]): readonly string[] =>
    shell(['set -e', variables, script], ...args);
  return {
    save: run(SAVE),
    load: run(LOAD),
    recover: run(RECOVER, '{term}', '{at}'),
    read: run('exec pg_dumpall -w'),
    log: {
      mark: run(MARK),
      save: run(SAVE_LOG, '{fromTerm}', '{from}', '{term}', '{to}'),
      load: run(LOAD_LOG),
      keptBy: 'wal_keep_size',
    },
    // The command line goes before postgresql.auto.conf.
    rewrite: [{ match: `(archive[_-]mode=["']?)(?:on|always|true|yes|1)\\b`, to: '$1off' }],
  };
}
