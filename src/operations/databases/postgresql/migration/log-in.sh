# shellcheck shell=sh disable=SC2154
port=$(sed -n 4p "${PGDATA:-}/postmaster.pid" 2>/dev/null)
said=$(PGPASSWORD=$PERDURE_PASSWORD PGCONNECT_TIMEOUT=10 psql -XAtqw -U "$1" -h "$2" -p "${PERDURE_PORT:-${port:-${PGPORT:-5432}}}" \
  -d postgres -c '\echo @connected@' 2>&1)
case $said in
  *@connected@* | *'permission denied for database'*) echo accepted ;;
  *'database system is'* | *'too many'*) printf '%s\n' "$said" >&2; exit 1 ;;
  *FATAL* | *'no password supplied'*) echo rejected ;;
  *) printf '%s\n' "$said" >&2; exit 1 ;;
esac
