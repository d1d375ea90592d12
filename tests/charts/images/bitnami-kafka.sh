#!/bin/bash
# Follows the documented contract of Bitnami's kafka image: each KAFKA_CFG_ variable becomes a setting.
home=/opt/bitnami/kafka
export KAFKA_CFG_INTER_BROKER_LISTENER_NAME=$KAFKA_INTER_BROKER_LISTENER_NAME
for variable in "${!KAFKA_CFG_@}"; do
  name=${variable#KAFKA_CFG_} name=${name//_/.}
  echo "${name,,}=${!variable}"
done >$home/config/server.properties
export KAFKA_LOG4J_OPTS=-Dlog4j.configuration=file:$home/config/log4j.properties
exec $home/bin/kafka-run-class.sh kafka.Kafka $home/config/server.properties
