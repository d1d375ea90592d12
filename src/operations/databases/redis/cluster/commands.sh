# shellcheck shell=sh disable=SC2154
# Changes the cluster. The arguments are "failover", "idle", "reshard|fix POD-ADDRESS OPTION...", "functions POD-ADDRESS",
# or a Redis command to run as it is.
ok() { reply=$(cli "$@" 2>&1); case $reply in OK*) ;; *) echo "$1 $2: $reply" >&2; exit 1 ;; esac; }

case $1 in
  failover)
    ok CLUSTER FAILOVER
    # Wait up to 6 s for the promotion, because Redis abandons a manual failover after 5 s.
    for _ in 1 2 3 4 5 6; do sleep 1; case $(cli ROLE) in master*) exit 0 ;; esac; done
    echo 'CLUSTER FAILOVER timed out' >&2; exit 1 ;;
  idle | reshard | fix)
    # Refuse to run while an earlier batch of slot moves is in progress. A batch can outlive its exec request.
    for process in /proc/[0-9]*; do
      if { read -r name <"$process/comm"; } 2>/dev/null && [ "$name" = "$client" ] && grep -qs -e --cluster "$process/cmdline"; then
        echo "another $client --cluster command is still running" >&2; exit 1
      fi
    done
    [ "$1" != idle ] || exit 0
    # The client passes this address to other members as the target of MIGRATE, so it must not be the loopback address.
    command=$1 address=$2; shift 2
    # MIGRATE blocks its source, which must answer again before the others fail it over.
    limit=$(cli CONFIG GET cluster-node-timeout 2>/dev/null | sed -n '2{/^[0-9][0-9]*$/p;}')
    set -- "$@" --cluster-timeout $((${limit:-5000} / 2))
    # `--cluster fix` asks for confirmation before it assigns slots that have no owner. Leave stdin empty, so that it
    # never assigns them.
    reply=$(cli --cluster "$command" "$address:$port" "$@" 2>&1 </dev/null) || { printf '%s\n' "$reply" | tail -n 3 >&2; exit 1; } ;;
  functions) cli -h "$2" -D '' FUNCTION DUMP | ok -x FUNCTION RESTORE ;;
  *) ok "$@" ;;
esac
