# shellcheck shell=sh disable=SC2154
# Loads the dump with a temporary server. A replica set is then initiated as a new one, whose only member is the first pod, so
# nothing on the volume names a member of the source. $stage is the text of load.js.
dbpath=$(location dbpath) log=/perdure-restore/mongod.log
IFS='|' read -r magic name oplog per_database for_indexes settings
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
run() { PERDURE_REQUEST=$1 PERDURE_SET=$name; export PERDURE_REQUEST PERDURE_SET; mongo_shell "$stage"; }
trap '[ -z "${server:-}" ] || kill "$server"' EXIT
mkdir -p "$dbpath"
start
run compatibility
mongorestore --host=127.0.0.1 --port="$PERDURE_PORT" --archive --stopOnError --bypassDocumentValidation ${name:+--oplogReplay}
stop
if [ -n "$name" ]; then
  start --replSet "$name" --oplogSize "$oplog"
  run initiate
  stop
  start
  run rename
  stop
fi
sync
