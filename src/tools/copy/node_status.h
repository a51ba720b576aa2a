// What a live copy knows about a node from INFO, and the decisions that follow from it. Does no I/O.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <skein/base/server_address.h>
#include <skein/base/time.h>

namespace skein::copy {

struct NodeStatus {
  struct Calls {
    std::uint64_t total = 0;
    std::uint64_t failed = 0;
  };
  struct Keys {
    std::uint64_t total = 0;
    std::uint64_t expiring = 0;
    std::uint64_t with_expiring_fields = 0;
  };

  std::string product;        // Such as "Valkey 9.1.0".
  std::string redis_version;  // The version that clients see.
  bool is_skein = false;
  std::string run_id;
  std::string replication_id;
  std::optional<ServerAddress> primary;  // It is set if the node is a replica.
  std::vector<ServerAddress> replicas;
  std::map<int, Keys> databases;          // The databases that have keys.
  std::map<std::string, Calls> commands;  // By the names in INFO commandstats, such as "xgroup|create".
  bool has_blocked_clients = false;
  std::uint64_t evicted_keys = 0;
  std::uint64_t free_memory = UINT64_MAX;  // The bytes left below maxmemory.
  std::uint64_t data_bytes = 0;            // The used memory without the buffers and the startup memory.
  std::uint64_t capacity = UINT64_MAX;     // The bytes that maxmemory leaves for keys.
  std::string eviction_policy;
  std::uint64_t cached_scripts = 0;
  UnixMillis time{};

  // Returns whether the node is a Redis of an earlier version.
  [[nodiscard]] bool is_before(std::uint64_t major, std::uint64_t minor) const;
  // Before Redis 7.0, min-replicas-to-write does not apply to scripts. The script cache also shows the
  // scripts that ran before the statistics were reset.
  [[nodiscard]] bool has_unfenced_scripts() const;
  [[nodiscard]] std::uint64_t count_calls(const std::function<bool(const std::string&)>& selects) const;
};

[[nodiscard]] Result<NodeStatus> parse_node_status(std::string_view info);

// Describes an event between two reports of a primary after which its data or its counters cannot be trusted.
// Returns an empty string if there was none.
[[nodiscard]] std::string find_discontinuity(const NodeStatus& before, const NodeStatus& now);
// The same for changes at the source that are announced without key names, or not at all.
[[nodiscard]] std::string find_bulk_change(const NodeStatus& before, const NodeStatus& now);

// Returns whether this write command can change a stream without an invalidation message.
[[nodiscard]] bool changes_stream_silently(const std::string& command);

// Limits the replies that the source has to buffer, because they count towards its maxmemory.
struct ReadLimits {
  std::size_t batch_bytes;   // For the replies to one round trip.
  std::size_t largest_dump;  // A larger value is read in pieces.
};
[[nodiscard]] ReadLimits choose_read_limits(std::uint64_t free_memory);

// Tells how long a counter has not changed.
class QuietTime {
 public:
  // `is_busy` counts as a change.
  void observe(std::uint64_t counter, bool is_busy, MonoTime now) {
    if (is_busy || counter != counter_) changed_at_ = now;
    counter_ = counter;
    observed_at_ = now;
  }
  // This is true at once for a counter that has always been 0.
  [[nodiscard]] bool has_lasted(milliseconds time) const {
    return !changed_at_ || observed_at_ - *changed_at_ >= time;
  }

 private:
  std::uint64_t counter_ = 0;
  std::optional<MonoTime> changed_at_;
  MonoTime observed_at_{};
};

}  // namespace skein::copy
