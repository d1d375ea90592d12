# shellcheck shell=sh
# Prints the files below $2 in which a server has stored a password.
cd "$2" || exit 0
find . -maxdepth 4 \( -name base -o -name pg_wal \) -prune -o -type f \( -name 'master*.info' -o -name postgresql.auto.conf -o -name recovery.conf \
  -o -name '*pgpass' -o -name 'redis*.conf' -o -name 'valkey*.conf' -o -name 'sentinel*.conf' \) -print 2>/dev/null | while IFS= read -r file; do
  case $file in
    *.info) sed -n 6p "$file" | grep -q . ;;
    *pgpass) grep -qE '^([^#:][^:]*:)([^:]*:){3}.' "$file" ;;
    *) grep -qE "^((archive|restore)_command.*(SECRET|PASSWORD|TOKEN)[A-Z_]*=[^\$ ]|primary_conninfo.*(password *=|://[^/@ ]*:[^/@ ]*@)|(requirepass|masterauth|primaryauth|sentinel auth-pass) +\"?[^\" ])" "$file" ;;
  esac 2>/dev/null && printf '%s\n' "${file#./}"
done
exit 0
