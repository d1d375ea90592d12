# shellcheck shell=sh disable=SC2154
# $header is the output of header.js. It contains 'perdure-mongodb||' if the server is standalone.
# For a replica set, pass --oplog. The dump then includes the writes made while it runs, so a restore yields the state
# at the end of the dump.
case $header in *'perdure-mongodb||'*) set -- ;; *) set -- --oplog ;; esac
printf '%s\n' "$header" | sed 1d
dump "${header%% *}" --archive "$@"
# Check for schema changes only on a standalone server. In a replica set, the oplog records schema changes, and
# mongodump itself fails on a rename.
case $header in *'perdure-mongodb||'*)
  after=$(mongo_shell "$script")
  [ "$after" = "$header" ] || { echo 'the schema changed during the dump. Back up again after the schema change' >&2; exit 1; } ;;
esac
