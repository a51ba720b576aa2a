#include "group_rules.h"

#include <fmt/format.h>

namespace skein {

namespace {

struct GroupRule {
  std::string_view directive;
  std::string_view value;
  std::string_view because;
};

constexpr GroupRule kGroupRules[] = {
    {"cluster-enabled", "no", "a node belongs either to a cluster or to a replica group"},
    {"sync-replication", "yes", "a replica group always replicates synchronously"},
    {"cluster-quorum", "nodes",
     "a replica group has one primary, so it can fail over only if all nodes vote"},
    {"cluster-allow-reads-when-down", "no", "clients must leave a primary that is cut off"},
    {"replica-read-only", "yes", "a replica would acknowledge writes that the group does not have"},
};

std::optional<Contradiction> find_setting_without_group(const Config& config) {
  for (const auto& [name, is_set] :
       {std::pair{"group-discovery-port", config->group_discovery_port != 0},
        std::pair{"group-announce-discovery-port", config->group_announce_discovery_port != 0},
        std::pair{"group-discovery-pass", !config->group_discovery_pass.empty()}}) {
    if (is_set) return Contradiction{name, fmt::format("{} requires a replica group (group-name)", name)};
  }
  if (config->cluster_quorum == ClusterQuorum::kNodes && config->sync_replication != SyncMode::kYes) {
    return Contradiction{
        "cluster-quorum",
        "cluster-quorum nodes requires sync-replication yes, because replicas vote only on the in-sync set of synchronous replication"};
  }
  if (config->cluster_witness && !config->cluster_enabled)
    return Contradiction{"cluster-witness", "cluster-witness requires cluster-enabled yes or group-name"};
  return std::nullopt;
}

// Returns the name of the other port that has the number of the discovery port, or an empty string.
std::string_view port_shared_with_discovery(const Settings& settings) {
  const int port = settings.group_discovery_port;
  if (port == 0) return {};
  if (port == settings.port) return "port";
  if (port == settings.tls_port) return "tls-port";
  if (port == settings.metrics_port) return "metrics-port";
  const int base = settings.tls_cluster && settings.tls_port != 0 ? settings.tls_port : settings.main_port();
  return port == (settings.cluster_port != 0 ? settings.cluster_port : base + 10000) ? "the cluster bus" : "";
}

}  // namespace

std::optional<std::string_view> value_implied_by_group(const Directive& row) {
  for (const GroupRule& rule : kGroupRules) {
    if (rule.directive == row.name) return rule.value;
  }
  return std::nullopt;
}

std::optional<Contradiction> find_group_contradiction(const Config& config) {
  if (config->cluster_replace_by_hostname &&
      (config->cluster_announce_hostname.empty() || config->cluster_seeds.empty())) {
    return Contradiction{"cluster-replace-by-hostname",
                         "cluster-replace-by-hostname requires cluster-announce-hostname and cluster-seeds"};
  }
  if (!config->has_group_name()) return find_setting_without_group(config);
  for (const GroupRule& rule : kGroupRules) {
    if (const auto value = config.text(rule.directive); value && *value != rule.value) {
      return Contradiction{rule.directive, fmt::format("{} {} cannot be combined with group-name, because {}",
                                                       rule.directive, *value, rule.because)};
    }
  }
  if (config->cluster_shards > 1) {
    return Contradiction{
        "cluster-shards",
        fmt::format(
            "cluster-shards {} cannot be combined with group-name, because a replica group has one shard",
            config->cluster_shards)};
  }
  if (const std::string_view other = port_shared_with_discovery(config.settings()); !other.empty()) {
    return Contradiction{"group-discovery-port",
                         fmt::format("group-discovery-port and {} both use {}. Discovery needs its own port",
                                     other, config->group_discovery_port)};
  }
  return std::nullopt;
}

}  // namespace skein
