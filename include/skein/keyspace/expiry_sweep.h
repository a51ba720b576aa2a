// Finds expired keys that nobody asks for, by going round a database's buckets a few at a time.
//
// Looks at those entries alone that have an expiry, and removes none: that is the database's business. Where
// few have one among many that have none, it goes from one to the next: whoever gives a key an expiry says
// so, and by the low bits of its hash, which are its bucket's, the rest is passed over.
#pragma once

#include <bitset>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <skein/base/time.h>
#include <skein/keyspace/hidden_slots.h>
#include <skein/keyspace/slot_counts.h>
#include <skein/keyspace/table_set.h>

namespace skein {

class ExpirySweep {
 public:
  // The key with this hash has an expiry now.
  void note(std::uint64_t hash) {
    if (hints_ == nullptr) hints_ = std::make_unique<Hints>();
    hints_->set(hash % kHints);
  }
  // The expired keys in about `buckets` more buckets, and in no bucket twice.
  [[nodiscard]] std::vector<std::string> go_on(const TableSet& tables, const SlotCounts& counts,
                                               std::size_t buckets, UnixMillis now,
                                               const HiddenSlots& hidden = {});
  // The mean time to live of the keys last seen, in milliseconds; 0 if unknown.
  [[nodiscard]] std::int64_t average_ttl() const { return average_ttl_; }
  // Of the keys with an expiry that were looked at lately, how many had expired.
  [[nodiscard]] double stale_share() const { return stale_share_; }
  // How often all have been gone through.
  [[nodiscard]] std::uint64_t rounds() const { return rounds_; }
  // Other keys are there: the next round begins at the beginning. The mean stays.
  void start_over() {
    slot_ = bucket_ = 0;
    if (hints_ != nullptr) hints_->set();
  }

 private:
  static constexpr std::uint32_t kHints = 1U << 16;
  using Hints = std::bitset<kHints>;

  [[nodiscard]] bool goes_by_hints(const TableSet& tables) const;
  // Hands out marked entries of about so many buckets. Whether the round is over.
  template <typename Look>
  bool follow_hints(const TableSet::Table& table, std::size_t buckets, Look&& look);

  std::unique_ptr<Hints> hints_;
  std::uint64_t rounds_ = 0;
  std::uint32_t slot_ = 0;
  std::uint32_t bucket_ = 0;
  std::int64_t average_ttl_ = 0;
  double stale_share_ = 0;
};

}  // namespace skein
