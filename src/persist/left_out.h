// Counts what a file has and the keyspace does not get, and finds the words for it.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "values/losses.h"

namespace skein::rdb {

// Keys and other records that cannot be held, by their kind.
class Unsupported {
 public:
  // `kind` goes on from "key k is": "of type 28 (array)".
  void add_key(std::uint64_t offset, std::string_view key, const std::string& kind);
  // `what` stands alone: "data of the module type x".
  void add_record(std::uint64_t offset, const std::string& what);

  [[nodiscard]] std::uint64_t count() const { return count_; }
  // Where the first one is, and what it is.
  [[nodiscard]] std::uint64_t first_at() const { return first_at_; }
  [[nodiscard]] const std::string& first() const { return first_; }
  // How many there are of each kind.
  [[nodiscard]] std::string summary() const;

 private:
  struct Kind {
    std::string name;
    std::string first_key;  // as it is shown; empty of records that are no keys
    std::uint64_t count = 0;
  };
  // A file may name any number of modules.
  static constexpr std::size_t kMostKinds = 16;

  void count_in(const std::string& name, const std::string& shown_key);

  std::vector<Kind> kinds_;
  std::uint64_t count_ = 0;
  std::uint64_t first_at_ = 0;
  std::string first_;
};

// Keys that were loaded without something.
class LossCounts {
 public:
  void add(Losses losses, std::string_view key);
  // A line for each loss that there was.
  [[nodiscard]] std::vector<std::string> lines() const;

 private:
  struct Count {
    std::uint64_t keys = 0;
    std::string first_key;
  };
  std::array<Count, kLossWords.size()> counts_;
};

}  // namespace skein::rdb
