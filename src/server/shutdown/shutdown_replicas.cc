#include "shutdown_replicas.h"

#include <algorithm>

#include <fmt/format.h>

namespace skein {

namespace {

// A replica counts as responsive if its last ACK is at most this old. Replicas send one every second.
constexpr std::int64_t kFreshSeconds = 2;

}  // namespace

// A replica that has not completed its first full sync is missing data whatever its offset, unless the
// primary is empty.
bool ShutdownReplicas::lacks_data(const Replica& replica) const {
  return replica.has_data_set ? replica.offset < last_offset_ : primary_has_keys_;
}

bool ShutdownReplicas::any_lags() const {
  return std::any_of(replicas_.begin(), replicas_.end(),
                     [&](const Replica& replica) { return lacks_data(replica); });
}

bool ShutdownReplicas::any_can_catch_up() const {
  return std::any_of(replicas_.begin(), replicas_.end(), [](const Replica& replica) {
    return replica.has_data_set && replica.lag_seconds <= kFreshSeconds;
  });
}

bool ShutdownReplicas::is_failover_safe() const {
  const auto has_all = [&](const Replica& replica) { return has_everything(replica); };
  const auto is_behind = [&](const Replica& replica) {
    return lacks_data(replica) && replica.lag_seconds <= kFreshSeconds;
  };
  return std::any_of(replicas_.begin(), replicas_.end(), has_all) &&
         std::none_of(replicas_.begin(), replicas_.end(), is_behind);
}

std::size_t ShutdownReplicas::count_unsynced() const {
  return static_cast<std::size_t>(
      std::count_if(replicas_.begin(), replicas_.end(),
                    [](const Replica& replica) { return !replica.has_data_set; }));
}

std::vector<std::string> ShutdownReplicas::warnings() const {
  std::vector<std::string> lines;
  for (const Replica& replica : replicas_) {
    if (!lacks_data(replica)) continue;
    if (replica.has_data_set) {
      lines.push_back(fmt::format("Lagging replica {}:{} reported offset {} behind master, lag={}, state={}.",
                                  replica.ip, replica.port, last_offset_ - replica.offset,
                                  replica.lag_seconds, replica.state));
    } else {
      lines.push_back(
          fmt::format("Replica {}:{} has not completed its full sync, state={}: do not promote it.",
                      replica.ip, replica.port, replica.state));
    }
  }
  return lines;
}

}  // namespace skein
