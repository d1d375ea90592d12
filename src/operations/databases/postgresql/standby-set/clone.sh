# shellcheck shell=sh disable=SC2154
# Runs before each start of a standby, and copies the leader if the volume is empty. It erases only an unfinished copy
# of its own: a standby may have the last copy of a database whose leader has lost it.
set -eu
umask 077
directory=$1 host=$2 port=$3 passfile=$4/pgpass
unfinished=$directory/pgsql_tmp.perdure-clone
source="host=$host port=$port user=$ROLE passfile=$passfile connect_timeout=3 tcp_user_timeout=5000 keepalives_idle=5"

fail() { echo "$1" >&2; exit 1; }
# An entrypoint that starts as root runs the server as postgres.
give_away() { [ "$(id -u)" != 0 ] || chown -R postgres "$@"; }

printf '*:*:*:%s:%s\n' "$ROLE" "$PERDURE_STANDBY_PASSWORD" >"$passfile"
give_away "$passfile"

if [ -e "$unfinished" ]; then
  for each in "$directory"/* "$directory"/.[!.]*; do
    case $each in */lost+found | "$unfinished") ;; *) rm -rf "$each" ;; esac
  done
  rm -rf "$unfinished"
fi

if [ ! -s "$directory/PG_VERSION" ]; then
  tries=0
  until version=$(env -u PGPASSWORD psql -XAtw "$source replication=true" -c 'SHOW server_version_num' 2>&1); do
    [ $((tries += 1)) -lt 60 ] || fail "$(printf '%s' "$version" | tr '\n\t' '  ')"
    sleep 1
  done
  own=$(pg_basebackup --version | sed 's/^[^0-9]*\([0-9]*\).*/\1/')
  [ $((version / 10000)) = "$own" ] || fail "the leader runs PostgreSQL $((version / 10000)), and this image has $own"
  (umask 022 && mkdir -p "$directory")
  env -u PGPASSWORD pg_basebackup -w --dbname="$source" --pgdata="$unfinished" --checkpoint=fast --no-manifest
  LC_ALL=C sed -i -E '/^ *(primary_(conninfo|slot_name)|recovery_(target|end))/d' "$unfinished/postgresql.auto.conf"
  echo "primary_conninfo = '$source'" >>"$unfinished/postgresql.auto.conf"
  : >"$unfinished/standby.signal"
  for each in "$unfinished"/* "$unfinished"/.[!.]*; do
    [ "${each##*/}" = lost+found ] || [ ! -e "$each" ] || mv "$each" "$directory"
  done
  chmod 700 "$directory" 2>/dev/null || :
  give_away "$directory"
  sync "$directory/postgresql.auto.conf" "$directory"
  rm -rf "$unfinished"
  sync "$directory"
fi

cd "$directory"
# A standby that a failover has just promoted has no standby.signal either, but has a term.
[ -e standby.signal ] || grep -q '^perdure\.term ' postgresql.auto.conf || fail "$directory has a database that is no standby"
# Commits wait while a standby looks for its restarted leader.
grep -q '^wal_retrieve_retry_interval ' postgresql.auto.conf || echo "wal_retrieve_retry_interval = '1s'" >>postgresql.auto.conf
# Without its marker, an entrypoint would run the chart's init scripts.
for marker in $MARKERS; do touch "../$marker" 2>/dev/null || :; done
