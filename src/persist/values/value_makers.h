// Makes values whose bytes lie whole in memory, by two threads where there are many of them.
//
// To make values is most of what loading a data set costs: memory is allocated, touched for the first time
// and filled. The loading thread's other work, keys and their order, needs the values only afterwards.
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

// A key with its value, and what became of it.
struct KeyRecord {
  const TypeRow* type;
  ValueTarget target;
  std::string_view bytes;  // of the value
  KnownUse use;
  std::uint64_t at = 0;  // in the file
  bool is_gone = false;  // has expired, and is left out
  Losses losses;

  bool is_made = false;
  const char* problem = nullptr;
  bool is_empty = false;
  OwnedEntry entry{};
};

// Makes one after the other.
class ValueMaker {
 public:
  // A value of which not all has come yet is begun here, and goes on by `value`.
  void begin(const TypeRow& type, const ValueTarget& target);
  [[nodiscard]] ValueReader& value() { return value_; }
  void make(KeyRecord& record);

 private:
  Scratch scratch_;
  ValueReader value_{scratch_};
  std::array<std::unique_ptr<ValueBuilder>, kTypeBytes> builders_;
};

class ValueMakers {
 public:
  ValueMakers() = default;
  ~ValueMakers();
  ValueMakers(const ValueMakers&) = delete;
  ValueMakers& operator=(const ValueMakers&) = delete;

  // All of them, in any order: the other thread begins, and once `finish` is called the calling one helps and
  // waits for what is left. Nothing else may be done with them in between.
  void begin(std::vector<KeyRecord>& records);
  void finish();

 private:
  // Whether the other thread has something to do. Offered work may be withdrawn, begun work is waited for.
  enum State : std::uint32_t { kIdle, kOffered, kWorking, kEnding };

  void make_some(ValueMaker& maker);
  void help();

  ValueMaker own_;
  std::vector<KeyRecord>* records_ = nullptr;
  bool has_help_ = false;             // with those
  std::atomic<std::size_t> next_{0};  // the first that nobody has taken
  std::atomic<std::uint32_t> state_{kIdle};
  bool may_have_help_ = std::thread::hardware_concurrency() > 1;
  std::thread helper_;
};

}  // namespace skein::rdb
