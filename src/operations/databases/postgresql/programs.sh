# shellcheck shell=sh
# Add the directories of PostgreSQL's server programs to PATH, because Linux distributions install those programs
# outside it.
read -r major <"$PGDATA/PG_VERSION"
PATH="${PATRONI_POSTGRESQL_BIN_DIR:+$PATRONI_POSTGRESQL_BIN_DIR:}$PATH:/usr/lib/postgresql/$major/bin:/usr/pgsql-$major/bin"
