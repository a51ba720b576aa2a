// Decodes fully buffered RDB values, using a second thread for large batches.
//
// Allocating and filling values takes most of the time of loading a dataset, and can run in parallel with
// parsing and inserting keys.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <thread>
#include <vector>

#include <skein/keyspace/access_clock.h>

#include "rdb_format.h"
#include "rdb_types.h"
#include "value_reader.h"

namespace skein::rdb {

// A key read from an RDB file, with its serialized value and the result of decoding it.
struct KeyRecord {
  const TypeRow* type;
  ValueTarget target;
  std::string_view bytes;  // The serialized value.
  KnownUse use;
  std::uint64_t at = 0;     // The record's offset in the file.
  bool is_expired = false;  // Whether the key is skipped because it has expired.
  Losses losses;

  bool is_decoded = false;
  const char* problem = nullptr;
  bool is_empty = false;
  OwnedEntry entry{};
};

// Decodes one value at a time. Each thread has its own instance.
class ValueDecoder {
 public:
  // Starts decoding a value incrementally. The caller then feeds its bytes to value().
  void begin(const TypeRow& type, const ValueTarget& target);
  [[nodiscard]] ValueReader& value() { return value_; }
  void decode(KeyRecord& record);

 private:
  Scratch scratch_;
  ValueReader value_{scratch_};
  std::array<std::unique_ptr<ValueBuilder>, kTypeBytes> builders_;
};

class ParallelDecoder {
 public:
  ParallelDecoder() = default;
  ~ParallelDecoder();
  ParallelDecoder(const ParallelDecoder&) = delete;
  ParallelDecoder& operator=(const ParallelDecoder&) = delete;

  // begin() lets the helper thread start decoding `records`. finish() decodes records on the calling thread
  // too, and returns when all records are decoded. The caller must not access `records` in between.
  void begin(std::vector<KeyRecord>& records);
  void finish();

 private:
  // The helper thread's state. If the helper has not started on the batch yet (kOffered), finish() withdraws
  // the batch. If the helper has started (kWorking), finish() waits for the helper.
  enum State : std::uint32_t { kIdle, kOffered, kWorking, kStopping };

  void decode_chunks(ValueDecoder& decoder);
  void run_helper();

  ValueDecoder own_;
  std::vector<KeyRecord>* records_ = nullptr;
  bool uses_helper_ = false;          // Whether the current batch was offered to the helper thread.
  std::atomic<std::size_t> next_{0};  // The index of the first record that no thread has claimed.
  std::atomic<std::uint32_t> state_{kIdle};
  bool can_use_helper_ = std::thread::hardware_concurrency() > 1;
  std::thread helper_;
};

}  // namespace skein::rdb
