#!/bin/bash
# Stands in for the official image's entrypoint and bin/cassandra, which are not on Maven Central, and takes the same variables.
# shellcheck disable=SC2086
home=$(cd "$(dirname "$0")/.." && pwd) conf=/tmp/cassandra
address=${CASSANDRA_LISTEN_ADDRESS:-$(hostname -i)}
mkdir -p $conf/triggers
cp "$home/conf/logback.xml" $conf
printf 'dc=%s\nrack=%s\n' "${CASSANDRA_DC:-dc1}" "${CASSANDRA_RACK:-rack1}" >$conf/cassandra-rackdc.properties
cat >$conf/cassandra.yaml <<END
cluster_name: ${CASSANDRA_CLUSTER_NAME:-Test Cluster}
num_tokens: ${CASSANDRA_NUM_TOKENS:-16}
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
commitlog_sync: periodic
commitlog_sync_period: 10000ms
endpoint_snitch: ${CASSANDRA_ENDPOINT_SNITCH:-SimpleSnitch}
listen_address: $address
rpc_address: 0.0.0.0
broadcast_rpc_address: $address
native_transport_port: 9042
# Whole SSTables cannot be throttled below 1 MiB/s.
stream_entire_sstables: false
seed_provider:
  - class_name: org.apache.cassandra.locator.SimpleSeedProvider
    parameters:
      - seeds: "${CASSANDRA_SEEDS:-$address}"
${MORE_SETTINGS:-}
END
[[ $home = *-4.* ]] || echo "storage_compatibility_mode: ${STORAGE_COMPATIBILITY_MODE:-CASSANDRA_4}" >>$conf/cassandra.yaml
jars=("$home"/libs/*)
# A server that is restarted often saves its classes when it first exits. No directory may precede their jars.
if [ -n "${SHARED_CLASSES:-}" ] && [[ $home != *-4.* ]]; then
  if [ -s "$SHARED_CLASSES/server.jsa" ]; then option=SharedArchiveFile; else option=ArchiveClassesAtExit; fi
  JVM_EXTRA_OPTS+=" -Xlog:disable -XX:+AllowArchivingWithJavaAgent -XX:$option=$SHARED_CLASSES/server.jsa"
fi
exec java "@$home/conf/modules" -javaagent:"$(echo "$home"/libs/jamm-*.jar)" -Xmx"${MAX_HEAP_SIZE:-1G}" ${JVM_EXTRA_OPTS:-} \
  -Dcassandra.jmx.local.port=7199 -Dcom.sun.management.jmxremote.authenticate=false -Dcassandra-foreground=yes \
  -Dcassandra.storagedir=/var/lib/cassandra -cp "$(IFS=:; echo "${jars[*]}"):$conf" org.apache.cassandra.service.CassandraDaemon
