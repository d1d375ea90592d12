# shellcheck shell=sh
# The mark holds until the standby replays further, which it can do only with a sound log. A base backup skips its name.
sql -c 'select pg_last_wal_replay_lsn()' | put pgsql_tmp.overwritten
