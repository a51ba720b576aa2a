// A value as one number, by which it is known again after it was written and read.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string_view>

#include <skein/base/checksums.h>
#include <skein/keyspace/encoding.h>
#include <skein/keyspace/entry.h>
#include <skein/modules/module_types.h>

namespace skein::fuzz {

// Of what a value consists of, whatever the order where there is none.
class ContentSum final : public ValueDigest {
 public:
  void mix(std::string_view part) override { sum_ = crc64(sum_, part) * 31 + part.size(); }
  void add_element(std::initializer_list<std::string_view> parts) override {
    std::uint64_t element = 7;
    for (const std::string_view part : parts) element = crc64(element, part) * 31 + part.size();
    sum_ += element;
  }
  [[nodiscard]] std::uint64_t sum() const { return sum_; }

 private:
  std::uint64_t sum_ = 0;
};

inline std::uint64_t content_of(const Entry& entry) {
  ContentSum sum;
  digest_value(entry, sum);
  return sum.sum();
}

}  // namespace skein::fuzz
