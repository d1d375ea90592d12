# shellcheck shell=sh disable=SC2154
# A checkpoint writes and syncs the changed pages, a WAL record and the control file.
ask() { sql -d postgres -c "$1"; }
[ "$(ask 'show fsync')" = on ] || { row unknown 'fsync is off, so no write is durable'; exit 0; }
[ "$(ask 'select pg_is_in_recovery()')" = f ] || { row unknown 'it is a standby'; exit 0; }
before=$(ask 'select checkpoint_lsn from pg_control_checkpoint()')
if ! error=$(sql -d postgres -v VERBOSITY=verbose -c checkpoint 2>&1); then
  # This is the SQLSTATE of "checkpoint request failed", and of errors of files and resources.
  case $error in *' XX000:'* | *' 58'???:* | *' 53100:'*) row failed "its checkpoint failed. Check the volume's owner and free space, and the server's log" ;;
    *) echo "$error" >&2; exit 1 ;;
  esac
elif [ "$(ask "select checkpoint_lsn > '$before' from pg_control_checkpoint()")" = t ]; then
  row detail 'it wrote and synced a checkpoint'
fi
