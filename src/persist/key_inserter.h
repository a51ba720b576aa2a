// Inserts the keys that the RDB loader has parsed into a keyspace, in file order. A dry run only validates
// the values and checks for duplicate keys.
//
// Fully buffered values are decoded in batches by two threads (value_decoder.h), while the previous batch is
// being inserted.
#pragma once

#include <cstdint>
#include <functional>
#include <memory_resource>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "rdb_batch.h"
#include "seen_keys.h"
#include "unsupported_data.h"
#include "values/value_decoder.h"

namespace skein::rdb {

class KeyInserter {
 public:
  // A null `into` selects a dry run, which hashes keys with `seed` to find duplicates. See RdbLoadOptions for
  // `on_entry`.
  KeyInserter(Keyspace* into, std::uint64_t seed, std::function<void(int, const Entry&)> on_entry = {});

  // select() sets the database for the following keys, and expect() reserves space for `keys` keys in that
  // database.
  void select(int db);
  void expect(std::uint64_t keys);
  // Queues a key. Its value may be still serialized or already decoded.
  void add(KeyRecord record) { waiting_.push_back(std::move(record)); }
  // Returns a copy of `key` that is valid until the queued records have been decoded.
  [[nodiscard]] std::string_view keep_key(std::string_view key);
  // Returns whether any queued record is not decoded yet, and so still points into the input buffer.
  [[nodiscard]] bool needs_bytes() const;

  // Start and finish decoding the queued values. The caller may do other work in between, and may reuse the
  // input buffer afterwards.
  void begin_decoding();
  void end_decoding();
  // Inserts the decoded records into the keyspace.
  void insert_decoded();
  // Decodes and inserts all queued records.
  void insert_all();
  // Completes the pending insertions and frees unused reserved space. Call it after the last insert_all().
  void finish();

  // The error that stopped the load, and its file offset. No keys are inserted after an error.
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
  void reject_duplicate(const std::optional<Batch::Duplicate>& duplicate);
  void reject_duplicate(std::optional<std::uint64_t> offset);

  std::function<void(int, const Entry&)> on_entry_;
  std::optional<Batch> batch_;
  std::optional<SeenKeys> seen_;  // Detects duplicate keys in a dry run.
  int db_ = 0;
  ParallelDecoder decoder_;
  std::vector<KeyRecord> waiting_;
  std::vector<KeyRecord> decoding_;
  std::vector<KeyRecord> decoded_;  // Records that are decoded but not inserted yet.
  std::vector<KeyRecord> spare_;    // An empty vector, kept to reuse its capacity.
  // Stores the key names of the records that are queued or being decoded.
  std::pmr::monotonic_buffer_resource keys_{16UL * 1024};
  std::optional<Refusal> refusal_;
  std::uint64_t loaded_ = 0;
  std::uint64_t expired_ = 0;
  LossCounts losses_;
};

}  // namespace skein::rdb
