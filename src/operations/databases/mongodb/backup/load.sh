# shellcheck shell=sh disable=SC2154
# Loads the dump into a temporary server. If the source was a replica set, the script then creates a new replica set
# that contains only the first pod. The restored volume thus never refers to the members of the source.
# The caller sets $stage to the contents of load.js, and `run NAME` executes one section of that file.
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
