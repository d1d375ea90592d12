# shellcheck shell=sh disable=SC2154,SC2034,SC2030
# Logs in to the replica's master with its masteruser and masterauth.
link=$(ask INFO replication) && user=$(setting masteruser) && password=$(setting masterauth) || exit 1
[ -n "$directory" ] || { unknown login 'the CONFIG command is renamed or denied'; exit 0; }
host=$(field master_host "$link")
[ -n "$host" ] || exit 0
# hold-replica.sh may have marked both.
user=${user#perdure-held:*:}
[ "$password" != perdure-held ] || password=''
said=$(
  unset REDISCLI_AUTH
  login=${password:+$user} port=$(field master_port "$link")
  [ -z "$password" ] || export REDISCLI_AUTH="$password"
  cli -h "$host" PING 2>&1 </dev/null | sed -n '1{s/^AUTH failed: //;p;}'
)
case $said in
  PONG | NOPERM*) ;;
  *WRONGPASS* | *NOAUTH* | *'invalid password'* | *'without any password configured'*) echo "rejected $said" ;;
  *) unknown login "${said:-the master did not answer}" ;;
esac
