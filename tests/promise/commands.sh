#!/bin/sh
# A script as somebody wrote it for the first release. It has to go on working as it stands: never mend it here.
# usage: commands.sh PERDURE EMPTY-DIRECTORY
set -eu
perdure=$1
cd "$2"
HOME=$PWD
export HOME
unset KUBECONFIG PERDURE_DATA_DIR XDG_DATA_HOME || true
data=$PWD/data
has() { case "$1" in *"$2"*) ;; *) echo "no $2 in: $1" >&2; exit 1 ;; esac }

cat > set.yaml <<EOF
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
  annotations:
    perdure.dev/stuck-rollout: replace-never-ready
    perdure.dev/conditions: "true"
    perdure.dev/ordinal-backoff: 10s..5m
    perdure.dev/progress-deadline-seconds: "600"
    perdure.dev/reserved-ordinals: "1"
spec:
  serviceName: db
  replicas: 2
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec: {containers: [{name: db, image: example/db:1}]}
EOF
: > images.yaml

"$perdure" up --data-dir "$data" --runtime simulated --network auto --nodes 2 --zones a,b --host 127.0.0.1 --port 0 \
  --simulate-nodes type=fake --feature-gates MaxUnavailableStatefulSet=true --allow-host-path --self-fencing \
  --alias-provisioner clouds --alias-provisioner example.com/disk --volume-snapshots --eviction-hard 'nodefs.available<5%' \
  --node-monitor-grace-period 50s --node-lease-duration 40s --merge-kubeconfig -f set.yaml --wait --detach -o json > up.json
trap '"$perdure" reset --yes --data-dir "$data" > /dev/null 2>&1 || true' EXIT
has "$(cat .kube/config)" perdure-admin
status=$("$perdure" status --data-dir "$data" -o json)
for field in pid server dataDir runtime startedAt ready kubeconfig; do has "$status" "\"$field\""; done
eval "$("$perdure" env --data-dir "$data")"
[ "$KUBECONFIG" = "$data/kubeconfig" ]
has "$("$perdure" env --data-dir "$data" -o json)" '"KUBECONFIG"'
has "$("$perdure" logs --data-dir "$data" -n 5)" 'API server on'
has "$("$perdure" why sts/db --data-dir "$data" -n default)" db
"$perdure" why pod/db-0 --kubeconfig "$KUBECONFIG" --context perdure -o json > why.json

part() { sed -n "s/^ *$1: //p" "$KUBECONFIG" | head -n 1; }
part certificate-authority-data | base64 -d > ca.pem
part client-certificate-data | base64 -d > client.pem
part client-key-data | base64 -d > key.pem
ask() { curl -sSf --cacert ca.pem --cert client.pem --key key.pem "$(part server)$1"; }
for path in /healthz /readyz /livez /version /api /apis /api/v1 /apis/apps/v1 /openapi/v2 /openapi/v3 /metrics \
  /api/v1/namespaces/default/pods/db-0 /apis/apps/v1/namespaces/default/statefulsets/db/scale \
  /apis/storage.k8s.io/v1/storageclasses/standard /apis/storage.k8s.io/v1/storageclasses/standard-retain \
  /apis/snapshot.storage.k8s.io/v1/volumesnapshots /apis/policy/v1/poddisruptionbudgets /api/v1/nodes/node-2; do
  ask "$path" > /dev/null || { echo "GET $path" >&2; exit 1; }
done
has "$(ask /api/v1/namespaces/default/pods)" '"db-2"'
events=$(ask /api/v1/namespaces/default/events)
has "$events" SuccessfulCreate
case "$events" in *InvalidAnnotation*) echo "an annotation is no longer valid: $events" >&2; exit 1 ;; esac

has "$("$perdure" down --data-dir "$data" -o json)" '"stopped"'
"$perdure" up --data-dir "$data" --runtime simulated --nodes 2 --detach > /dev/null
"$perdure" down --data-dir "$data" > /dev/null
PERDURE_DATA_DIR=$PWD/other "$perdure" up --ephemeral --runtime simulated --detach --images images.yaml > /dev/null
PERDURE_DATA_DIR=$PWD/other "$perdure" reset --yes > /dev/null
has "$("$perdure" reset --yes --data-dir "$data" -o json)" '"deleted"'
[ ! -e "$data" ]
"$perdure" simulate -f set.yaml --scenario 'scale 3' --nodes 3 --zones a,b,c --seed 2 --start-delay 1s --ready-after 1s \
  --limit 10m --html report.html -o json > report.json
[ -s report.html ]
echo 'as before'
