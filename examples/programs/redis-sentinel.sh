#!/bin/sh
# redis-sentinel.sh NAME starts a server and a sentinel. alice is the first primary.
# Both rewrite their configuration, so only the first start creates it.
if [ ! -e sentinel.conf ]; then
  printf '%s\n' 'protected-mode no' 'save ""' 'appendonly yes' 'appendfsync always' \
    'repl-diskless-sync-delay 0' >redis.conf
  [ "$1" = alice ] || echo 'replicaof alice 6379' >>redis.conf
  printf '%s\n' 'sentinel resolve-hostnames yes' 'sentinel monitor main alice 6379 2' \
    'sentinel down-after-milliseconds main 1000' 'sentinel failover-timeout main 3000' >new.conf
  sync
  mv new.conf sentinel.conf
  sync
fi
redis-server ./sentinel.conf --sentinel &
exec redis-server ./redis.conf
