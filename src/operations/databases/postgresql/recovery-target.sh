# shellcheck shell=sh
# last_commit_by TIMELINE TIME: prints the position of the last commit up to TIME. It prints nothing unless the WAL
# drops a database or tablespace. Such a DROP deletes its files before it commits. Recovery to a time runs until the
# first later commit, so it could replay that deletion. Stopping at the printed position avoids this.
last_commit_by() {
  until=$2
  set -- "pg_wal/$(printf %08X "$1")"????????????????
  for last; do :; done
  dump() { LC_ALL=C TZ=UTC pg_waldump "$@" "${last#*/}" 2>/dev/null || :; }
  # Skip leading segments that cannot be read. A log piece may hold only the end of a segment from before the backup.
  while [ $# -gt 1 ] && [ -z "$(dump -n 1 "$1")" ]; do shift; done
  { dump -r Database "$1"; dump -r Tablespace "$1"; } | grep -q 'desc: DROP' || return 0
  dump "$1" | awk -v until="$until" '
    BEGIN { sub(/T/, " ", until); sub(/Z/, index(until, ".") ? "" : ".", until); until = substr(until "000000", 1, 26) }
    /^rmgr: (Transaction .*desc: (COMMIT|ABORT)|XLOG .*desc: BACKUP_END)/ {
      if (match($0, /[0-9]+-[0-9]+-[0-9]+ [0-9:.]+/) && substr($0, RSTART, RLENGTH) > until) { print previous; exit }
      match($0, /lsn: [^,]+/)
      previous = substr($0, RSTART + 5, RLENGTH - 5)
    }' || :
}
