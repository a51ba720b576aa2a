// The instances that belong to a primary: replicas and Sentinels that come, change their address, and go; and
// the primary's own place, when another server takes it.
#pragma once

#include <string>
#include <string_view>

#include <skein/base/result.h>

#include "links.h"
#include "state.h"

namespace skein::sentinel {

class Members {
 public:
  Members(State& state, Links& links) : state_(state), links_(links) {}

  [[nodiscard]] Shard* find(std::string_view name);
  // The error is one for the operator.
  Result<Shard*> add_shard(std::string name, Address address, unsigned quorum);
  void remove(Shard& shard);
  // Null where it is known already.
  Instance* add_replica(Shard& shard, const Address& address);
  Instance* add_sentinel(Shard& shard, const Address& address, const std::string& run_id);
  // Also by another address of it.
  [[nodiscard]] std::shared_ptr<Instance> find_replica(const Shard& shard, const Address& address) const;
  // By its run id, beside this primary.
  bool forget_sentinel(Shard& shard, std::string_view run_id);
  // The Sentinel has moved: its entries beside other primaries get the new address, too.
  void move_sentinel(const Instance& sentinel);

  // Forgets what was learnt at run time.
  void reset(Shard& shard, bool also_sentinels);
  // The old primary is a replica from now on, as far as we are concerned.
  void switch_primary(Shard& shard, Address to);

  // An address as somebody wrote it. Nothing where it is no IP address and names are not wanted.
  [[nodiscard]] std::optional<Address> read_address(const std::string& host, int port) const;
  void on_resolved(const std::string& host, const std::string& ip);

 private:
  void drop_doubles(Shard& shard);
  [[nodiscard]] std::string run_id_at(const Shard& shard, const Address& address) const;
  void give_primary(Shard& shard, Address address);
  void release(Shard::Members& members);

  State& state_;
  Links& links_;
};

}  // namespace skein::sentinel
