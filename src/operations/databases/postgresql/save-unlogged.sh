# shellcheck shell=sh disable=SC2154,SC2034
# Prints a psql script that fills the unlogged tables, which a base backup leaves empty. Each table is read in its own
# transaction, so only one is locked at a time.
find_harm() {
  waiting=$(sql -d postgres -c "select count(*) from pg_stat_activity where wait_event_type = 'Lock' and query_start < now() - interval '3 s'
    and pg_blocking_pids(pid) && array(select pid from pg_stat_activity where application_name = '$reader')") || return
  [ "$waiting" = 0 ] && return
  harm='clients were waiting for a lock on an unlogged table'
  sql -d postgres -c "select pg_terminate_backend(pid) from pg_stat_activity where application_name = '$reader'"
}
reader=perdure-unlogged-$$
# Both ends use the same text forms of values.
settings="set timezone = 'UTC'; set datestyle = 'ISO'; set intervalstyle = 'postgres'; set extra_float_digits = 3; set lc_monetary = 'C';
set standard_conforming_strings = on; set row_security = off; set max_parallel_workers_per_gather = 0;"
save_database() {
  # Sequences come first, so that new rows do not take the keys of saved ones.
  relations=$(run_sql "select oid from pg_class where relpersistence = 'u' and relkind in ('S', 'r') order by relkind = 'r'") || return
  [ -n "$relations" ] || return 0
  # As a replica, the session fires no triggers and checks no foreign keys.
  printf '%s\n' "\\connect $database" "$settings" 'set session_replication_role = replica; set default_transaction_read_only = off;'
  {
    printf '%s\n' "$settings set lock_timeout = '5s';" "select format('set client_encoding = %L;', current_setting('client_encoding'));"
    for relation in $relations; do printf '%s\n' "\\set relation $relation" "$TABLE_SQL"; done
  } | PGAPPNAME=$reader sql -d "$database" || exit
}
watch_output in_each_database save_database
