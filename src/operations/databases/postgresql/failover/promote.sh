# shellcheck shell=sh disable=SC2154
# The mark lets the step be repeated after it has replaced the settings. A base backup skips its name.
mark=pgsql_tmp.promoted
if [ -n "$(recorded detached)" ]; then
  # A volume that was rolled back may still be detached from an earlier promotion.
  [ "$latest" = "$STEP_TERM" ] || fail 'it is not detached in this term'
  [ -s "$LEADER_SETTINGS" ] || fail "it has no copy of the leader's settings"
else
  grep -qsx "$STEP_TERM" "$mark" || fail 'it is not detached'
fi
end_recovery
# The promotion has dropped any incomplete record at the end. Padding keeps the position from going back.
sql -c "select pg_logical_emit_message(false, 'perdure', repeat(' ', least(gap, 65536)::int))
  from pg_wal_lsn_diff(pg_last_wal_receive_lsn(), pg_current_wal_insert_lsn()) gap, generate_series(1, gap, 65536)" \
  -c "select pg_create_physical_replication_slot(name)
  from (select unnest('{$STEP_NAMES}'::text[]) except select slot_name from pg_replication_slots) missing (name)" >/dev/null
# These files take effect at the next start. Until the last is in place, a restarted server is still a detached standby.
if [ -n "$(recorded detached)" ]; then
  take_settings
  echo "$STEP_TERM" | put "$mark"
  keeps=$(LC_ALL=C sed -nE "/^$OUR_RETENTION/p" postgresql.auto.conf)
  printf '%s\n' "$leaders_own" "$keeps" "$SILENT" "perdure.term = '$STEP_TERM'" | put postgresql.auto.conf
fi
rm -f "$LEADER_SETTINGS"
