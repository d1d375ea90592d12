# shellcheck shell=sh disable=SC2034
# Finds the server process and its cassandra.yaml.
find_java org.apache.cassandra.service.CassandraDaemon
property() { argument "s/^-D$1=//p" | tail -n 1; }
file=$(property 'cassandra\.config')
file=${file#file://}
for each in $(argument '/^-cp$/{n;p;}' | tr ':' '\n' | grep -v '\.jar$') "${CASSANDRA_CONF:-/etc/cassandra}"; do
  [ -r "$file" ] || file=$each/cassandra.yaml
done
[ -r "$file" ] || { echo "cannot find the server's cassandra.yaml" >&2; exit 1; }
setting() { sed -n "s/^$1: *\\([^ #]*\\).*/\\1/p" "$file" | tail -n 1 | tr -d "\"'"; }

directories=$(sed -n '/^data_file_directories:/,/^[a-z]/p' "$file" | tr -d "\"'" | tr '[],' '   ' |
  sed 's/#.*//; 1!{/^[a-z]/d;}' | tr ' ' '\n' | grep '^/')
directories=${directories:-$(property 'cassandra\.storagedir')/data}
