// The connections of a live copy to the source's primaries. They never reconnect, so that all replies come
// from the processes whose changes are being followed.
#pragma once

#include <set>

#include "abilities.h"
#include "change_feed.h"
#include "context.h"

namespace skein::copy {

class SourceNode {
 public:
  explicit SourceNode(ShardConnection primary) : primary_(std::move(primary)) {}

  [[nodiscard]] const LiveShard& shard() const { return primary_.shard; }
  [[nodiscard]] std::string name() const { return name_of(shard()); }
  [[nodiscard]] const NodeStatus& status() const { return status_; }
  [[nodiscard]] const Abilities& abilities() const { return abilities_; }
  [[nodiscard]] ReadLimits limits() const { return choose_read_limits(status_.free_memory); }

  // These functions turn an error reply into an error that names the node. Those that take a database, except
  // ask_as_is(), also answer PEXPIRETIME for a node that lacks it.
  Result<Reply> call(const BlockingClient::Words& command);
  Result<Reply> call(int db, const BlockingClient::Words& command);
  Result<std::vector<Reply>> ask(int db, const std::vector<BlockingClient::Words>& commands);
  Result<std::vector<Reply>> ask_as_is(int db, const std::vector<BlockingClient::Words>& commands);
  // Returns error replies like other replies.
  Result<std::vector<Reply>> ask_unchecked(int db, const std::vector<BlockingClient::Words>& commands);

  // Reads the first status and the abilities.
  Result<void> open(CommandKinds& kinds);
  // Reads the status. After the first call, it fails if the node must be scanned again.
  Result<void> refresh(CommandKinds& kinds, LayoutCheck check);
  // Fails if the user's key patterns are too narrow, because SCAN and tracking then omit keys without an
  // error.
  Result<void> check_sees_all_keys();
  // Takes a name that was seen in two merged databases. Returns an empty string unless it is still in both,
  // because the key may only have moved.
  Result<std::string> describe_collision(std::string_view key, int db, int other_db);

 private:
  ShardConnection primary_;
  NodeStatus status_;
  Abilities abilities_;
  int db_ = 0;
};

class Source {
 public:
  explicit Source(Context& context) : context_(context) {}

  // Subscribes to each primary before it reads that primary's status.
  Result<void> open(ChangeFeed& feed);
  // Fails if the source must be scanned again.
  Result<void> refresh(LayoutCheck check);

  [[nodiscard]] std::deque<SourceNode>& nodes() { return nodes_; }
  [[nodiscard]] std::size_t owner_of(std::string_view key) const;
  [[nodiscard]] bool is_owner(const SourceNode& node, std::string_view key) const {
    return &nodes_[owner_of(key)] == &node;
  }
  // Returns how many keys one round trip should look up, optionally within --max-keys-per-second.
  [[nodiscard]] std::size_t batch_size(bool limits_rate = true) const;
  // The databases that are copied.
  [[nodiscard]] const std::set<int>& databases() const { return databases_; }
  // Returns false if the source refuses to report its changes.
  [[nodiscard]] bool is_tracked() const { return tracking_refusal_.empty(); }
  [[nodiscard]] const std::string& tracking_refusal() const { return tracking_refusal_; }

  // These functions use the statuses of the last refresh.
  [[nodiscard]] std::uint64_t count_calls(const std::function<bool(const std::string&)>& selects) const;
  [[nodiscard]] CallCounts list_calls(const std::function<bool(const std::string&)>& selects) const;
  // Returns the databases that have keys, and are not copied.
  [[nodiscard]] std::set<int> list_other_databases() const;
  [[nodiscard]] bool has_expiring_fields() const;
  [[nodiscard]] bool has_blocked_clients() const;
  [[nodiscard]] std::uint64_t count_evictions() const;
  [[nodiscard]] std::uint64_t count_keys_without_expiry() const;
  [[nodiscard]] std::vector<Marker::SourceShard> describe_shards() const;

 private:
  Result<void> subscribe(ChangeFeed& feed, const LiveShard& shard);

  Context& context_;
  std::deque<SourceNode> nodes_;
  std::vector<std::uint16_t> owners_ = std::vector<std::uint16_t>(kSlotCount);
  std::set<int> databases_;
  std::string tracking_refusal_;
};

}  // namespace skein::copy
