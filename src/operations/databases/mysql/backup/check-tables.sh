# shellcheck shell=sh disable=SC2154
statements=$(sql --raw -e "SELECT CONCAT('CHECK TABLE ', CONVERT($quoted USING utf8mb4), ';') $tables AND engine IN ('InnoDB', 'MyISAM', 'Aria')")
[ -n "$statements" ] || skip 'there are no tables'
report=$(printf '%s\n' "$statements" | sql)
if printf '%s\n' "$report" | grep -iE "${tab}check${tab}(error${tab}|status${tab}[^O])" >&2; then exit 1; fi
row detail "tables checked with their indexes: $(printf '%s\n' "$report" | grep -c "${tab}status${tab}OK")"
