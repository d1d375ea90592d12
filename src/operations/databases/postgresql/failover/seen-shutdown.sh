# shellcheck shell=sh disable=SC2154
# A restartpoint makes the control file name the last checkpoint that was replayed. Only that of a shutdown is its own
# redo point. The record and a page header take less than 200 bytes.
soon 'pg_last_wal_replay_lsn() >= pg_last_wal_receive_lsn()' || :
sql -c checkpoint -c "select checkpoint_lsn = redo_lsn and checkpoint_lsn - '0/0' >= $STEP_BYTES
  and greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - checkpoint_lsn < 200 from pg_control_checkpoint()"
