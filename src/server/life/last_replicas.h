// How the replicas of a primary that ends stand: which of them lack data that would be lost with it.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include <skein/services/replication_actions.h>

namespace skein {

class LastReplicas {
 public:
  using Replica = ReplicationFacts::Replica;
  // `last_offset` is what they have to acknowledge.
  LastReplicas(std::vector<Replica> replicas, ReplOffset last_offset, bool primary_has_keys)
      : replicas_(std::move(replicas)), last_offset_(last_offset), primary_has_keys_(primary_has_keys) {}

  [[nodiscard]] const std::vector<Replica>& all() const { return replicas_; }
  [[nodiscard]] bool lacks_data(const Replica& replica) const;
  [[nodiscard]] bool has_everything(const Replica& replica) const {
    return replica.has_data_set && !lacks_data(replica);
  }
  [[nodiscard]] bool any_lacks_data() const;
  // Whether a replica has a data set and was heard lately, so that it may catch up and take over.
  [[nodiscard]] bool any_can_catch_up() const;
  // A redis-sentinel promotes any replica that answers, and waits for none to catch up.
  [[nodiscard]] bool may_sentinel_choose() const;
  [[nodiscard]] std::size_t without_data_set() const;
  // A line for the log about each replica that lacks data.
  [[nodiscard]] std::vector<std::string> warnings() const;

 private:
  std::vector<Replica> replicas_;
  ReplOffset last_offset_;
  bool primary_has_keys_;
};

}  // namespace skein
