# shellcheck shell=sh disable=SC2154
# Reports whether the restored tables match the source database. The dump contains queries that compare each table's
# checksum with the source's. They already ran while the dump was loaded, before any client or scheduled event could
# change a table. This script only reads their results.
results=/perdure-restore/mysql/results
grep -qsx perdure-end "$results" || skip 'the dump has no checksums'
differing=$(sed -n "/^perdure-checksum${tab}1$tab/d; s/^perdure-checksum${tab}[^$tab]*$tab//p" "$results" | head -n 5 | tr '\n' ' ')
[ -z "$differing" ] || { echo "values differ from the source's in $differing" >&2; exit 1; }
row compared values
row detail "tables whose values match the source's snapshot: $(grep -c '^perdure-checksum' "$results")"
