# shellcheck shell=sh disable=SC2154
# Commits begin to wait once the checkpointer has reloaded, which it does before it sleeps again. A standby stops
# counting once its WAL sender has reloaded. Any commit that did not wait for these standbys is before $position.
named="application_name = any ('{$STEP_NAMES}')"
sleep 0.1
if soon "current_setting('synchronous_standby_names') = 'ANY 1 ($STEP_NAMES)'
  and exists (select from pg_stat_activity where backend_type = 'checkpointer' and wait_event in ('CheckpointerMain', 'CheckpointWriteDelay'))
  and not exists (select from pg_stat_replication where sync_priority > 0 and not $named)"; then
  position=$(sql -c 'select pg_current_wal_flush_lsn()')
  if soon "exists (select from pg_stat_replication where $named and sync_priority > 0 and flush_lsn >= '$position')"; then
    echo proved
  fi
fi
