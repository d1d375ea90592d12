# shellcheck shell=sh disable=SC2154
# Queries the server in two ways. First it uses the client protocol: it sends $1 to open a session, reads the 41-byte
# reply, and sends the requests in $2. Then it sends srvr, the only four-letter command that ZooKeeper always allows.
replies=$(talk "printf '$1' >&3 && head -c 41 <&3 && printf '$2' >&3 && cat <&3" 2>/dev/null | base64 | tr -d '\n')
talk 'printf srvr >&3 && cat <&3' || { echo "no answer to srvr on port $port" >&2; exit 1; }
printf '%s\n' "Replies: $replies" "Id: $id" "Log directory: $log"
sed -nE '/^[[:space:]]*(server|group)\./p' "${dynamic:-$configuration}"
