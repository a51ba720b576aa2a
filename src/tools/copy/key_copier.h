// Makes keys at the target equal to those at the source, by reading their current values. Repeating that is
// harmless.
#pragma once

#include <span>
#include <unordered_map>

#include "source.h"
#include "target.h"

namespace skein::copy {

class KeyCopier {
 public:
  using Keys = std::span<const std::string>;
  enum class Large : std::uint8_t { kCopy, kDefer };

  // Waits for at most the given time, and may use all connections. It is called after each batch or piece.
  using Wait = std::function<Result<void>(milliseconds)>;

  // A key that changes while it is read in pieces is added to `feed`.
  KeyCopier(Context& context, Source& source, Target& target, ChangeFeed& feed, Wait wait)
      : context_(context), source_(source), target_(target), feed_(feed), wait_(std::move(wait)) {}

  // Turns --max-keys-per-second on or off.
  void limit_rate(bool is_limited) {
    keys_per_second_ = is_limited ? context_.options.keys_per_second : std::nullopt;
  }

  // Returns how many keys one call should get.
  [[nodiscard]] std::size_t batch_size() const { return source_.batch_size(keys_per_second_.has_value()); }
  // If databases are merged, this copies each name from whichever of them has it.
  Result<void> copy(int source_db, Keys keys, Large large);
  // Copies these names in all databases, because an invalidation message does not name one.
  Result<void> copy_everywhere(Keys keys, Large large);
  // The same for names from the feed. Without a fence, it reports them to the context's `writers`.
  Result<void> copy_announced(Keys keys, Large large);
  // Takes keys that the target has, and handles those that a scan of the source may not return.
  Result<void> remove_stale(int target_db, Keys keys);

  // Removes the deferred keys that have not changed since `time`, and returns them.
  [[nodiscard]] std::vector<std::string> take_deferred(MonoTime time);
  [[nodiscard]] std::size_t count_deferred() const { return deferred_.size(); }
  [[nodiscard]] std::vector<std::string> list_streams() const;
  // Returns whether a key has changed while it was read in pieces, since the last call.
  [[nodiscard]] bool take_abandoned() { return std::exchange(has_abandoned_, false); }
  [[nodiscard]] bool has_seen_expiring_fields() const { return has_seen_expiring_fields_; }

  struct Estimate {
    std::uint64_t millis = 0;
    std::vector<std::string> largest_keys{};
  };
  // Estimates the time for copying the deferred keys, `pending` small ones, and optionally all streams.
  [[nodiscard]] Estimate estimate(std::size_t pending, bool with_streams) const;

 private:
  struct SizedKey {
    std::string_view name;
    std::uint64_t bytes;
  };
  struct Deferred {
    std::uint64_t bytes = 0;
    MonoTime changed_at{};
  };
  // Measures the time per unit of work. The initial values count as a first measurement.
  struct Speed {
    double units;
    double millis;
    void add(double more_units, MonoTime began_at);
    [[nodiscard]] double millis_for(double work) const { return work * millis / units; }
  };

  [[nodiscard]] std::vector<std::vector<std::string_view>> group_by_owner(Keys keys) const;
  Result<void> copy_from(SourceNode& node, int db, const std::vector<std::string_view>& keys, Large large);
  Result<void> copy_merged(SourceNode& node, const std::vector<std::string_view>& keys, Large large);
  // `began_at` is the time before the keys were measured.
  Result<void> copy_measured(SourceNode& node, int db, const std::vector<std::string_view>& keys,
                             const KeySizes& sizes, Large large, MonoTime began_at);
  Result<void> copy_whole(SourceNode& node, int db, std::span<const SizedKey> keys);
  Result<void> copy_large(SourceNode& node, int db, const SizedKey& key);
  Result<void> write_dump(int db, const SizedKey& key, const Reply& payload, const Reply& expiry);
  Result<void> remove(int db, std::string_view key);
  // Waits as long as the rate limit requires after this many keys.
  Result<void> pace(std::size_t keys);

  Context& context_;
  Source& source_;
  Target& target_;
  ChangeFeed& feed_;
  Wait wait_;
  std::optional<std::uint64_t> keys_per_second_;
  MonoTime next_batch_at_{};
  ValueRules rules_;
  std::unordered_map<std::string, Deferred> deferred_;
  std::unordered_map<std::string, std::uint64_t> streams_;  // Their sizes in bytes.
  bool reports_keys_ = false;
  bool has_abandoned_ = false;
  bool has_seen_expiring_fields_ = false;
  Speed key_speed_{.units = 100, .millis = 2};
  Speed byte_speed_{.units = 1e6, .millis = 8};
};

}  // namespace skein::copy
