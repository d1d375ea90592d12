# shellcheck shell=sh disable=SC2154,SC2034
# Begins every step. Perdure's settings are further lines at the end of postgresql.auto.conf, where they override the
# user's own and leave them in place. ALTER SYSTEM drops comments, so each line is recognized by its value.
umask 077
OUR_WAIT="synchronous_standby_names = 'ANY 1 \\(perdure_"
OUR_SOURCE="primary_conninfo = '.*[ ?&]application_name=perdure_[a-z0-9_]*'\$|perdure\\.(name|detached) "
OUR_RETENTION="wal_keep_size = '\\+"
OUR_MUTE="log_min_messages = 'FaTaL'"
LEADER_SETTINGS=perdure-leader-settings

sql() { psql -XAtqw -d postgres -v ON_ERROR_STOP=1 "$@"; }
fail() { echo "$1" >&2; exit 1; }
holds() { [ "$(sql -c "select $1")" = t ]; }
reload() { sql -c 'select pg_reload_conf()' >/dev/null; }
recorded() { sed -n "s/^perdure\\.$1 = '\\(.*\\)'\$/\\1/p" postgresql.auto.conf; }

# soon CONDITION: waits some seconds for a condition in SQL.
soon() {
  tries=0
  until holds "$1"; do
    [ $((tries += 1)) -lt 40 ] || return 1
    sleep 0.05
  done
}

# give_to_server FILE: is for a step that runs as root.
give_to_server() { [ "$(id -u)" != 0 ] || chown "$(stat -c %u:%g .)" "./$1"; }

make_directory() {
  [ -d "$1" ] || { make_directory "$(dirname "./$1")" && mkdir "./$1" && give_to_server "$1" && sync "./$1/.."; }
}

# put FILE: durably replaces a file with the input. A base backup skips the temporary name.
put() {
  cat >pgsql_tmp.perdure
  give_to_server pgsql_tmp.perdure
  sync pgsql_tmp.perdure
  parent=./$1
  make_directory "${parent%/*}"
  mv pgsql_tmp.perdure "./$1"
  sync "${parent%/*}"
}

# edit PATTERN [LINE...]: replaces the lines that begin with a pattern, and records the term.
edit() {
  kept=$(LC_ALL=C sed -E "/^($1|perdure\\.term |\$)/d" postgresql.auto.conf)
  shift
  printf '%s\n' "$kept" "perdure.term = '$STEP_TERM'" "$@" | put postgresql.auto.conf
}

# apply CONDITION: reloads, and waits until a new session meets the condition.
apply() {
  reload
  soon "current_setting('perdure.term', true) = '$STEP_TERM' and $1" || fail 'a reload has no effect; see pg_file_settings'
}

# Prints a line that keeps WAL for standbys, if the user's own settings keep none. Unlike a slot, it cannot fill the volume.
retention() {
  quarter=$(($(stat -f -c '%a * %S' pg_wal/) / 4))
  has_own="exists (select from pg_file_settings where lower(name) = 'wal_keep_size' and setting !~ '^([+]|0[^0-9]*\$)')"
  if [ "$STEP_BYTES" != 0 ] && holds "not $has_own"; then
    echo "wal_keep_size = '+$(((quarter < STEP_BYTES ? quarter : STEP_BYTES) / 1048576))MB'"
  fi
}

# source_line NAME VALUE CONDITION: prints a setting whose value is an expression of the columns of source.sql.
source_line() {
  sql -c "select format('$1 = ''%s''', replace(replace($2, E'\\\\', E'\\\\\\\\'), '''', '''''')) from ($SOURCE_SQL) s where $3"
}

# replace_source [LINE...]: replaces Perdure's lines about a standby's source.
replace_source() {
  holds 'pg_is_in_recovery()' || fail 'it is not a standby'
  own=$(source_line primary_conninfo given 'not is_own')
  [ -z "$(recorded detached)" ] || OUR_SOURCE="$OUR_SOURCE|primary_conninfo = ''\$"
  edit "$OUR_SOURCE|$OUR_WAIT" "$own" "$@"
}

# Promotes a standby. A query that conflicts with the replay would hold that up, for ever with some settings.
end_recovery() {
  seconds=0
  until holds 'case when pg_is_in_recovery() then pg_promote(true, 1) else true end' 2>/dev/null; do
    [ $((seconds += 1)) -lt 600 ] || fail 'it is still replaying WAL'
    sql -c "select pg_terminate_backend(pid) from pg_stat_activity where pg_is_in_recovery() and pid <> pg_backend_pid()
      and backend_type = 'client backend' and (xact_start is not null or backend_xmin is not null)" >/dev/null
  done
}

latest=$(recorded term)
[ "${latest:-0}" -le "$STEP_TERM" ] || fail "this step has the term $STEP_TERM, and the server is at $latest"
