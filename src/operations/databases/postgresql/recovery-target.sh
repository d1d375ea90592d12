# shellcheck shell=sh
# When PostgreSQL recovers to a time, it replays the WAL until it meets a commit after that time. That can be too far.
# DROP DATABASE and DROP TABLESPACE delete their files first, and commit afterwards. If a DROP follows the target time,
# recovery may delete the files and only then stop. Stopping at the last commit before the target avoids this.
# last_commit_by TIMELINE TIME: prints the WAL position of the last commit up to TIME. Prints nothing if the WAL drops
# no database or tablespace.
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
