# shellcheck shell=bash
# Connects stdin and stdout to the server at host $1 and port $2, until either side closes. TLS ends here, so that the
# client's key stays in the container. Further arguments are options of `openssl s_client`.
if [ $# = 2 ]; then
  exec 3<>"/dev/tcp/${1//[][]/}/$2" 4<&3 || exit 1
else
  coproc { exec openssl s_client -connect "$1:$2" -quiet -no_ign_eof -nocommands -verify_quiet "${@:3}"; }
  exec 3>&"${COPROC[1]}" 4<&"${COPROC[0]}"
fi
cat <&0 >&3 &
sender=$!
cat <&4 &
receiver=$!
wait -n
kill "$sender" "$receiver" "${COPROC_PID:-$receiver}" 2>/dev/null
exit 1
