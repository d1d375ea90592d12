# shellcheck shell=sh disable=SC2154
holds 'not pg_is_in_recovery()' || fail 'it is a standby'
if [ -n "$STEP_NAMES" ]; then
  keeps=$(retention)
  edit "$OUR_WAIT" "synchronous_standby_names = 'ANY 1 ($STEP_NAMES)'" "$keeps"
else
  edit "$OUR_WAIT"
fi
apply true
