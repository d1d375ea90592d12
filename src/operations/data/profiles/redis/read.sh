# shellcheck shell=sh
for database in $(cli INFO keyspace | sed -n 's/^db\([0-9]*\):.*/\1/p'); do cli -n "$database" --scan; done
