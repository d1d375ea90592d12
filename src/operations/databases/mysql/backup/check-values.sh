# shellcheck shell=sh disable=SC2154
# Reports the results of the checksum queries in the dump. Those queries compared each table with the source's checksum
# during the load, before any client or scheduled event could change the table.
results=/perdure-restore/mysql/results
grep -qsx perdure-end "$results" || skip 'the dump has no checksums'
differing=$(sed -n "/^perdure-checksum${tab}1$tab/d; s/^perdure-checksum${tab}[^$tab]*$tab//p" "$results" | head -n 5 | tr '\n' ' ')
[ -z "$differing" ] || { echo "values differ from the source's in $differing" >&2; exit 1; }
row compared values
row detail "tables whose values match the source's snapshot: $(grep -c '^perdure-checksum' "$results")"
