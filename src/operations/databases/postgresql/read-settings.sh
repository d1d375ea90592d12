# shellcheck shell=sh disable=SC2154
# Prints the configuration files in the format of failover/settings.sql, but only those that a backup has too.
files=$(sql -d postgres -c "$SETTINGS_SQL")
[ ! -f patroni.dynamic.json ] || echo "$(base64 <patroni.dynamic.json | tr -d '\n'):patroni.dynamic.json"
printf '%s\n' "$files" | grep -v '^[^:]*:\.\./'
