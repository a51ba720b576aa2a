// Maintains the instances of each monitored primary: adds, moves and removes replicas and Sentinels, and
// switches to the new primary after a failover.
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
  // Starts monitoring a primary. The error message is suitable for showing to the operator.
  Result<Shard*> add_shard(std::string name, Address address, unsigned quorum);
  void remove(Shard& shard);
  // These functions add an instance to the shard and return it. They return null if the instance is already
  // known, its port is invalid, or the shard has too many instances of that kind.
  Instance* add_replica(Shard& shard, const Address& address);
  Instance* add_sentinel(Shard& shard, const Address& address, const std::string& run_id);
  // Finds a replica by its main address or by an alias.
  [[nodiscard]] std::shared_ptr<Instance> find_replica(const Shard& shard, const Address& address) const;
  // Removes the Sentinel with this run ID from `shard` only. Returns whether it was known.
  bool forget_sentinel(Shard& shard, std::string_view run_id);
  // Copies a Sentinel's new address to its entries under the other monitored primaries.
  void move_sentinel(const Instance& sentinel);

  // Clears the discovered replicas and the failover state, and optionally the discovered Sentinels.
  void reset(Shard& shard, bool also_sentinels);
  // Starts monitoring `to` as the primary, and the old primary as a replica.
  void switch_primary(Shard& shard, Address to);

  // Builds an Address. Returns nullopt if `host` is a hostname and resolve-hostnames is off.
  [[nodiscard]] std::optional<Address> read_address(const std::string& host, int port) const;
  void on_resolved(const std::string& host, const std::string& ip);

 private:
  void drop_duplicates(Shard& shard);
  [[nodiscard]] std::string run_id_at(const Shard& shard, const Address& address) const;
  void set_primary(Shard& shard, Address address);
  void release(Shard::Members& members);

  State& state_;
  Links& links_;
};

}  // namespace skein::sentinel
