# shellcheck shell=sh
# Distributions keep the server's programs off the PATH.
read -r major <"$PGDATA/PG_VERSION"
PATH="${PATRONI_POSTGRESQL_BIN_DIR:+$PATRONI_POSTGRESQL_BIN_DIR:}$PATH:/usr/lib/postgresql/$major/bin:/usr/pgsql-$major/bin"
