# shellcheck shell=sh disable=SC2154
# Prints what can be read about this node without starting a JVM.
id=$(setting node.id broker.id)
# If no broker ID is configured, read it from meta.properties, because ZooKeeper may have generated the ID.
case $id in '' | -1) id=$(sed -n 's/^broker\.id=//p' "$metadata/meta.properties") ;; esac
echo "id=$id"
echo "roles=$roles"
echo "rack=$(setting broker.rack)"
echo "minInSync=$(setting min.insync.replicas)"
echo "fetchTimeout=$(setting controller.quorum.fetch.timeout.ms)"
echo "autoJoin=$(setting controller.quorum.auto.join.enable)"
echo "epoch=$(sed -n 's/.*"leaderEpoch":\([0-9]*\).*/\1/p' "$metadata/__cluster_metadata-0/quorum-state" 2>/dev/null)"
echo "cluster=$(sed -n 's/^cluster\.id=//p' "$metadata/meta.properties")"
echo "version=$(jar_version kafka-clients)"
set +f
echo "recovering=$(cat "$server"/task/*/comm 2>/dev/null | grep -c '^log-recovery')"
# Print how long ago the metadata log was last written. The active controller appends a record at a fixed interval even
# when nothing changes, so an old log means that this node is not hearing from an active controller.
for segment in "$metadata"/__cluster_metadata-0/*.log; do appended=$(date -r "$segment" +%s 2>/dev/null) || :; done
[ -z "$appended" ] || echo "metadataAge=$(($(date +%s) - appended))"
echo "idleInterval=$(setting metadata.max.idle.interval.ms)"
set -f

# Check whether the server is listening. A broker opens its ports only after it has loaded its logs and the controller
# has unfenced it.
# shellcheck disable=SC2086
bound=$(address $listeners)
if accepts "$(printf '%s\n' "${bound%:*}" | tr -d '[]')" "${bound##*:}"; then echo listening=true; fi
