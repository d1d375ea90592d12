# shellcheck shell=sh disable=SC2154,SC2034
# Switches over to a replica without losing writes. SENTINEL FAILOVER alone loses the writes that the old leader
# acknowledges before it learns of the new leader. So this script takes these steps on the old leader:
# 1. Pause writes. The pause expires even if the script is killed.
# 2. Wait until every replica that Sentinel could choose has caught up, and then request the failover.
# 3. Make the old leader a replica of the new leader.
# 4. Close the clients' connections, as Sentinel does. Clients look for the new leader only when they reconnect.
# 5. End the pause.
# https://redis.io/docs/latest/commands/client-pause/
fail() { echo "$1" >&2; exit 1; }
within() { end=$(($(date +%s) + $1)); until $2; do [ "$(date +%s)" -lt $end ] || return 1; sleep 0.1; done; }
copied() {
  cli INFO replication | awk -F '[=,]' -v end="$written" -v known="$replicas" '
    /^slave[0-9]/ { all++; if ($6 == "online" && $8 + 0 >= end + 0) have++ }
    END { exit !(have > 0 && have == all && have >= known + 0) }'
}
moved() { new=$(sentinel get-master-addr-by-name "$name") && [ -n "$new" ] && [ "$new" != "$old" ]; }

program=$client
limited() { timeout 3 "$program" "$@"; }
# The Sentinel at $host, or the pod's own if that is empty.
sentinel() (
  [ -n "$host" ] || { cli -p 26379 SENTINEL "$@" 2>/dev/null; exit; }
  client=limited
  [ -z "$sentinel_password" ] || { export REDISCLI_AUTH="$sentinel_password"; login=''; }
  cli -h "$host" -p "$sentinel_port" SENTINEL "$@" 2>/dev/null </dev/null
)

# Finds a Sentinel in another pod. Every two seconds, each one publishes its address and its name for this server. It is
# used only if the run ID shows that this server is the master that it would replace.
# https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/#sentinels-and-replicas-auto-discovery
find_sentinel() {
  secret REDIS_SENTINEL_PASSWORD VALKEY_SENTINEL_PASSWORD
  sentinel_password=$secret
  run_id=$(printf '%s\n' "$server" | tr -d '\r' | sed -n 's/^run_id://p')
  hellos=$( (client=limited; cli SUBSCRIBE __sentinel__:hello) 2>/dev/null </dev/null | grep -E '^[^,]+,[0-9]+,[0-9a-f]{40},' | sort -u)
  [ -n "$hellos" ] || fail 'no Sentinel has announced itself'
  for hello in $hellos; do
    host=${hello%%,*} sentinel_port=$(echo "$hello" | cut -d , -f 2) name=$(echo "$hello" | cut -d , -f 5)
    said=$(sentinel master "$name")
    printf '%s\n' "$said" | grep -qx "$run_id" && return
  done
  case $said in
    *NOAUTH* | *WRONGPASS*) fail 'the Sentinels need another password. Set REDIS_SENTINEL_PASSWORD in this container' ;;
    '') fail "this pod cannot connect to a Sentinel, such as $host:$sentinel_port" ;;
    *) fail 'no Sentinel confirms that this member is the leader' ;;
  esac
}

began=$(date +%s) host=''
name=$(sentinel masters | sed -n 2p)
[ -n "$name" ] || find_sentinel
old=$(sentinel get-master-addr-by-name "$name")
replicas=$(sentinel replicas "$name" | sed -n '/^flags$/{n;p;}' | grep -cx slave)
[ "$replicas" -gt 0 ] || fail 'Sentinel reports no healthy replica'
[ "$(cli ROLE | sed -n 1p)" = master ] || fail 'this member is not the leader'
# The caller waits for 30 s.
[ $(($(date +%s) - began)) -lt 15 ] || fail 'the Sentinels respond too slowly'
said=$(cli CLIENT PAUSE 30000 WRITE); [ "$said" = OK ] || fail "cannot pause writes: $said"
written=$(cli ROLE | sed -n 2p)
said='not every replica has caught up'
within 4 copied && said=$(sentinel failover "$name")
# A request without an answer may have begun a failover, so writes stay paused.
case $said in OK | INPROG* | '') ;; *) cli CLIENT UNPAUSE; fail "$said" ;; esac
within 22 moved || fail 'Sentinel did not promote a replica'
# shellcheck disable=SC2086
cli REPLICAOF $new | grep -q ^OK && { cli CLIENT KILL TYPE normal; cli CLIENT KILL TYPE pubsub; cli CLIENT UNPAUSE; }
