# shellcheck shell=sh
# This file is prepended to every script that runs on restored files, before a server starts. Backups in format 1 do not
# record data locations.
data=$(location data)
export PGDATA="${data:-${PATRONI_POSTGRESQL_DATA_DIR:-${PGDATA:?set PGDATA in the container}}}"
