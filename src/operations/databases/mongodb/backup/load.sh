# shellcheck shell=sh disable=SC2154
# Loads the dump with a temporary server. If the source was a replica set, a new replica set is then initiated with the
# first pod as its only member, so nothing on the volume names a member of the source. $stage is the text of load.js.
run() { PERDURE_REQUEST=$1 PERDURE_SET=$name; export PERDURE_REQUEST PERDURE_SET; mongo_shell "$stage"; }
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
