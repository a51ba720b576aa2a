# Prometheus alert rules for Skein. They expect a scrape job named "skein"; see docs/guide/monitoring.md.
# Act on a critical alert immediately, and on a warning the same day.
groups:
  - name: skein
    rules:
      - alert: SkeinDown
        expr: up{job="skein"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer. Its process or machine is down or unreachable."
      # The host is the instance label without its port. alertmanager-inhibit.yml mutes the other alerts about its loss.
      - alert: SkeinHostDown
        expr: max by (host) (label_replace(up{job="skein"}, "host", "$1", "instance", "(.+):[0-9]+")) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node on {{ $labels.host }} answers. That host is probably down or unreachable."
      # Service discovery drops a deleted pod, so SkeinDown does not fire for it.
      - alert: SkeinNoNodeUp
        expr: absent(up{job="skein"} == 1)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No Skein node is up, or Prometheus finds none to scrape."
      # Every node reports these two, and none does during a routine failover. A replica group counts as one shard.
      - alert: SkeinShardDown
        expr: max without (instance) (redis_cluster_shards_down) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Shards or groups that accept no writes: {{ $value }}. CLUSTER DOCTOR gives the cause and the fix."
      - alert: SkeinShardWithoutQuorum
        expr: max without (instance) (redis_cluster_shards_without_quorum) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Shards or groups that cannot fail over: {{ $value }}. CLUSTER DOCTOR names the missing nodes."
      # One minute is longer than a failover takes.
      - alert: SkeinCriticalFinding
        expr: sum by (instance, name) (skein_doctor_finding{severity="critical"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is rejecting requests, risks losing data or cannot fail over ({{ $labels.name }}). DOCTOR gives the fix."
      - alert: SkeinMonitoredPrimaryDown
        expr: max by (instance, master_name) (redis_sentinel_master_status) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Sentinel {{ $labels.instance }} has no working primary for {{ $labels.master_name }}. SENTINEL DOCTOR gives the fix."
      # Every node reports this finding. The delay gives cluster-replica-exchange time to repair it.
      - alert: SkeinShardOnOneHost
        expr: max without (instance) (skein_doctor_finding{name="kShardOnOneHost"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A shard or group has all its copies on one host, and would not survive its loss. CLUSTER DOCTOR gives the fix."
      # The states that are missing here are choices, or steps of a migration or an upgrade. A primary that has replaced
      # a failed one has no replica, so that state counts while a failed node is listed.
      - alert: SkeinGuaranteeLapsed
        expr: >-
          sum by (instance) (
            skein_sync_guarantee{state=~"starting|replica-out|writable-replica|far-replica"}
            or (skein_sync_guarantee{state="no-replica"}
                and on (instance) skein_sync_replication_state{state="on"}
                and on (instance) skein_doctor_finding{name="kFailedNodeKnown"}))
          and on (instance) redis_instance_info{role="master"}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no replica in sync, so one fault can lose acknowledged writes. CLUSTER DOCTOR gives the cause and the fix."
      - alert: SkeinWarningFinding
        expr: sum by (instance, name) (skein_doctor_finding{severity="warning"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "One more failure could cause downtime or data loss at {{ $labels.instance }} ({{ $labels.name }}). DOCTOR gives the fix."
      - alert: SkeinMemoryAlmostFull
        expr: >-
          redis_memory_used_bytes / ((skein_maxmemory_effective_bytes or redis_memory_max_bytes) > 0) > 0.8
          and on (instance) redis_instance_info{maxmemory_policy="noeviction"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses over 80% of its effective maxmemory, and will reject writes at the limit."
      - alert: SkeinTooManyClients
        expr: redis_connected_clients / redis_config_maxclients > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has over 80% of maxclients, and will reject connections at the limit."
      - alert: SkeinRepeatedFullSyncs
        expr: increase(redis_replica_resyncs_full[1h]) > 5
        labels: {severity: warning}
        annotations:
          summary: "The replicas of {{ $labels.instance }} keep needing full syncs. Unless these are backups, check repl-backlog-size and the replica output buffer limit."
      - alert: SkeinWritesBlocked
        expr: increase(redis_cluster_write_lease_lapses[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} lost contact with its quorum and blocked writes. Check for network faults and machine stalls."
      - alert: SkeinSlowDisk
        expr: rate(skein_aof_slow_syncs_total[5m]) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "AOF fsyncs at {{ $labels.instance }} often take over 10 ms. Check the disk."
      - alert: SkeinCertificateExpires
        expr: min by (instance) (skein_certificate_expires_in_seconds) < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A TLS certificate of {{ $labels.instance }} expires within 14 days."
      - alert: SkeinKeptCopies
        expr: skein_kept_copies > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} kept a data file that may be the last copy of some writes. CLUSTER DOCTOR names it."
