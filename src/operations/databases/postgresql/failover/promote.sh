# shellcheck shell=sh disable=SC2154
if holds 'pg_is_in_recovery()'; then
  [ -n "$(recorded detached)" ] || fail 'it is not detached'
  holds 'pg_promote(true, 600)' || fail 'it is still replaying WAL'
fi
sql -c "select pg_create_physical_replication_slot(name) from unnest('{$STEP_NAMES}'::text[]) name
  where name not in (select slot_name from pg_replication_slots)" >/dev/null
# These files take effect at the next start. Until the last is in place, a restarted server is still a detached standby.
files="json_each_text(pg_read_file('perdure-leader-settings')::json)"
paths=$(sql -c "select key from $files where key <> 'postgresql.auto.conf'")
for path in $paths; do
  content=$(sql -c "select value from $files where key = '$path'")
  mkdir -p "$(dirname "$path")"
  [ -L "$path" ] || printf '%s\n' "$content" | base64 -d | put "$path"
done
content=$(sql -c "select value from $files where key = 'postgresql.auto.conf'")
kept=$(printf '%s\n' "$content" | base64 -d | LC_ALL=C sed -E "/^($OUR_WAIT|perdure\\.|primary_(conninfo|slot_name) )/d")
printf '%s\n' "$kept" "perdure.term = '$STEP_TERM'" | put postgresql.auto.conf
