# shellcheck shell=sh disable=SC2154
$utility snapshot restore --help 2>&1 | grep -q initial-cluster ||
  fail 'the image has no etcdutl, so a restore could not load this backup'
members=$(etcdctl member list)
printf '%s\n' "$members" | grep -qF ", $name, $peer," ||
  fail "a restore could not configure the members: $name with peer URL $peer is not in the member list. Give etcd its name and initial-advertise-peer-urls as flags or variables of the container"
[ -d "$data/member/snap" ] || fail "$data is not the data directory. Give etcd its data-dir as a flag or a variable of the container"
state=$(revision) bytes=$(size)
row data directory "$data"
[ -z "$wal" ] || row data wal "$wal"
row state "$state"
row bytes "$bytes"
