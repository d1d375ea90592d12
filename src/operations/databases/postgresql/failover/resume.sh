# shellcheck shell=sh
end_recovery
rm -f standby.signal
edit 'primary_(conninfo|slot_name) '
apply true
