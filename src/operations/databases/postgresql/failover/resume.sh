# shellcheck shell=sh
if holds 'pg_is_in_recovery()'; then
  holds 'pg_promote(true, 600)' || fail 'it is still replaying WAL'
fi
rm -f standby.signal
edit 'primary_(conninfo|slot_name) '
apply true
