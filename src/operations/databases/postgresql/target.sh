# shellcheck shell=sh
# Starts every script that runs on restored files, before any server. A backup of format 1 names no locations.
data=$(location data)
export PGDATA="${data:-${PATRONI_POSTGRESQL_DATA_DIR:-${PGDATA:?set PGDATA in the container}}}"
