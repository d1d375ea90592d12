# shellcheck shell=sh disable=SC2154
holds 'not pg_is_in_recovery()' || fail 'it is a standby'

# A session keeps the synchronous_commit that its role or database had at its login, and no view shows that value. So
# if those settings have ever been changed, every session must be younger than their catalog's file.
catalog="'pg_db_role_setting'::regclass"
never_changed="current_setting('track_counts')::bool and pg_stat_get_tuples_updated($catalog) + pg_stat_get_tuples_deleted($catalog) = 0"
require_new_sessions() {
  older=$(sql -c "select count(*) || ' sessions from before ' || max(changed)
    from pg_stat_activity, (select (pg_stat_file(pg_relation_filepath($catalog))).modification + '1s') file (changed)
    where backend_type = 'client backend' and backend_start < changed and pid <> pg_backend_pid()
      and pid not in (select pid from pg_locks where locktype = 'advisory' and classid = 1885696612)")
  [ -z "$older" ] || fail "$older may have an earlier synchronous_commit of their role or database. Reconnect them"
}
if [ -n "$STEP_NAMES" ] && ! grep -Eq "^$OUR_WAIT" postgresql.auto.conf && ! holds "$never_changed"; then
  require_new_sessions
  # Only a checkpoint brings the file's time up to date.
  sql -c checkpoint
  require_new_sessions
fi

waits=''
[ -z "$STEP_NAMES" ] || waits="synchronous_standby_names = 'ANY 1 ($STEP_NAMES)'"
keeps=$(retention)
edit "$OUR_WAIT|$OUR_RETENTION" "$waits" "$keeps"
apply true
