// Finds the expired keys of a database by scanning its buckets a few at a time. It reads only entries that
// have a TTL, and leaves their deletion to the database.
//
// It also keeps a lower bound of all expiry times, so that the server can skip the scan while no key is due.
// A new TTL lowers the bound, and a round that has seen every key raises it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include <skein/base/time.h>
#include <skein/keyspace/hidden_slots.h>
#include <skein/keyspace/slot_counts.h>
#include <skein/keyspace/table_set.h>

namespace skein {

class ExpirySweep {
 public:
  // Must be called whenever a key gets a TTL or its TTL changes.
  void note(UnixMillis expiry) { earliest_in_round_ = std::min(earliest_in_round_, expiry); }
  [[nodiscard]] bool may_have_expired(UnixMillis now) const {
    return std::min(earliest_, earliest_in_round_) < now;
  }
  // Scans about `buckets` more buckets, or up to the end of the round, and returns their expired entries.
  [[nodiscard]] std::vector<Entry*> go_on(TableSet& tables, const SlotCounts& counts, std::size_t buckets,
                                          UnixMillis now, const HiddenSlots& hidden);
  // The mean time to live of the keys last seen, in milliseconds; 0 if unknown.
  [[nodiscard]] std::int64_t average_ttl() const { return average_ttl_; }
  // Of the keys with an expiry that were looked at lately, how many had expired.
  [[nodiscard]] double stale_share() const { return stale_share_; }
  // How often all have been gone through.
  [[nodiscard]] std::uint64_t rounds() const { return rounds_; }

 private:
  static constexpr UnixMillis kNever{INT64_MAX};

  // Passes the entries with a TTL in the next buckets to `visit`. Returns true at the end of the round.
  template <typename Visit>
  bool advance(TableSet& tables, const SlotCounts& counts, std::size_t buckets, const HiddenSlots& hidden,
               Visit&& visit);

  UnixMillis earliest_ = kNever;           // The bound when the current round began.
  UnixMillis earliest_in_round_ = kNever;  // The earliest time that was seen or noted since then.
  std::uint64_t rounds_ = 0;
  std::size_t slot_ = 0;
  std::uint32_t group_ = 0;
  std::uint32_t group_count_ = 0;  // The number of groups that the current table had at the previous step.
  std::int64_t average_ttl_ = 0;
  double stale_share_ = 0;
};

}  // namespace skein
