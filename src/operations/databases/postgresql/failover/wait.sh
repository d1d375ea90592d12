# shellcheck shell=sh disable=SC2154
holds 'not pg_is_in_recovery()' || fail 'it is a standby'
waits=''
[ -z "$STEP_NAMES" ] || waits="synchronous_standby_names = 'ANY 1 ($STEP_NAMES)'"
keeps=$(retention)
edit "$OUR_WAIT|$OUR_RETENTION" "$waits" "$keeps"
apply true
