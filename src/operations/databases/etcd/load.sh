# shellcheck shell=sh disable=SC2154
# $2 is this member's DNS name, $3 lists the pods of the new cluster, and $4 is a token that is unique to that cluster.
host=$2 pods=$3 token=$4
data=$(location directory) wal=$(location wal)
[ -n "$host" ] || host=$(cat /etc/hostname)
pod=${host%%.*} domain=${host#*.}
service=${domain%%.*} namespace=${domain#*.}
namespace=${namespace%.svc}

# Accept only peer addresses of the new cluster. Any other address could belong to a member of the source cluster.
for url in $(printf '%s\n' "$peer,$(expand "${PERDURE_ETCD_CLUSTER:-${ETCD_INITIAL_CLUSTER:-}}")" | tr ',' ' '); do
  address=${url#*://}
  address=${address%:*}
  case $address in
  localhost | 127.0.0.1 | "${pod%-*}"-[0-9]*)
    case ${address#"${address%%.*}"} in
    '' | .0.0.1 | ".$service" | ".$service.$namespace" | ".$domain" | ".$domain".* | ".$namespace.svc" | ".$namespace.svc".*) continue ;;
    esac
    ;;
  esac
  fail "the peer address $address is not a pod of the restored StatefulSet, so the copy could connect to its source. Correct it in manifests.yaml"
done

cluster=''
for each in $pods; do
  case $each,$name,$peer in "$pod",* | *,*"$pod"*,*"$pod"*) ;; *) fail "cannot derive the name and peer URL of $each from $name and $peer" ;; esac
  cluster=$cluster$(printf '%s\n' "$peer" | tr ',' '\n' | sed "s|^|,$name=|; s|$pod|$each|g" | tr -d '\n')
done

# The restore tool needs a directory that does not exist yet, but the data directory may be the root of its volume,
# which always exists. So restore into a subdirectory, and move the files afterwards.
mkdir -p "$data"
work=$data/.perdure-restore
rm -rf "$work" "$data/member"
mkdir "$work"
cat >"$work/snapshot"
# Raise the revision past any that a client has seen, and mark the earlier ones as compacted. A watcher then gets an
# error and reads again, instead of keeping stale data. https://etcd.io/docs/v3.6/op-guide/recovery/
set --
case $($utility snapshot restore --help 2>&1) in *--bump-revision*) set -- --bump-revision 1000000000 --mark-compacted ;; esac
log=$($utility snapshot restore "$@" "$work/snapshot" --data-dir "$work/data" --name "$name" --initial-cluster "${cluster#,}" \
  --initial-advertise-peer-urls "$peer" --initial-cluster-token "$token" 2>&1) || fail "$(printf '%s\n' "$log" | tail -n 1)"
mv "$work/data/member" "$data/member"
rm -rf "$work"
if [ -n "$wal" ]; then mkdir -p "$wal" && mv "$data"/member/wal/* "$wal" && rmdir "$data/member/wal"; fi
chmod 700 "$data" 2>/dev/null || :
sync
