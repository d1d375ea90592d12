# shellcheck shell=sh disable=SC2154
# Prints the parts of the backup archive. save.sql calls this script in the data directory. Nothing is written to a
# disk.
set -e

zeros() { printf "%$1s" '' | tr ' ' '\000'; }
# header NAME TYPE MODE SIZE CHECKSUM: a ustar header, as POSIX defines it for pax.
header() {
  printf %s "$1"; zeros $((100 - ${#1}))
  printf '%07d\000%07o\000%07o\000%011o\000%011o\000%8s%s' "$3" "$uid" "$gid" "$4" "$now" "$5" "$2"
  zeros 100; printf 'ustar\00000'; zeros 247
}
entry() {
  sum=0
  for byte in $(header "$@" '' | od -An -v -tu1); do sum=$((sum + byte)); done
  header "$@" "$(printf '%07o ' "$sum")"
}
# Truncate the user and group IDs to the seven octal digits that a tar header allows. load.sh sets the owner anyway.
uid=$(($(stat -c %u PG_VERSION) % 2097152)) gid=$(($(stat -c %g PG_VERSION) % 2097152)) now=$(date +%s)

# Runs tar, and tolerates files that change or vanish during the copy. WAL replay repairs such files in a restore.
archive() {
  if tar --version 2>/dev/null | grep -q GNU; then
    tar -cf - -b1 --warning=no-file-changed --warning=no-file-removed "$@" || [ $? = 1 ]
    return
  fi
  # BusyBox tar exits with 1 after any error, so check its messages instead. Ignore those about vanished files. The only
  # other message must be $finished, which shows that tar carried on to the end of the archive.
  { errors=$(tar -cf - "$@" 2>&1 >&5) && return; } 5>&1
  finished='tar: error exit delayed from previous errors'
  [ "$(printf '%s\n' "$errors" | grep -v ': No such file or directory$')" = "$finished" ] || { echo "$errors" >&2; return 1; }
}

files() {
  set --
  for name in * .[!.]* pg_tblspc/*/PG_*; do
    case " $EMPTY $SKIPPED lost+found " in *" $name "*) continue ;; esac
    if [ -e "$name" ] || [ -L "$name" ]; then set -- "$@" "./$name"; fi
  done
  # Exclude temporary files if tar supports it, which some builds of BusyBox do not. The server deletes these files at
  # startup anyway.
  if tar --help 2>&1 | grep -q -e --exclude; then set -- --exclude='pgsql_tmp*' --exclude='pg_internal.init*' "$@"; fi
  # head cuts off tar's end-of-archive marker (two blocks), so that the WAL can be appended to the same archive.
  { failed=$({
    { archive "$@" || echo tar >&4; } | head -c -1024 >&3 || echo head
  } 4>&1); } 3>&1
  [ -z "$failed" ]
}

# wal TIMELINE SEGMENT-SIZE FIRST LAST [OTHER-FILE]
wal() {
  timeline=$1 per=$((4294967296 / $2)) segment=$3 last=$4
  size=$(printf %s "$PERDURE_LABEL" | wc -c)
  entry backup_label 0 600 "$size"
  printf %s "$PERDURE_LABEL"; zeros $(((512 - size % 512) % 512))
  shift 4
  for name in pg_wal/*.history; do [ ! -e "$name" ] || set -- "$@" "$name"; done
  while [ "$segment" -le "$last" ]; do
    set -- "$@" "$(printf pg_wal/%s%08X%08X "$timeline" $((segment / per)) $((segment % per)))"
    segment=$((segment + 1))
  done
  tar -cf - "$@" || exit 1
  # PostgreSQL renames a segment before reusing it, so a segment that still exists was copied intact.
  for name; do [ -e "$name" ] || { echo "$name was removed during the backup: free a replication slot, or make room for more WAL" >&2; exit 1; }; done
}

case $1 in
  basebackup) exec pg_basebackup -w --pgdata=- --format=tar --wal-method=fetch --checkpoint=fast ;;
  files) for name in $EMPTY; do entry "$name/" 5 700 0; done; files ;;
  wal)
    # shellcheck disable=SC2086
    wal $PERDURE_SEGMENTS ;;
  rest)
    # restic has copied the data files, so print only the empty directories, the backup label and the WAL. $2 is the
    # output of hold.sql. Add PG_VERSION too: load.sh looks up its owner, and chowns all restored files to match.
    PERDURE_LABEL=$(printf '%s.' "${2#*|}" | tr '|' '\n')
    PERDURE_LABEL=${PERDURE_LABEL%.}
    for name in $EMPTY; do entry "$name/" 5 700 0; done
    # shellcheck disable=SC2086
    wal ${2%%|*} PG_VERSION ;;
esac
