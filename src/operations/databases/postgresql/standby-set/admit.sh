# shellcheck shell=sh disable=SC2154,SC2016
# The arguments are the rule to add, if any, and the most WAL to keep, in bytes. The input is the password's verifier.
# These commits must not wait for a standby, which may need them in order to connect.
login "select current_setting('hba_file')"
set -e
sql() { psql -XAtqw -d postgres -v ON_ERROR_STOP=1 -c 'set synchronous_commit = local' "$@"; }
read -r verifier
verb=$(sql -c "select coalesce(max('alter'), 'create') from pg_roles where rolname = '$ROLE'")
sql -c 'set log_statement = none' -c 'set log_min_duration_statement = -1' -c 'set log_min_error_statement = panic' -f - <<SQL
$verb role $ROLE login replication valid until 'infinity' password '$verifier';
SQL
if [ -n "$1" ]; then
  [ -z "$(tail -c 1 "$answer")" ] || echo >>"$answer"
  echo "$1" >>"$answer"
  sync "$answer"
fi
# A new standby needs the WAL that is written between the end of its copy and its start. The plus sign marks it as ours.
if [ "$(sql -c 'show wal_keep_size')" = 0 ]; then
  quarter=$(($(stat -f -c '%a * %S' "$(sql -c 'show data_directory')/pg_wal/") / 4))
  sql -c "alter system set wal_keep_size = '+$(((quarter < $2 ? quarter : $2) / 1048576))MB'"
fi
sql -c 'select pg_reload_conf()' >/dev/null
