# shellcheck shell=sh
# Runs SQLite's integrity check on each database below the directory $2, with whichever program the mover has. Prints a
# row for each: its path, a verdict (`ok`, `damaged`, `unknown` or `no-sqlite`), and SQLite's answer. A file or
# directory that cannot be read may hide a database, and is `unknown`. With `list` as $3, no database is opened.
cd "$2" || exit
check='PRAGMA integrity_check(1)'
if [ "$3" = list ]; then
  ask() { echo no-sqlite; }
elif command -v sqlite3 >/dev/null; then
  ask() { sqlite3 -batch "$1" "$check"; }
elif python3 -I -c 'import sqlite3' 2>/dev/null; then
  ask() { python3 -I -c 'import sqlite3, sys; sys.tracebacklimit = 0; print(sqlite3.connect(sys.argv[1]).execute(sys.argv[2]).fetchone()[0])' "$1" "$check"; }
elif node -e 'require("node:sqlite")' 2>/dev/null; then
  ask() {
    node --no-warnings -e 'try {
      const database = new (require("node:sqlite").DatabaseSync)(process.argv[1]);
      console.log(database.prepare(process.argv[2]).get().integrity_check);
      database.close();
    } catch (error) { console.log(error.message); process.exitCode = 1; }' "$1" "$check"
  }
else ask() { echo no-sqlite; }; fi
export LC_ALL=C
exec 3>&1
{ find . -path ./lost+found -prune -o -type f -size +511c -exec head -v -c 15 {} + | tr -d '\000' |
  sed -n '/^SQLite format 3$/{x;s/^==> \(.*\) <==$/\1/p;x;}; h' | while IFS= read -r path; do
    # An error that does not name damage may be due to an extension or a collation that only the application has.
    if answer=$(ask "$path" 2>&1 </dev/null); then verdict=damaged; else verdict=unknown; fi
    case $answer in ok | no-sqlite) verdict=$answer ;; *'disk image is malformed'*) verdict=damaged ;; esac
    printf '%s\t%s\t%s\n' "$(printf %s "${path#./}" | tr '\t' '?')" "$verdict" "$(printf %s "$answer" | tr '\t\n' '  ' | cut -c 1-200)"
  done >&3; } 2>&1 | tr '\t' ' ' | cut -c 1-200 | sed -n '/No such file/d; s/^/.\tunknown\t/p' | head -n 20
