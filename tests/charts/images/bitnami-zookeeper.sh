#!/bin/bash
# Follows the documented contract of Bitnami's zookeeper image, for a single server.
home=/opt/bitnami/zookeeper data=/bitnami/zookeeper/data
mkdir -p $data
echo "$ZOO_SERVER_ID" >$data/myid
cat >$home/conf/zoo.cfg <<END
dataDir=$data
clientPort=$ZOO_PORT_NUMBER
tickTime=$ZOO_TICK_TIME
4lw.commands.whitelist=$ZOO_4LW_COMMANDS_WHITELIST
END
exec $home/bin/zkServer.sh start-foreground $home/conf/zoo.cfg
