# shellcheck shell=sh
# This file is prepended to every script that runs on restored files, before a server starts. It sets PGDATA to the data
# directory that the backup recorded. Backups in format 1 did not record it, so the container's variables are the
# fallback.
data=$(location data)
export PGDATA="${data:-${PATRONI_POSTGRESQL_DATA_DIR:-${PGDATA:?set PGDATA in the container}}}"
