# shellcheck shell=sh disable=SC2154
# A standby stops counting once its WAL sender has reloaded. Commits begin to wait once the checkpointer has, which can
# be minutes later. Nothing shows that but a commit that waits, so one session commits empty messages while another watches.
named="application_name = any ('{$STEP_NAMES}')"
probe="from pg_stat_activity where application_name = 'perdure-probe'"

replayed=$(sql -c "select coalesce(max(replay_lsn), pg_current_wal_flush_lsn()) from pg_stat_replication where $named")

commits_wait() {
  {
    PGAPPNAME=perdure-probe sql -c 'set log_min_messages = panic; set synchronous_commit = on' -c "do \$\$ begin for i in 1..2000 loop
      perform pg_logical_emit_message(true, 'perdure', ''::text); commit; perform pg_sleep(0.001); end loop; end \$\$" || :
  } >/dev/null 2>&1 &
  seen=$(sql -c "do \$\$ begin while clock_timestamp() < now() + '3s' loop
      perform pg_sleep(0.0005), pg_stat_clear_snapshot();
      if exists (select $probe and wait_event = 'SyncRep') then set perdure.waits = t; exit; end if;
    end loop; end \$\$" -c "select current_setting('perdure.waits', true)") || seen=
  sql -c "select pg_terminate_backend(pid) $probe" >/dev/null || :
  wait
  [ "$seen" = t ]
}

if soon "current_setting('synchronous_standby_names') = 'ANY 1 ($STEP_NAMES)'
  and not exists (select from pg_stat_replication where sync_priority > 0 and not $named)" && commits_wait; then
  # Any commit that did not wait for these standbys is before this position.
  position=$(sql -c 'select pg_current_wal_flush_lsn()')
  # A standby whose log has diverged, as after a rollback of the leader's volume, can flush WAL but replays none of it.
  if soon "exists (select from pg_stat_replication
    where $named and sync_priority > 0 and flush_lsn >= '$position' and replay_lsn > '$replayed')"; then
    echo proved
  fi
fi
