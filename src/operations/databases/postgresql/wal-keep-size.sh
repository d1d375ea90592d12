# shellcheck shell=sh
# Runs an ALTER SYSTEM statement, reloads, and waits until a new session has the wal_keep_size of $2 bytes.
sql -d postgres -c "$1" -c 'select pg_reload_conf()' >/dev/null
for _ in 1 2 3 4 5 6 7 8 9 10; do
  [ "$(sql -d postgres -c "select pg_size_bytes(current_setting('wal_keep_size'))")" != "$2" ] || exit 0
  sleep 1
done
echo 'the reload had no effect; see pg_file_settings' >&2
exit 1
