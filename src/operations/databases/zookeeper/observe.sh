# shellcheck shell=sh disable=SC2154
# $1 opens a session, whose reply has 41 bytes, and $2 has its requests. srvr is the only four-letter word that is always allowed.
replies=$(talk "printf '$1' >&3 && head -c 41 <&3 && printf '$2' >&3 && cat <&3" 2>/dev/null | base64 | tr -d '\n')
talk 'printf srvr >&3 && cat <&3' || { echo "no answer to srvr on port $port" >&2; exit 1; }
printf '%s\n' "Replies: $replies" "Id: $id" "Log directory: $log"
sed -nE '/^[[:space:]]*(server|group)\./p' "${dynamic:-$configuration}"
