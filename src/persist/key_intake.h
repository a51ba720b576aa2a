// Brings keys with their values from an RDB file into a keyspace, in the order they stood in; of a dry run it
// only finds out whether one is there twice.
//
// Values that lie whole in memory are made many at a time, by two threads (value_makers.h). Values made
// before go into the keyspace meanwhile. Where the records are, and which of them are keys, is the loader's
// business.
#pragma once

#include <cstdint>
#include <functional>
#include <memory_resource>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "left_out.h"
#include "rdb_batch.h"
#include "seen_keys.h"
#include "values/value_makers.h"

namespace skein::rdb {

class KeyIntake {
 public:
  // Null: a dry run. `seed` is for its hashes. See RdbLoadOptions for `on_entry`.
  KeyIntake(Keyspace* into, std::uint64_t seed, std::function<void(int, const Entry&)> on_entry = {});

  // From here on keys go there; so many are announced.
  void select(int db);
  void expect(std::uint64_t keys);
  // A key whose value is to be made from its bytes, or has been made already.
  void add(KeyRecord record) { waiting_.push_back(std::move(record)); }
  // A copy that lives as long as those bytes have to.
  [[nodiscard]] std::string_view keep_key(std::string_view key);
  // Whether the bytes of some are still needed.
  [[nodiscard]] bool needs_bytes() const;

  // Has the values made; then their bytes may go. Between the two something else may be done.
  void begin_making();
  void end_making();
  // Puts those that are made into the keyspace.
  void place();
  // Everything is in its place.
  void place_all();
  // No more comes: the same, and room that was made in vain is given back.
  void finish();

  // Why it has stopped, and where in the file. Nothing is taken from then on.
  struct Refusal {
    std::uint64_t offset;
    std::string what;
  };
  [[nodiscard]] const std::optional<Refusal>& refusal() const { return refusal_; }
  [[nodiscard]] std::uint64_t loaded() const { return loaded_; }
  [[nodiscard]] std::uint64_t expired() const { return expired_; }
  [[nodiscard]] const LossCounts& losses() const { return losses_; }

 private:
  void take(KeyRecord& record);
  void refuse_twice(const std::optional<Batch::Duplicate>& duplicate);
  void refuse_twice(std::optional<std::uint64_t> offset);

  std::function<void(int, const Entry&)> on_entry_;
  std::optional<Batch> batch_;
  std::optional<SeenKeys> seen_;  // of a dry run
  int db_ = 0;
  ValueMakers makers_;
  std::vector<KeyRecord> waiting_;
  std::vector<KeyRecord> making_;
  std::vector<KeyRecord> made_;                            // and not in the keyspace yet
  std::vector<KeyRecord> spare_;                           // empty, with room
  std::pmr::monotonic_buffer_resource keys_{16UL * 1024};  // of those that wait or are made
  std::optional<Refusal> refusal_;
  std::uint64_t loaded_ = 0;
  std::uint64_t expired_ = 0;
  LossCounts losses_;
};

}  // namespace skein::rdb
