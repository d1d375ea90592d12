# A workload for `perdure drill --workload`: a Redis client that counts a write only once a replica has it.
# Reading, and the password in REDISCLI_AUTH, come from the built-in workload.
# "Could not connect" is no refusal: redis-cli connects again for each command.
write:
  - sh
  - -c
  - |
    while read -r n; do
      reply=$(printf 'SET perdure-drill:%s 1\nWAIT 1 1000\n' "$n" | redis-cli -h "$PERDURE_HOST" -p "$PERDURE_PORT" 2>&1 | tr '\n' ' ')
      case $reply in
        'OK '[1-9]*) echo "ok $n" ;;
        READONLY* | NOREPLICAS*) echo "refused $n $reply" ;;
        *) echo "unknown $n $reply" ;;
      esac
    done
