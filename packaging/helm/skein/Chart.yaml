apiVersion: v2
name: skein
description: A Redis-compatible server, as a cluster, a replica group or a single server
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.25.0-0"
keywords: [redis, valkey, cluster, cache, database]
