# shellcheck shell=sh disable=SC2154
# Counts the keys that are certain to be in the snapshot. Keys with a lease are left out, because they can expire.
# $1 is etcd's revision from just before the snapshot. A key counts if it existed at that revision and still exists.
# A non-empty $2 requests a checksum as well. In that case, keys modified since revision $1 are also left out, because
# the snapshot may have different values for them.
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
