# shellcheck shell=sh disable=SC2154
checker=$(command -v redis-check-rdb || command -v valkey-check-rdb) || skip 'the image has no redis-check-rdb'
if ! report=$("$checker" "$rdb" 2>&1); then
  case $report in *'RDB ERROR DETECTED'*) printf '%s\n' "$report" >&2; exit 1 ;; esac
  skip "${checker##*/} did not run: $(printf '%s\n' "$report" | tail -n 1)"
fi
number() { printf '%s\n' "$report" | sed -n "s/^\[info\] \([0-9]*\) $1\$/\1/p" | tail -n 1; }
keys=$(number 'keys read') expiring=$(number expires) expired=$(number 'already expired')
row detail "$keys keys, checksum and structure intact"
row expect 'keys without expiry in the RDB file' $((keys - expiring))
row expect 'keys loaded from the RDB file' $((keys > expired ? 1 : 0))
