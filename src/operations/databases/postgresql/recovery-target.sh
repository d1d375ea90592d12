# shellcheck shell=sh
# last_commit_by TIMELINE TIME: prints the WAL position of the last commit up to TIME. Prints nothing if the WAL drops
# no database or tablespace.
# recover.sh stops at this position, because stopping at TIME can replay too much. PostgreSQL would go on until it meets
# the first commit after TIME. But DROP DATABASE and DROP TABLESPACE delete their files before they commit. A DROP just
# after TIME would therefore still delete its files.
last_commit_by() {
  until=$2
  set -- "pg_wal/$(printf %08X "$1")"????????????????
  for last; do :; done
  dump() { LC_ALL=C TZ=UTC pg_waldump "$@" "${last#*/}" 2>/dev/null || :; }
  # Skip leading segments that pg_waldump cannot read. The WAL is archived in ranges of pages, so a segment from before
  # the backup may have been restored without its beginning.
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
