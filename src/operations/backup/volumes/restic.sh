# shellcheck shell=sh
# Runs in a mover pod, with the repository and its credentials in variables. The first argument says what to do.
set -e
command -v restic >/dev/null || { echo "the mover's image has no restic" >&2; exit 1; }
for name in $PERDURE_FILES; do
  (umask 077; printenv "PERDURE_FILE_$name" >"/credentials/$name")
  export "$name=/credentials/$name"
done
export LC_ALL=C RESTIC_CACHE_DIR=/mover/cache TMPDIR=/mover RESTIC_PACK_SIZE="${RESTIC_PACK_SIZE:-64}"
supports() { restic help "$1" | grep -q -e "$2"; }
packs() { restic list packs --no-lock >/mover/listed; sort /mover/listed; }
check_packs() {
  while read -r pack; do
    found=$(restic cat pack "$pack" --no-lock --no-cache </dev/null | sha256sum)
    [ "${found%% *}" = "$pack" ] || { echo "the repository does not hold pack $pack as it was written" >&2; exit 1; }
  done
}
# Arguments: a pattern and a command. Interrupts the command once a line of its stderr matches.
until_error() {
  pattern=$1
  shift
  rm -f /mover/saved
  { { sh -c 'echo $$ >/mover/pid; exec "$@"' sh "$@" 2>&1 >&3 && : >/mover/saved; } | while IFS= read -r line; do
    printf '%s\n' "$line" >&2
    if printf '%s\n' "$line" | grep -Eiq "$pattern"; then kill -INT "$(cat /mover/pid)" 2>/dev/null || :; fi
  done; } 3>&1
  [ -e /mover/saved ]
}
# Restores a snapshot while holding a repository lock, so that a concurrent prune cannot move the data. If the lock
# cannot be created, the restore is repeated without it.
restore() {
  ! supports restore --retry-lock || set -- --retry-lock 10m "$@"
  until_error 'Save\(<lock/' restic restore --quiet "$@" 2>/mover/errors && return
  if grep -Eq 'Save\(<lock/|unable to create lock' /mover/errors; then
    restic restore --no-lock --quiet "$@" 2>/mover/errors && return
  fi
  # Print only the first four lines and the last line, because the user is shown just the end of stderr. If a pack file
  # is damaged, restic's first errors say which one. The later errors are only consequences.
  { head -n 4 /mover/errors; tail -n 1 /mover/errors; } | cut -c 1-350 >&2
  return 1
}
cd /volumes
action=$1
shift

case $action in
  begin) packs >/mover/packs ;;
  save)
    full=$1
    shift
    ! supports backup --retry-lock || set -- --retry-lock 30m "$@"
    until_error "$full" restic backup --json --quiet "$@" ;;
  read-back)
    # Verify the new pack files. restic names each pack after its SHA-256.
    packs >/mover/packs-now
    comm -13 /mover/packs /mover/packs-now >/mover/packs-new
    # Check two packs at a time, because each run of restic first spends time deriving its key.
    sed -n 'p;n' /mover/packs-new | check_packs &
    sed -n 'n;p' /mover/packs-new | check_packs
    wait $! ;;
  count)
    # Each of the two arguments is a list of snapshots. Without any, restic would count the whole repository.
    # shellcheck disable=SC2086
    count() { if [ -n "$1" ]; then restic stats --json --no-lock --mode raw-data $1; else echo '{}'; fi; }
    count "$1" >/mover/counted &
    count "$2"
    wait $!
    cat /mover/counted ;;
  read-whole)
    options=--no-cache
    ! supports dump --retry-lock || options="$options --retry-lock=30m"
    # shellcheck disable=SC2086
    for snapshot; do restic dump $options "$snapshot" / >/dev/null; done ;;
  load)
    snapshot=$1 options=$2
    shift 2
    ! supports restore --sparse || options="$options --sparse"
    # shellcheck disable=SC2086
    if [ "$(id -u)" = 0 ]; then
      restore "$snapshot" $options --target /volumes
    else
      # Without root, restore each volume's contents separately, because only root can set the mode of a mount point.
      for volume; do restore "$snapshot:/$volume" $options --target "/volumes/$volume"; done
    fi
    for volume; do sync -f "$volume"; done ;;
esac
