#!/bin/sh
# zookeeper.sh ID starts a member, from Debian's libzookeeper-java and libslf4j-java.
mkdir -p data
echo "$1" >data/myid
printf '%s\n' tickTime=500 initLimit=10 syncLimit=4 dataDir=data clientPort=2181 admin.enableServer=false \
  server.1=alice:2888:3888 server.2=bob:2888:3888 server.3=carol:2888:3888 >/tmp/zoo.cfg
exec java -Xmx128m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData \
  -Dzookeeper.jmx.log4j.disable=true -Dzookeeper.preAllocSize=64 -Dorg.slf4j.simpleLogger.defaultLogLevel=error \
  -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar \
  org.apache.zookeeper.server.quorum.QuorumPeerMain /tmp/zoo.cfg
