# shellcheck shell=sh disable=SC2154
# Runs after the copy; $1 holds the counters from before it. No table can have gained more rows since then than the whole server.
# A restored server is asked without counters.
queries=$(sql --raw -e "SELECT CONCAT('SELECT CONVERT(0x', HEX($table), ' USING utf8mb4), COUNT(*), ', engine <=> 'InnoDB', ' FROM ', CONVERT($quoted USING utf8mb4), ';') $tables")
counts=$(printf '%s\n' "$queries" | sql)
gained=0
if [ -n "$1" ]; then
  activity
  gained=$((rows - ${1% *}))
  [ "$renames" = "${1#* }" ] || gained=-1
fi
[ -z "$counts" ] || printf '%s\n' "$counts" | while IFS=$tab read -r name count transactional; do
  if [ "$gained" -lt 0 ] || { [ "$gained" -gt 0 ] && [ "$gained" -ge "$count" ]; }; then row "$name" "$count" -
  elif [ "$transactional" != 1 ]; then row "$name" "$count" 0
  elif [ "$gained" = 0 ]; then row "$name" "$count" "$count" exact
  else row "$name" "$count" $((count - gained)); fi
done
