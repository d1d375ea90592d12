# shellcheck shell=sh disable=SC2154
# Replication does not carry the configuration files, so a rule that the leader's pg_hba.conf has lost would go on
# admitting clients here. The standby keeps only the lines that make it one.
holds 'pg_is_in_recovery()' || fail 'it is not a standby'
[ -s "$LEADER_SETTINGS" ] || fail "it has no copy of the leader's settings"
take_settings
of_standby="primary_(conninfo|slot_name) |perdure\\.|wal_retrieve_retry_interval |$OUR_RETENTION"
theirs=$(printf '%s\n' "$leaders_own" | LC_ALL=C sed -E "/^($of_standby|recovery_(target|end))/d")
own=$(LC_ALL=C grep -aE "^($of_standby)" postgresql.auto.conf)
printf '%s\n' "$theirs" "$own" | put postgresql.auto.conf
before=$(sql -c 'select pg_conf_load_time()')
reload
soon "pg_conf_load_time() > '$before'" || fail 'a reload has no effect'
sql -c 'select exists (select from pg_settings where pending_restart)'
