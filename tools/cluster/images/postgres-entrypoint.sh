#!/bin/bash
# Entry point of the bed's PostgreSQL image: initializes an empty PGDATA, then runs the server as PID 1.
set -euo pipefail
[[ $1 != -* ]] || set -- postgres "$@"
[ "$1" = postgres ] || exec "$@"

mkdir -p "$PGDATA"
if [ "$(id -u)" = 0 ]; then
  chown -R postgres "$PGDATA"
  exec setpriv --reuid postgres --regid postgres --clear-groups "$0" "$@"
fi
chmod 700 "$PGDATA"

if [ ! -s "$PGDATA/PG_VERSION" ]; then
  initdb --username "${POSTGRES_USER:=postgres}" --encoding UTF8 --auth trust --pwfile <(echo "$POSTGRES_PASSWORD")
  echo "host all all all scram-sha-256" >>"$PGDATA/pg_hba.conf"
  echo "listen_addresses = '*'" >>"$PGDATA/postgresql.conf"
  export POSTGRES_USER
  for script in /docker-entrypoint-initdb.d/*.sh; do
    [ -e "$script" ] || continue
    pg_ctl --wait --options "-c listen_addresses=''" start
    bash "$script"
    pg_ctl --wait stop
  done
fi
exec "$@"
