// CLUSTER BOOTSTRAP as a member is given it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <skein/base/result.h>
#include <skein/base/server_address.h>

namespace skein {

// `seeds`, `shards` and `replicas` come from the settings where the order leaves them out.
struct BootstrapOrder {
  bool commits = false;      // else the plan is only shown
  bool by_majority = false;  // more than half of the seeds are enough
  std::vector<ServerAddress> seeds{};
  std::optional<std::size_t> shards{};
  std::optional<std::size_t> replicas{};
  friend bool operator==(const BootstrapOrder&, const BootstrapOrder&) = default;
};

// A text for people, or the error reply. Nothing while the seeds are being asked: the same order has to be
// given again, which it is answered with in 10 s at most.
using BootstrapOutcome = std::optional<Result<std::string>>;

}  // namespace skein
