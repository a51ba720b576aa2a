// Decodes and verifies an RDB file that arrives in pieces, without keeping its keys.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include <skein/cluster/topology/slot_bitmap.h>
#include <skein/keyspace/keyspace.h>
#include <skein/persist/rdb_loader.h>

namespace skein {

class DumpScanner {
 public:
  // `on_key` gets the keys that are in `slots` and have not expired. A shard's file can hold other keys,
  // which a slot migration has left behind.
  DumpScanner(const SlotBitmap& slots, std::function<void(const Entry&, Slot)> on_key);

  Result<void> feed(std::string_view bytes);
  // Fails if the file is incomplete.
  Result<void> finish() { return explain(loader_.finish()); }

  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] std::uint32_t checksum() const { return checksum_; }
  [[nodiscard]] std::uint64_t keys() const { return keys_; }
  [[nodiscard]] std::uint64_t foreign_keys() const { return foreign_keys_; }
  [[nodiscard]] std::uint64_t expired_keys() const { return loader_.expired(); }
  [[nodiscard]] const std::vector<std::string>& libraries() const;

 private:
  [[nodiscard]] static Result<void> explain(Result<void> outcome);
  void on_entry(const Entry& entry);

  SlotBitmap slots_;
  std::function<void(const Entry&, Slot)> on_key_;
  Keyspace rules_{1, false, Random::from_system().next()};
  RdbLoader loader_;
  std::uint64_t bytes_ = 0;
  std::uint32_t checksum_ = 0;
  std::uint64_t keys_ = 0;
  std::uint64_t foreign_keys_ = 0;
};

}  // namespace skein
