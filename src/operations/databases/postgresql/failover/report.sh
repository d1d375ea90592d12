# shellcheck shell=sh disable=SC2154
# Prints what report.sql prints, and then these lines:
# - the exit status of pg_isready for the leader, if the arguments are its address and port;
# - in that case also the free blocks and their size;
# - for each symbolic link to WAL or to a tablespace, the real data directory, a tab, and the link's target.
met=''
space=''
if [ -n "${1:-}" ]; then
  pg_isready -q -h "$1" -p "$2" -t 2 -U "${POSTGRES_USER:-postgres}" -d postgres
  met=$?
fi
login "set jit = off; $REPORT_SQL"
directory=${answer%%"
"*}
[ -z "$met" ] || space=$(stat -f -c '%a %S' "$directory")
printf '%s\n' "$answer" "$met" "$space"
for link in "$directory/pg_wal" "$directory"/pg_tblspc/*; do
  [ ! -L "$link" ] || printf '%s\t%s\n' "$(readlink -f "$directory")" "$(readlink -f "$link")"
done
