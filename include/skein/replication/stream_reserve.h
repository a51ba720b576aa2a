// Decides how much of the replication stream a node keeps beyond its backlog, so that a node of its
// synchronous shard can restart without a full sync. Replicas keep it too, because they may be promoted.
#pragma once

#include <skein/replication/log.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <utility>

namespace skein {

class StreamReserve {
 public:
  static constexpr std::size_t kMinLimit = std::size_t{8} << 20;
  static constexpr std::size_t kDatasetShare = 8;

  // Returns the size for ReplicationLog::set_reserve. It is 0 once the node that left last has missed more
  // than the limit, because that node needs a full sync anyway.
  std::size_t update(std::size_t absent_nodes, ReplOffset end, std::size_t dataset_bytes) {
    const std::size_t limit = std::max(kMinLimit, dataset_bytes / kDatasetShare);
    if (absent_nodes > std::exchange(absent_nodes_, absent_nodes)) left_at_ = end;
    if (absent_nodes == 0 || (left_at_ && std::cmp_greater(end - *left_at_, limit))) left_at_.reset();
    return left_at_ ? limit : 0;
  }

 private:
  std::size_t absent_nodes_ = 0;
  std::optional<ReplOffset> left_at_;
};

}  // namespace skein
