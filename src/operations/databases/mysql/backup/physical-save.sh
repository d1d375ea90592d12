# shellcheck shell=sh disable=SC2154
# Prints the stream of mariadb-backup, or a tar archive of a MySQL clone.
datadir=$(sql --raw -e 'SELECT @@datadir') temporary=$(sql --raw -e 'SELECT @@tmpdir')
datadir=${datadir%/}
# Choose a place for the scratch directory. MySQL refuses to clone into its data directory, so use the parent directory
# if that is writable and on the same volume. Otherwise use the server's tmpdir.
parent=${datadir%/*}
[ -w "$parent" ] && [ "$(stat -c %d "$parent")" = "$(stat -c %d "$datadir")" ] || parent=${temporary%%:*}
# Remove the scratch directories of killed backups. Each directory's name has the ID and start time of its process, so a
# directory is a leftover if no such process is running.
name_of() { echo "$parent/perdure-backup.$1.$(cut -d ' ' -f 22 "/proc/$1/stat" 2>/dev/null)"; }
set +f
for old in "$parent"/perdure-backup.[0-9]*.[0-9]*; do
  process=${old%.*}
  [ "$old" = "$(name_of "${process##*.}")" ] || rm -rf "$old"
done
scratch=$(name_of $$)
trap 'rm -rf "$scratch"' EXIT
trap 'exit 1' HUP INT PIPE TERM
mkdir -m 700 "$scratch"
case $version in
  *MariaDB*)
    copier=$(command -v mariadb-backup || command -v mariabackup) || { echo 'the image has no mariadb-backup. Omit --physical' >&2; exit 1; }
    # The program takes lost+found for a schema, and fails if only root may read it.
    # Clients queue behind its request for the backup lock, so it gets less time than a reader.
    watch_output within_lock_limit 3 "$copier" --backup --stream=xbstream --databases-exclude=lost+found \
      --datadir="$datadir" --target-dir="$scratch" --tmpdir="$scratch" 2>"$scratch/log" ||
      { grep '^the backup was cancelled' "$scratch/log" || tail -n 5 "$scratch/log"; exit 1; } >&2 ;;
  *)
    [ "$(id -u)" != 0 ] || chown "$(stat -c %u "$datadir/mysql.ibd")" "$scratch"
    needed=$(du -sk --exclude='*.[0-9][0-9][0-9][0-9][0-9][0-9]' "$datadir/" 2>/dev/null | cut -f 1)
    needed=$((needed * 12 / 10240)) free=$(($(stat -f -c '%a * %S' "$scratch") / 1048576))
    [ "$free" -gt "$needed" ] || { echo "the clone needs $needed MiB in $parent, which has $free MiB free" >&2; exit 1; }
    sql -e "CLONE LOCAL DATA DIRECTORY = '$scratch/data'"
    note_volume "$scratch"
    # The finished clone holds no locks and no snapshot, only room.
    find_harm() { check_volume; }
    watch_output tar -C "$scratch/data" -cf - . ;;
esac
# Report whether point-in-time recovery can start from this backup. It cannot if there is a MEMORY table, because such a
# table is restored empty. That causes two problems:
# - Replaying the table's logged changes would fail.
# - The restored MySQL logs a transaction that empties the table. That takes the next GTID, which already belongs to a
#   transaction in the archived log.
memory=$(sql -e "SELECT CONCAT('it lacks the rows of MEMORY table ', $table) $tables AND engine = 'MEMORY' LIMIT 1")
echo "perdure-log-base: ${memory:-ok}" >&2
