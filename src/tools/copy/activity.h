// Tells which commands and keys have been active at the source recently. Does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "node_status.h"

namespace skein::copy {

using CallCounts = std::map<std::string, std::uint64_t>;  // By the names in INFO commandstats.

class CommandActivity {
 public:
  // A counter that is above 0 when it is first seen counts as changed, because its last change is unknown.
  void observe(const CallCounts& counts, MonoTime now);
  // Returns the commands, in upper case, whose counters have changed within `time` of the last observation.
  [[nodiscard]] std::vector<std::string> list_recent(milliseconds time) const { return list(time, false); }
  // The same without the commands that have not run since the first observation.
  [[nodiscard]] std::vector<std::string> list_seen_running(milliseconds time) const {
    return list(time, true);
  }

 private:
  [[nodiscard]] std::vector<std::string> list(milliseconds time, bool only_seen) const;

  struct Command {
    QuietTime quiet{};
    std::uint64_t first_count = 0;
    std::uint64_t count = 0;
  };
  std::map<std::string, Command> commands_;
  bool has_observed_ = false;
};

// Decides when the writers have stopped, for a cutover without a fence.
class WriterSigns {
 public:
  static constexpr seconds kQuietTime{2};

  // `counts` has the commands that must stand still.
  void observe(const CallCounts& counts, MonoTime now);

  // The start of the announcements counts as a change, because a key may have changed just before it.
  void on_announcements_begin(MonoTime now) { key_changed_at_ = now; }
  // Reports that a selected key exists after its name was announced. An announcement names no database, so it
  // does not count if `digest` shows that the value is the same as at the previous one.
  void on_announced(std::string_view key, std::optional<std::size_t> digest, MonoTime now);
  [[nodiscard]] std::uint64_t count_changed_keys() const { return changed_keys_; }
  [[nodiscard]] bool has_key_changed_within(milliseconds time) const {
    return key_changed_at_ && observed_at_ - *key_changed_at_ < time;
  }
  [[nodiscard]] bool have_stopped() const {
    return commands_.list_recent(kQuietTime).empty() && !has_key_changed_within(kQuietTime);
  }

  // Remembers a changed key for take_description().
  void note_name(std::string_view key);
  void forget_names() { names_.clear(); }
  // Names the active commands, and the keys that have changed most often since the last call. Returns an
  // empty string if there are none.
  [[nodiscard]] std::string take_description();

 private:
  CommandActivity commands_;
  MonoTime observed_at_{};
  std::optional<MonoTime> key_changed_at_;
  std::uint64_t changed_keys_ = 0;
  std::unordered_map<std::size_t, std::size_t> digests_;  // By the hash of the key's name.
  std::map<std::string, std::uint64_t> names_;
};

// Joins the first few items with commas, and says how many others there are.
[[nodiscard]] std::string list_some(const std::vector<std::string>& items, std::size_t most = 5);

}  // namespace skein::copy
