# shellcheck shell=sh
# Prints the files below $2, down to the depth $3, in which a server has stored a password. It runs as the user that
# copies the files, so what it may not read is not copied either. Any other failure fails the search.
cd "$2" && command -v find >/dev/null || exit
has_password() {
  case $1 in
    *.info) line=$(sed -n 6p "$1") || return 2; [ -n "$line" ] ;;
    *pgpass) grep -qE '^([^#:][^:]*:)([^:]*:){3}.' "$1" ;;
    *my.cnf) grep -qE "^ *password *= *['\"]?[^'\" ]" "$1" ;;
    *) grep -qE "^ *((archive|restore)_command.*(SECRET|PASSWORD|TOKEN)[A-Z_]*=[^\$ ]|primary_conninfo.*(password *=|://[^/@ ]*:[^/@ ]*@)|(requirepass|masterauth|primaryauth|sentinel auth-pass) +\"?[^\" ])" "$1" ;;
  esac
}
find . ${3:+-maxdepth "$3"} -type f \( -name 'master*.info' -o -name 'postgresql*.conf' -o -name recovery.conf -o -name '*pgpass' -o -name '*my.cnf' \
  -o -name 'redis*.conf' -o -name 'valkey*.conf' -o -name 'sentinel*.conf' \) 2>/dev/null | while IFS= read -r file; do
  [ -r "$file" ] || continue
  has_password "$file"
  case $? in
    0) printf '%s\n' "${file#./}" ;;
    1) ;;
    *) exit 1 ;;
  esac
done
