# shellcheck shell=sh
keyspace=$(cli INFO keyspace)
for database in $(printf '%s\n' "$keyspace" | sed -n 's/^db\([0-9]*\):.*/\1/p'); do cli -n "$database" --scan; done
