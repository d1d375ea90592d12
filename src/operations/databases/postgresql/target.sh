# shellcheck shell=sh
# Sets PGDATA to the data directory that the backup recorded. Backups in format 1 did not record it, so the container's
# variables are the fallback. backup.ts prepends this file to the scripts that work on restored files.
data=$(location data)
export PGDATA="${data:-${PATRONI_POSTGRESQL_DATA_DIR:-${PGDATA:?set PGDATA in the container}}}"
