# shellcheck shell=sh disable=SC2154,SC2016
# Runs the script in $STEP while a session holds a lock, so that the steps on one server never overlap. psql drops the
# script's exit status, so the script ends by printing a marker.
login "select current_setting('data_directory')"
cd "$answer" || exit 1
export STEP STEP_TERM="$1" STEP_NAMES="${2:-}" STEP_BYTES="${3:-0}" STEP_AVOID="${4:-}"
stay="select set_config(name, '0', false) from pg_settings where name = 'idle_session_timeout'"
said=$(psql -XAtqw -d postgres -v ON_ERROR_STOP=1 -c '\o /dev/null' -c "$stay" -c 'select pg_advisory_lock(1885696612, 1)' -c '\! sh -ec "$STEP"')
case $said in *@done@) printf '%s' "${said%@done@}" ;; *) exit 1 ;; esac
