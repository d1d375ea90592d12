# shellcheck shell=sh
# Saves the data set while writes are paused, and keeps them paused for $1 seconds, so that the save at SIGTERM adds
# nothing. That save is cut off if it outlasts the pod's grace period. Prints "sealed", or "saved" if writes cannot be
# paused, as before Redis 6.2, or $1 is 0. Every pause expires by itself, also if this script is killed.
# https://redis.io/docs/latest/commands/client-pause/
field() { cli INFO persistence | tr -d '\r' | sed -n "s/^$1://p"; }
pause() { [ "$(cli CLIENT PAUSE "$(($1 * 1000))" WRITE 2>/dev/null)" = OK ]; }
fail() { cli CLIENT UNPAUSE >/dev/null 2>&1; echo "$1" >&2; exit 1; }
is_busy() { [ "$(field rdb_bgsave_in_progress)$(field aof_rewrite_in_progress)" != 00 ]; }
until_idle() {
  while is_busy; do
    cli PING >/dev/null || fail 'the server stopped responding'
    [ "$1" != sealed ] || pause 10 || fail 'writes could not be kept paused'
    sleep 0.2 2>/dev/null || sleep 1
  done
}

until_idle
outcome=saved
[ "$1" = 0 ] || ! pause 10 || outcome=sealed
until_idle $outcome
if [ "$(field rdb_changes_since_last_save)" != 0 ]; then
  said=$(cli BGSAVE 2>&1)
  # A save that the server has just begun by itself is as good.
  case $said in *started* | *'save already in progress'*) ;; *) fail "BGSAVE failed: $said" ;; esac
  until_idle $outcome
  [ "$(field rdb_last_bgsave_status)" = ok ] || fail 'BGSAVE failed; the log of the server has the reason'
fi
if [ $outcome = sealed ]; then
  pause "$1" || fail 'writes could not be kept paused'
  [ "$(field rdb_changes_since_last_save)" = 0 ] || fail 'it took writes while it was being saved'
fi
echo $outcome
