# shellcheck shell=sh disable=SC2154
persistence=$(cli INFO persistence)
[ "$(field "$persistence" loading)" = 0 ] || { echo 'the server is loading its data' >&2; exit 1; }
own=$(field "$server" valkey_version)
row directory "$directory"
row version "${own:-$(field "$server" redis_version)}"
row detail isValkey "${own:+1}"
row detail appends "$(field "$persistence" aof_enabled)"
row detail rdb "${rdb:-dump.rdb}"
name=$(setting appendfilename "${PERDURE_AOF:-}")
row detail aof "${name:-appendonly.aof}"
row detail aofDirectory "$(setting appenddirname "${PERDURE_AOF_DIRECTORY:-}")"
row detail modules "$(cli MODULE LIST 2>/dev/null | sed -n '/^path$/{n;/\.so$/p;}' | tr '\n' ' ')"
for name in appendonly appendfsync save maxmemory maxmemory-policy maxclients databases timeout notify-keyspace-events min-replicas-to-write; do
  row setting $name "$(setting $name)"
done
row setting TLS "${tls:-false}"
row needs TLS "${tls:-false}"
# Versions differ in which defaults they print.
cli ACL LIST 2>/dev/null | sed -nE "s/ (sanitize-payload|alldbs|resetchannels|&\\*)//g; s/^user ([^ ]+) /holds${tab}account \\1$tab/p"
lasting=$(cli INFO keyspace | sed -n 's/^db[0-9]*:keys=\([0-9]*\),expires=\([0-9]*\).*/+ \1 - \2/p' | tr '\n' ' ')
# shellcheck disable=SC2004
row items $(($lasting + 0))
