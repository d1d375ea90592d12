# shellcheck shell=sh disable=SC2154
# Prints the data of a server that cannot save it, and keeps its writes paused for at least $1 seconds afterwards. The
# other arguments are the command that prints a snapshot. Every pause expires by itself.
fail() { cli CLIENT UNPAUSE >/dev/null 2>&1; echo "$1" >&2; exit 1; }
pause() { [ "$(cli CLIENT PAUSE "$(((seconds + 120) * 1000))" WRITE 2>/dev/null)" = OK ] || fail 'writes cannot be paused'; }
changes() { cli INFO persistence | grep -E '^rdb_(changes_since_last_save|last_save_time):'; }
seconds=$1
shift
pause
before=$(changes) || fail 'the server stopped responding'
# Otherwise the server would write the snapshot to its own volume first.
cli CONFIG SET repl-diskless-sync yes >/dev/null 2>&1
"$@" || fail 'the snapshot failed'
pause
[ "$(changes)" = "$before" ] || fail 'it took writes while it was being saved'
