# shellcheck shell=sh disable=SC2154
# Empties the data directories, and unpacks the backup into them. Emptying them is safe because the volumes are new.
# They can hold only what an init container has created, such as an empty database.
each() { printf '%s\n' "${LOCATIONS:-data$tab$PGDATA}" | while IFS=$tab read -r role path; do "$1" "$role" "$path"; done; }
empty() { for name in "$2"/* "$2"/.[!.]*; do [ "$name" = "$2/lost+found" ] || rm -rf "$name" 2>/dev/null || :; done; }
create() {
  # The server's user must be able to traverse the parent directories.
  (umask 022; mkdir -p "${2%/*}/")
  if [ "$1" = marker ]; then : >"$2"; else mkdir -p "$2"; fi
  case $1 in tablespace-*) mkdir -p "$PGDATA/pg_tblspc"; ln -s "$2" "$PGDATA/pg_tblspc/${1#*-}" ;; esac
}
own() { chown -R "$(stat -c %u:%g "$PGDATA/PG_VERSION")" "$2" 2>/dev/null || :; }
store() { flush "$2"; }
umask 077
each empty
each create
cd "$PGDATA" || exit 1
if tar --version 2>/dev/null | grep -q GNU; then
  flushing tar -xhf - --blocking-factor=128 --read-full-records --warning=no-alone-zero-block
else
  # Append zeros to the archive. Before PostgreSQL 15, pg_basebackup leaves the last block incomplete, which BusyBox tar
  # rejects.
  { cat; head -c 1024 /dev/zero; } | flushing tar -xhf -
fi
wal=$(location wal)
if [ "${wal:-$PGDATA/pg_wal}" != "$PGDATA/pg_wal" ]; then
  mv pg_wal/* "$wal/"
  rmdir pg_wal
  ln -s "$wal" pg_wal
fi
[ "$(id -u)" != 0 ] || each own
each store
