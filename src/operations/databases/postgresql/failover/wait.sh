# shellcheck shell=sh disable=SC2154
holds 'not pg_is_in_recovery()' || fail 'it is a standby'
keeps=$(retention)
edit "$OUR_WAIT|$OUR_RETENTION" "${STEP_NAMES:+synchronous_standby_names = 'ANY 1 ($STEP_NAMES)'}" "$keeps"
apply true
