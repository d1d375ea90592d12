# shellcheck shell=sh disable=SC2154
# Prints what report.sql prints. With the leader's address and port as arguments, it first tries them, and adds a line
# with the exit status of pg_isready, and one with the free blocks and their size.
if [ -n "${1:-}" ]; then
  pg_isready -q -h "$1" -p "$2" -t 2 -U "${POSTGRES_USER:-postgres}" -d postgres
  met=$?
fi
login "set jit = off; $REPORT_SQL"
printf '%s\n' "$answer"
if [ -n "${1:-}" ]; then
  echo "$met"
  stat -f -c '%a %S' "$(printf '%s\n' "$answer" | { read -r directory; echo "$directory"; })"
fi
