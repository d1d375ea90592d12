# shellcheck shell=sh disable=SC2154
# Counts the keys that the snapshot must contain. $1 is the revision before the snapshot. If a key was created by then
# and still exists, it is in the snapshot. If it has not been modified since, it has the same value there. $2 asks for a
# checksum of those unmodified values. Leases expire, so keys with a lease are not counted.
if [ -n "$2" ]; then only=false since=Mod; else only=true since=Create; fi
report=$({ etcdctl get '' --from-key --keys-only=$only --write-out=fields && echo end; } |
  LC_ALL=C awk -v before="$1" -v hash="${2:+sha256sum}" -v since="\"${since}Revision\"" -v OFS='\t' '
  $1 == "\"Revision\"" { revision = $3 }
  $1 == since { written = $3 }
  $1 == "\"Key\"" { key = $0 }
  $1 == "\"Value\"" { value = $0 }
  $1 == "\"Lease\"" && $3 == 0 {
    keys++
    if (before == "" || written + 0 <= before + 0) { kept++; if (hash) print key, value | hash }
  }
  { last = $0 }
  END {
    if (last != "end") exit 1
    if (hash) { print "" | hash; close(hash) }
    print "keys without a lease", keys + 0, kept + 0, (revision == before ? "exact" : "")
  }')
row "keys${report#*keys}" ${2:+"${report%% *}"}
