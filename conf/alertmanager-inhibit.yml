# Example inhibition rules for Alertmanager, which reduce the alerts about a lost host to SkeinHostDown.
# Alerts about a shard that is down or cannot fail over, and critical findings, are never muted.
#
# The first rule needs this in prometheus.yml, which gives SkeinDown the label "host":
#
#   alerting:
#     alert_relabel_configs:
#       - source_labels: [alertname, instance]
#         regex: 'SkeinDown;(.+):\d+'
#         target_label: host
inhibit_rules:
  - source_matchers: [alertname = SkeinHostDown]
    target_matchers: [alertname = SkeinDown]
    equal: [host]
  # The other nodes report these consequences. The next two rules mute them in every deployment that uses this
  # Alertmanager. If there are several, add a label that tells them apart to "equal".
  - source_matchers: [alertname = SkeinHostDown]
    target_matchers:
      - alertname = SkeinWarningFinding
      - name =~ "kNodesUnreachable|kNoReplica|kReplicasNotInSync|kSyncReplicaOut|kMajorityOnOneHost|kTooFewAcceptors|kShardOnOneHost"
  - source_matchers: [alertname = SkeinHostDown]
    target_matchers: [alertname =~ "SkeinShardOnOneHost|SkeinGuaranteeLapsed"]
