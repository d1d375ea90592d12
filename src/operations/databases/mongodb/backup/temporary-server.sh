# shellcheck shell=sh disable=SC2154,SC2034
# Defines `start` and `stop` for a temporary server on the restored files. The server's settings come from the backup's
# header. The load step reads that header from stdin, and saves it in a file for the replay step.
dbpath=$(location dbpath) log=/perdure-restore/mongod.log
[ "$step" != load ] || { IFS= read -r header && printf '%s\n' "$header" >/perdure-restore/header; }
IFS='|' read -r magic name oplog per_database for_indexes settings </perdure-restore/header
[ "$magic" = perdure-mongodb ] || { echo 'the data is not a MongoDB backup' >&2; exit 1; }
domain=$(sed -n 's/^search.* svc\.\([^ ]*\).*/\1/p' /etc/resolv.conf 2>/dev/null) || :
export PERDURE_PORT=27099 PERDURE_TLS=false PERDURE_PASSWORD='' PERDURE_SETTINGS="$settings" PERDURE_HOST="${host:+$host.${domain:-cluster.local}}"
layout=''
[ "$per_database" != true ] || layout=--directoryperdb
[ "$for_indexes" != true ] || layout="$layout --wiredTigerDirectoryForIndexes"
start() {
  rm -f "$log"
  # shellcheck disable=SC2086
  mongod --dbpath "$dbpath" $layout --port "$PERDURE_PORT" --bind_ip 127.0.0.1 --nounixsocket --logpath "$log" \
    --setParameter ttlMonitorEnabled=false --setParameter diagnosticDataCollectionEnabled=false "$@" </dev/null >&2 &
  server=$!
  until grep -qs 'Waiting for connections' "$log"; do
    kill -0 "$server" 2>/dev/null || { grep -E '"s":"[EF]"' "$log" >&2; exit 1; }
    sleep 1
  done
}
stop() { kill "$server"; wait "$server"; server=''; }
trap '[ -z "${server:-}" ] || kill "$server"' EXIT
