# shellcheck shell=sh disable=SC2154,SC2034
unset PERDURE_PASSWORD_VARIABLE PERDURE_USERNAME
said=$(
  exec 2>&1
  sign_in
  unset REDISCLI_AUTH
  [ -z "$PERDURE_PASSWORD" ] || export REDISCLI_AUTH="$PERDURE_PASSWORD"
  cli -h "$2" PING
)
case $said in
  PONG) echo accepted ;;
  *WRONGPASS* | *NOAUTH* | *DENIED* | *'without any password'*) echo rejected ;;
  *) printf '%s\n' "$said" >&2; exit 1 ;;
esac
