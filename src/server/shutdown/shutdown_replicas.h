// Determines which replicas of a primary that is shutting down have not received all of its data.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include <skein/services/replication_actions.h>

namespace skein {

class ShutdownReplicas {
 public:
  using Replica = ReplicationFacts::Replica;
  // `last_offset` is the replication offset that a replica must acknowledge to be in sync.
  ShutdownReplicas(std::vector<Replica> replicas, ReplOffset last_offset, bool primary_has_keys)
      : replicas_(std::move(replicas)), last_offset_(last_offset), primary_has_keys_(primary_has_keys) {}

  [[nodiscard]] const std::vector<Replica>& all() const { return replicas_; }
  [[nodiscard]] bool lacks_data(const Replica& replica) const;
  [[nodiscard]] bool has_everything(const Replica& replica) const {
    return replica.has_data_set && !lacks_data(replica);
  }
  [[nodiscard]] bool any_lags() const;
  // Returns true if some replica has completed its full sync and sent a recent ACK, so that it can catch up
  // and take over.
  [[nodiscard]] bool any_can_catch_up() const;
  // Returns true if at least one replica is in sync and no responsive replica lags. Both are needed because
  // redis-sentinel may promote any replica that responds, without waiting for it to catch up.
  [[nodiscard]] bool is_failover_safe() const;
  [[nodiscard]] std::size_t count_unsynced() const;
  // Returns one log line for each replica that is missing data.
  [[nodiscard]] std::vector<std::string> warnings() const;

 private:
  std::vector<Replica> replicas_;
  ReplOffset last_offset_;
  bool primary_has_keys_;
};

}  // namespace skein
