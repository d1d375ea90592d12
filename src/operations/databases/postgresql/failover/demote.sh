# shellcheck shell=sh
# The wait stays, so the server acknowledges nothing by itself even if its entrypoint deletes standby.signal.
settings=$(cat)
edit 'primary_(conninfo|slot_name) ' "$settings"
put standby.signal </dev/null
