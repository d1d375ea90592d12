# shellcheck shell=sh disable=SC2154
# The session's own options would hide the server's settings.
printf '%s\n' "$SERVER_SQL" | (export PGOPTIONS='' && sql -d postgres)
[ ! -L pg_wal ] || row obstacle 'pg_wal is outside the data directory'
in_each_database run_sql "$DATABASE_SQL"
