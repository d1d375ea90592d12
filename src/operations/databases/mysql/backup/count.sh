# shellcheck shell=sh disable=SC2154
# Counts the rows of each table. The script runs in two places:
# - On the source, after the dump. $1 holds the server-wide write counters that `activity` read before the dump. If 10
#   rows have been inserted or deleted since then, any table may have up to 10 more rows than the dump has.
# - On a restored server. $1 is empty.
# If the server is idle and runs no scheduled events, each table also gets a checksum. The dump has checksums too, but
# they are verified during the load. The ones computed here also catch changes that happen after the load.
values=$(sql -e "SELECT @@event_scheduler <> 'ON' OR NOT EXISTS (SELECT 1 FROM information_schema.events WHERE status = 'ENABLED')")
if [ -n "$1" ]; then
  activity
  [ "$rows $updates $renames" = "$1" ] || values=0
elif [ -z "$2" ]; then values=0; fi
# A table gets no checksum unless its values are known to fit into the container.
# The checksum is a sum over the rows, so their order does not matter. Adding 0e0 makes a FLOAT print all its digits.
# MySQL reads a count from the table's header only if the query needs no scan, so that count is a subquery.
claimed="CONCAT('(SELECT COUNT(*) FROM ', CONVERT(UNHEX(id) USING utf8mb4), ')')"
queries=$(sql --raw -e "$session
  SELECT CONCAT('SELECT CONVERT(0x', MIN(HEX($table)), ' USING utf8mb4), ',
    IF(MIN(engine IN ('MyISAM', 'Aria')), CONCAT($claimed, ', -(', $claimed, ' <> IFNULL(SUM(1), 0))'), CONCAT('COUNT(*), ', MIN(engine <=> 'InnoDB'))), ', IF(', MIN($fits), ', IFNULL(SUM(CRC32(CONCAT_WS(0x2c, ',
    GROUP_CONCAT(IF($values AND $dumped AND $fits, CONCAT('IFNULL(CRC32(', CONVERT($column USING utf8mb4), IF(data_type IN ('float', 'double'), ' + 0e0', ''), '), -1)'), '0')
      ORDER BY ordinal_position), '))), 0), '''') FROM ', CONVERT(UNHEX(id) USING utf8mb4), ';') $columns GROUP BY id")
counts=$(printf '%s\n' "$session $queries" | sql)
gained=0 unchanged=${values#0}
if [ -n "$1" ]; then
  activity
  gained=$((rows - ${1%% *}))
  [ "$renames" = "${1##* }" ] || gained=-1
  [ "$rows $updates $renames" = "$1" ] || unchanged=''
fi
[ -z "$counts" ] || printf '%s\n' "$counts" | while IFS=$tab read -r name count transactional checksum; do
  # MyISAM and Aria answer COUNT(*) from the table's header. If a scan finds a different number of rows, the table is
  # corrupt.
  if [ "$transactional" = -1 ]; then row "$name" "$count" "$count" unread
  elif [ "$gained" -lt 0 ] || { [ "$gained" -gt 0 ] && [ "$gained" -ge "$count" ]; }; then row "$name" "$count" -
  elif [ "$transactional" != 1 ]; then row "$name" "$count" 0
  elif [ "$gained" = 0 ]; then row "$name" "$count" "$count" exact ${unchanged:+"$checksum"}
  else row "$name" "$count" $((count - gained)); fi
done
# On a restored server, also list the tables whose rows are stored elsewhere, such as FEDERATED tables. Older backups
# list these tables, so the comparison would otherwise report them as missing. Their rows are not counted.
[ -n "$1" ] || sql -e "$session SELECT $table, '-' $tables AND $external"
