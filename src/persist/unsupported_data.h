// Counts the data in an RDB file that Skein cannot load, and describes it for log and error messages.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "values/losses.h"

namespace skein::rdb {

// Counts unsupported keys and other records by kind.
class Unsupported {
 public:
  // `kind` completes the sentence "key k is ...", for example "of type 28 (array)".
  void add_key(std::uint64_t offset, std::string_view key, const std::string& kind);
  // `what` describes a record that is not a key, for example "data of the module type x".
  void add_record(std::uint64_t offset, const std::string& what);

  [[nodiscard]] std::uint64_t count() const { return count_; }
  // Return the file offset and the description of the first unsupported record.
  [[nodiscard]] std::uint64_t first_at() const { return first_at_; }
  [[nodiscard]] const std::string& first() const { return first_; }
  // Returns one line that lists each kind with its number of keys.
  [[nodiscard]] std::string summary() const;

 private:
  struct Kind {
    std::string name;
    std::string first_key;  // Formatted for display. It is empty for records that are not keys.
    std::uint64_t count = 0;
  };
  // Bounds memory use, because a file can contain any number of module types.
  static constexpr std::size_t kMaxKinds = 16;

  void count_in(const std::string& name, const std::string& shown_key);

  std::vector<Kind> kinds_;
  std::uint64_t count_ = 0;
  std::uint64_t first_at_ = 0;
  std::string first_;
};

// Counts the keys that were loaded without an unsupported attribute, such as module metadata.
class LossCounts {
 public:
  void add(Losses losses, std::string_view key);
  // Returns one log line for each kind of attribute that was dropped.
  [[nodiscard]] std::vector<std::string> lines() const;

 private:
  struct Count {
    std::uint64_t keys = 0;
    std::string first_key;
  };
  std::array<Count, kLossMessages.size()> counts_;
};

}  // namespace skein::rdb
