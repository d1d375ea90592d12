# shellcheck shell=sh disable=SC2154
# $1 is the revision before the copy. A key that was created by then and still exists is in the snapshot. Leases expire, so keys
# with one are not counted.
{ etcdctl get '' --from-key --keys-only --write-out=fields && echo end; } | awk -v before="$1" -v OFS='\t' '
  $1 == "\"Revision\"" { revision = $3 }
  $1 == "\"CreateRevision\"" { created = $3 }
  $1 == "\"Lease\"" && $3 == 0 { keys++; if (before == "" || created + 0 <= before + 0) kept++ }
  { last = $0 }
  END {
    if (last != "end") exit 1
    print "keys without a lease", keys + 0, kept + 0, (revision == before ? "exact" : "")
  }'
