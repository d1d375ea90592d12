# shellcheck shell=sh
grep -q '# perdure migrate$' postgresql.auto.conf || { echo 'the entrypoint has replaced the copied files' >&2; exit 1; }
# No standby will read from these slots, so they would keep WAL until the volume is full.
sql -d postgres -c "select pg_drop_replication_slot(slot_name) from pg_replication_slots where slot_type = 'physical'" -c checkpoint >/dev/null
kept=$(sed '/# perdure migrate$/d' postgresql.auto.conf)
printf '%s\n' "$kept" >postgresql.auto.conf
flush .
