# Three primaries and three replicas, which form their cluster by themselves:
#
#   docker compose -f packaging/container/cluster.yaml up --wait
#   docker compose -f packaging/container/cluster.yaml exec node1 redis-cli -c
#
# Clients are sent to the containers' own addresses, so they belong into this network.
name: skein-cluster

x-node: &node
  image: skein
  restart: unless-stopped
  # Add --sync-replication yes --cluster-quorum nodes to lose no acknowledged write after several faults either, and to let replicas vote.
  # Add --redis-compat-version 7.4 to report Redis 7.4 instead of 7.0. See docs/reference/differences.md#redis-versions.
  command: >-
    --cluster-enabled yes --appendonly yes
    --cluster-seeds node1:6379 node2:6379 node3:6379 node4:6379 node5:6379 node6:6379
  stop_grace_period: 5m

services:
  node1: {<<: *node, volumes: ["node1:/data"]}
  node2: {<<: *node, volumes: ["node2:/data"]}
  node3: {<<: *node, volumes: ["node3:/data"]}
  node4: {<<: *node, volumes: ["node4:/data"]}
  node5: {<<: *node, volumes: ["node5:/data"]}
  node6: {<<: *node, volumes: ["node6:/data"]}

volumes: {node1: {}, node2: {}, node3: {}, node4: {}, node5: {}, node6: {}}
