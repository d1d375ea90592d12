# shellcheck shell=sh
# Prints the standby's settings that are on its volume. Its pod supplies any others to the next volume too.
on_volume="starts_with(sourcefile, current_setting('data_directory') || '/')"
source_line primary_conninfo given "$on_volume"
sql -c "select format('%s = %L', name, setting) from pg_settings where name = 'primary_slot_name' and $on_volume"
