// The connections of a live copy to the target's primaries, and the check that no other client writes there.
#pragma once

#include <deque>

#include "backup/shard_writer.h"
#include "context.h"

namespace skein::copy {

class Target {
 public:
  struct Node {
    ShardWriter& writer;
    NodeStatus status{};
    std::uint64_t other_writes = 0;  // The successful write commands that did not come from `writer`.
    std::size_t replicas = 0;
    ModuleSet checked_modules{};

    [[nodiscard]] std::string name() const { return name_of(writer.link().shard()); }
  };

  explicit Target(Context& context) : context_(context) {}

  Result<void> open();
  // Waits for the replies to all writes. Fails if the target must be scanned again, and ends the copy if it
  // has evicted a key or another client has written to it.
  Result<void> refresh(LayoutCheck check);
  // Waits for the replies to all writes.
  Result<void> flush();
  // Writes and deletes a temporary key on each primary.
  Result<void> test_writes();
  // Returns the name of a primary whose replicas have not all confirmed the writes in time, or "".
  Result<std::string> find_unconfirmed(milliseconds timeout);

  [[nodiscard]] std::vector<Node>& nodes() { return nodes_; }
  [[nodiscard]] std::deque<ShardWriter>& writers() { return writers_; }
  [[nodiscard]] Node& owner_of(std::string_view key);
  // Replaces a key. An error may belong to an earlier key, because writes are pipelined.
  Result<void> write(int db, const Entry& entry);
  // Uses the statuses of the last refresh, and does not count the marker.
  [[nodiscard]] std::uint64_t count_keys_without_expiry() const;

  // Returns nullopt if the target has no marker.
  Result<std::optional<std::string>> read_marker();
  // Writes the context's marker if it has changed.
  Result<void> write_marker();
  Result<void> remove_marker();

 private:
  Result<NodeStatus> read(Node& node);
  [[nodiscard]] std::uint64_t count_other_writes(const Node& node, const NodeStatus& status) const;
  Result<void> take_baseline(Node& node);
  Result<void> refresh(Node& node, LayoutCheck check);

  Context& context_;
  std::deque<ShardWriter> writers_;
  std::vector<Node> nodes_;
  std::vector<std::uint16_t> owners_ = std::vector<std::uint16_t>(kSlotCount);
  std::string marker_;
};

}  // namespace skein::copy
