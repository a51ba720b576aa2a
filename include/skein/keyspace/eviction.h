// Which key goes next when memory is short.
//
// Not all keys are compared: each choice looks at a few that chance picks, and remembers the best
// candidates seen so far, so that it comes near the best of all for the price of a few. Nothing is
// removed here, and when memory is short is decided elsewhere.
#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include <skein/keyspace/database.h>

namespace skein {

class Keyspace;

enum class EvictionOrder : std::uint8_t {
  kLeastRecent,    // by the access clock, which then counts seconds
  kLeastFrequent,  // by the access clock, which then counts uses
  kSoonestExpiry,
  kAny,
};

struct EvictionRule {
  EvictionOrder order = EvictionOrder::kAny;
  bool expiring_only = false;  // keys without an expiry are safe
  std::size_t samples = 5;     // keys to look at for each choice
  friend bool operator==(const EvictionRule&, const EvictionRule&) = default;
};

struct Victim {
  Database* db;
  KeyRef key;  // good until the database changes
};

// Whether the rule lets any key go.
[[nodiscard]] bool has_candidates(const Keyspace& keyspace, const EvictionRule& rule);

// Returns whether evicting all candidates might free this many bytes, judging optimistically from a sample.
[[nodiscard]] bool may_free(Keyspace& keyspace, const EvictionRule& rule, std::size_t bytes);

class VictimChooser {
 public:
  // Nothing: no candidate was met. There may be others: keys with an expiry may be few among many.
  // Keys that are on their way to another node are passed by.
  [[nodiscard]] std::optional<Victim> next(Keyspace& keyspace, const EvictionRule& rule);

 private:
  // Enough for a good key to be found again after worse ones; searched in one go.
  static constexpr std::size_t kRemembered = 16;
  struct Candidate {
    std::uint64_t urgency = 0;
    int db = 0;
    Slot slot{};
    std::uint64_t hash = 0;
    const Entry* entry = nullptr;  // to be found again by; it may have been freed since
  };

  [[nodiscard]] static std::optional<Victim> any(Keyspace& keyspace, Database& db, const EvictionRule& rule);
  void look_at_some(Database& db);
  void remember(const Database& db, const Entry& entry);
  [[nodiscard]] std::optional<Victim> judge_again(Keyspace& keyspace, const Candidate& candidate) const;
  [[nodiscard]] std::uint64_t urgency(const Database& db, const Entry& entry) const;

  EvictionRule rule_;
  std::array<Candidate, kRemembered> pool_;  // the first `size_`, by ascending urgency
  std::size_t size_ = 0;
};

}  // namespace skein
