// The request and result types of CLUSTER BOOTSTRAP.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <skein/base/result.h>
#include <skein/base/server_address.h>

namespace skein {

// The command's arguments. `seeds`, `shards` and `replicas` default to the configured values.
struct BootstrapRequest {
  bool commits = false;      // If false, the cluster layout is shown but not applied.
  bool by_majority = false;  // If true, only a majority of the seeds has to answer.
  std::vector<ServerAddress> seeds{};
  std::optional<std::size_t> shards{};
  std::optional<std::size_t> replicas{};
  friend bool operator==(const BootstrapRequest&, const BootstrapRequest&) = default;
};

// The human-readable reply to CLUSTER BOOTSTRAP, or an error. The value is nullopt while the seeds are being
// queried. The caller must then keep repeating the same request, and gets a result within 10 s.
using BootstrapOutcome = std::optional<Result<std::string>>;

}  // namespace skein
