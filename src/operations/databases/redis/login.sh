# shellcheck shell=sh disable=SC2154
# Defines `cli`, the database's client with port and password, and sets $server to the answer to INFO server.
# The PERDURE_ variables are what the profile discovered in the container's command line.
client=redis-cli port='' configured='' login=''
command -v redis-cli >/dev/null || client=valkey-cli
if [ -r "${PERDURE_CONFIG:-}" ]; then
  while read -r key value || [ -n "$key" ]; do
    case $value in
      \"*\\*\") value=$(printf '%s\n' "$value" | sed 's/^"//; s/"$//; s/\\\(["\\]\)/\1/g') ;;
      \"*\" | \'*\') value=${value#?} value=${value%?} ;;
    esac
    case $key in requirepass) configured=$value ;; port) port=$value ;; esac
  done <"$PERDURE_CONFIG"
fi
# A Service named redis sets REDIS_PORT to a URL.
for port in "${PERDURE_PORT:-}" "$port" "${REDIS_PORT_NUMBER:-}" "${REDIS_PORT:-}" "${VALKEY_PORT_NUMBER:-}" "${VALKEY_PORT:-}" 6379; do
  case $port in '' | 0 | *[!0-9]*) ;; *) break ;; esac
done
secret REDISCLI_AUTH VALKEYCLI_AUTH "${PERDURE_PASSWORD_VARIABLE:-PERDURE_PASSWORD}" REDIS_PASSWORD VALKEY_PASSWORD
[ -z "${secret:-$configured}" ] || export REDISCLI_AUTH="${secret:-$configured}"
cli() { "$client" -p "$port" ${login:+--user "$login"} "$@"; }
server=$(cli INFO server 2>&1) || :
# Where the default user is disabled, the password belongs to an ACL user.
case $server in *WRONGPASS*)
  secret REDIS_USERNAME VALKEY_USERNAME
  login=$secret
  [ -z "$login" ] || server=$(cli INFO server 2>&1) || : ;;
esac
case $server in
  *'without any password configured'*) unset REDISCLI_AUTH VALKEYCLI_AUTH ;;
  *redis_version:* | *valkey_version:*) ;;
  *WRONGPASS* | *NOAUTH*)
    printf '%s\n' "$server" | { read -r line; echo "$line (set REDISCLI_AUTH or REDIS_PASSWORD_FILE in the container)"; } >&2
    exit 1 ;;
  *) printf '%s\n' "$server" >&2; exit 1 ;;
esac
