# shellcheck shell=sh disable=SC2154
# login QUERY: finds a way to connect as the superuser, leaves the connection settings in libpq's variables, and sets
# $answer to the query's result. It looks for credentials in the environment variables that the official, Bitnami, Red
# Hat, Spilo and Patroni images use.
login() {
  query=$1 refusal='' tried='' given=${PGPASSWORD:-} socket=${PGHOST:-} address=''
  lock=${PATRONI_POSTGRESQL_DATA_DIR:-${PGDATA:-}}/postmaster.pid
  PATH=${PATRONI_POSTGRESQL_BIN_DIR:+$PATRONI_POSTGRESQL_BIN_DIR:}$PATH
  if [ -r "$lock" ]; then
    { read -r _; read -r _; read -r _; read -r port; read -r directory; read -r address; } <"$lock" || :
    export PGPORT="${PGPORT:-$port}"
    socket=${socket:-$directory}
  fi
  case $address in '' | '*' | 0.0.0.0) address=127.0.0.1 ;; ::) address=::1 ;; esac
  secret PATRONI_SUPERUSER_USERNAME PGUSER_SUPERUSER POSTGRES_USER POSTGRESQL_USERNAME
  user=${secret:-postgres}
  secret POSTGRES_POSTGRES_PASSWORD POSTGRESQL_POSTGRES_PASSWORD POSTGRESQL_ADMIN_PASSWORD
  admin=$secret
  secret PATRONI_SUPERUSER_PASSWORD PGPASSWORD_SUPERUSER POSTGRES_PASSWORD POSTGRESQL_PASSWORD
  [ -z "${PERDURE_USERNAME:-}" ] || user=$PERDURE_USERNAME admin=''
  discovered=$secret
  secret "${PERDURE_PASSWORD_VARIABLE:-PERDURE_PASSWORD}"
  if [ -n "$secret" ]; then admin=''; else secret=$discovered; fi
  [ -z "${PERDURE_PORT:-}" ] || export PGPORT="$PERDURE_PORT"
  [ "${PERDURE_TLS:-}" != true ] || export PGSSLMODE=require
  [ -z "${PERDURE_TLS_CA:-}" ] || [ -n "${PERDURE_TLS_INSECURE:-}" ] || export PGSSLMODE=verify-ca PGSSLROOTCERT="$PERDURE_TLS_CA"
  [ -z "${PERDURE_TLS_CERT:-}" ] || export PGSSLCERT="$PERDURE_TLS_CERT" PGSSLKEY="${PERDURE_TLS_KEY:-}"
  # After a migration, the image's variable may name an ordinary account. This file then names the superuser.
  if [ -z "$admin" ] && [ "${PERDURE_USERNAME:-${POSTGRES_USER:-}}" = "${POSTGRES_USER:-}" ] && [ -r "${lock%/*}/perdure-superuser" ]; then
    host=$socket
    if attempt "$(cat "${lock%/*}/perdure-superuser")" "$secret"; then return 0; fi
  fi
  for host in "$socket" "$address"; do
    if { [ -n "$admin" ] && attempt postgres "$admin"; } || attempt "$user" "${secret:-$given}" || attempt "$user" "$given"; then
      return 0
    fi
  done
  printf '%s\n' "$refusal" >&2
  exit 1
}

# The query sets its limits with SET, so that it can RESET them to see the server's own. Later sessions inherit them.
session_limits="lock_timeout=${lock_seconds}000 work_mem=4096 max_parallel_workers_per_gather=0"
# shellcheck disable=SC2086
attempt() {
  [ "$tried" != "$host $1 $2" ] || return 1
  tried="$host $1 $2"
  export PGHOST="$host" PGUSER="$1" PGPASSWORD="$2" PGCONNECT_TIMEOUT=10
  # Print the marker @answer@ before the query's result, so that any warnings from connecting can be cut off.
  if answer=$(PGOPTIONS="${PGOPTIONS:-} -c client_min_messages=error" psql -XAtqw -d postgres \
    -c "$(printf 'set %s;' $session_limits)" -c '\echo -n @answer@' -c "$query" 2>&1); then
    PGOPTIONS=${PGOPTIONS:-}$(printf ' -c %s' $session_limits)
    export PGOPTIONS
    answer=${answer#*@answer@}
    return 0
  else status=$?; fi
  # psql exits with 2 if it cannot connect.
  [ "$status" = 2 ] || { printf '%s\n' "${answer#*@answer@}" >&2; exit 1; }
  refusal=${refusal:-$answer}
  return 1
}
