# A primary, two replicas and three Sentinels:
#
#   docker compose -f packaging/container/sentinel.yaml up --wait
#   docker compose -f packaging/container/sentinel.yaml exec sentinel1 redis-cli -p 26379 sentinel get-master-addr-by-name mymaster
#
# Each keeps its role in a file in its volume, which is written at the first start alone. All go by their
# names, as a container may come back at another address. Clients belong into this network.
name: skein-sentinel

x-server: &server
  image: skein
  restart: unless-stopped
  # Add --redis-compat-version 7.4 to the exec line to report Redis 7.4 instead of 7.0.
  # See docs/reference/differences.md#redis-versions.
  command:
    - sh
    - -c
    - |
      [ -f skein.conf ] || {
        printf '%s\n' 'appendonly yes' "replica-announce-ip $$HOSTNAME"
        [ "$$HOSTNAME" = server1 ] || echo 'replicaof server1 6379'
      } >skein.conf
      exec docker-entrypoint.sh skein.conf
  stop_grace_period: 5m

x-sentinel: &sentinel
  image: skein
  restart: unless-stopped
  depends_on: [server1]
  command:
    - sh
    - -c
    - |
      [ -f sentinel.conf ] || printf 'sentinel %s\n' 'resolve-hostnames yes' 'announce-hostnames yes' "announce-ip $$HOSTNAME" \
        'monitor mymaster server1 6379 2' 'down-after-milliseconds mymaster 5000' >sentinel.conf
      exec docker-entrypoint.sh skein-sentinel sentinel.conf

services:
  server1: {<<: *server, hostname: server1, volumes: ["server1:/data"]}
  server2: {<<: *server, hostname: server2, volumes: ["server2:/data"]}
  server3: {<<: *server, hostname: server3, volumes: ["server3:/data"]}
  sentinel1: {<<: *sentinel, hostname: sentinel1, volumes: ["sentinel1:/data"]}
  sentinel2: {<<: *sentinel, hostname: sentinel2, volumes: ["sentinel2:/data"]}
  sentinel3: {<<: *sentinel, hostname: sentinel3, volumes: ["sentinel3:/data"]}

volumes: {server1: {}, server2: {}, server3: {}, sentinel1: {}, sentinel2: {}, sentinel3: {}}
