// Answers of a real redis-server 7.0.15, kept beside the tests.
#pragma once

#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "source_root.h"

namespace skein {

inline std::string fixture(const std::string& name) {
  std::ifstream file(std::string(kSourceRoot) + "/tests/unit/config/fixtures/" + name, std::ios::binary);
  EXPECT_TRUE(file.good()) << name;
  return {std::istreambuf_iterator<char>(file), {}};
}

// What redis does not have.
inline constexpr std::string_view kOwnDirectives[] = {"acl-filter-keys",
                                                      "availability-zone",
                                                      "cluster-databases",
                                                      "cluster-failback",
                                                      "cluster-host-name",
                                                      "cluster-replica-exchange",
                                                      "cluster-replace-by-hostname",
                                                      "sync-replication",
                                                      "min-sync-replicas",
                                                      "sync-recovery-timeout",
                                                      "sync-script-timeout",
                                                      "sync-seal-writes",
                                                      "cluster-handover-on-shutdown",
                                                      "cluster-seeds",
                                                      "cluster-slot-migration-log-max-len",
                                                      "slot-migration-max-failover-repl-bytes",
                                                      "cluster-shards",
                                                      "cluster-replicas",
                                                      "cluster-secret",
                                                      "cluster-secret-file",
                                                      "cluster-secret-mode",
                                                      "cluster-bus-port-protected-mode",
                                                      "cluster-quorum",
                                                      "cluster-witness",
                                                      "group-name",
                                                      "group-discovery-port",
                                                      "group-announce-discovery-port",
                                                      "group-discovery-pass",
                                                      "cluster-settings",
                                                      "cluster-settings-ignore",
                                                      "lua-eval-cache-limit",
                                                      "lua-memory-limit",
                                                      "metrics-port",
                                                      "metrics-bind",
                                                      "metrics-hosts",
                                                      "metrics-tls",
                                                      "notify-cluster-wide",
                                                      "oldest-peer",
                                                      "builtin-modules",
                                                      "bf-error-rate",
                                                      "bf-initial-size",
                                                      "bf-expansion-factor",
                                                      "rdb-format",
                                                      "rdb-skip-unsupported",
                                                      "sentinel-handover-on-shutdown",
                                                      "tls-auto-reload-interval",
                                                      "tls-cluster-accept-plain",
                                                      "tls-share-port",
                                                      "tls-verify-host",
                                                      "max-new-connections-per-cycle",
                                                      "max-new-tls-connections-per-cycle",
                                                      "prefetch-batch-max-size",
                                                      "log-format",
                                                      "log-timestamp-format",
                                                      "hide-user-data-from-log",
                                                      "locale-collate",
                                                      "server-cpulist",
                                                      "bio-cpulist",
                                                      "aof-rewrite-cpulist",
                                                      "bgsave-cpulist",
                                                      "redis-compat-version",
                                                      "set-max-listpack-entries",
                                                      "set-max-listpack-value",
                                                      "commandlog-execution-slower-than",
                                                      "commandlog-slow-execution-max-len",
                                                      "commandlog-request-larger-than",
                                                      "commandlog-large-request-max-len",
                                                      "commandlog-reply-larger-than",
                                                      "commandlog-large-reply-max-len",
                                                      "cluster-slot-stats-enabled",
                                                      "cluster-announce-client-ipv4",
                                                      "cluster-announce-client-ipv6",
                                                      "cluster-announce-client-port",
                                                      "cluster-announce-client-tls-port",
                                                      "cluster-announce-human-nodename",
                                                      "tls-auth-clients-user"};

// Without the lines that begin with '#'.
inline std::vector<std::string> fixture_lines(const std::string& name) {
  std::vector<std::string> lines;
  std::string line;
  for (const char c : fixture(name)) {
    if (c != '\n') {
      line += c;
      continue;
    }
    if (!line.starts_with('#')) lines.push_back(line);
    line.clear();
  }
  return lines;
}

}  // namespace skein
