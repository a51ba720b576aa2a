// Floating point numbers that Redis 7.0 takes and later servers refuse, also from their primary or their
// file: in hexadecimal, behind blanks, empty, or with a zero byte. A write with one is propagated with it in
// decimal.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include <skein/command/call.h>

namespace skein {

// `number` is a text that strtod has taken.
[[nodiscard]] bool is_odd_number(std::string_view number);

class OddNumbers {
 public:
  // The argument is read as a number, or as the end of a range of scores.
  void note(const Call& call, std::size_t position) {
    if (call.effects != nullptr && is_odd_number(call.arg(position))) [[unlikely]]
      positions_.push_back(position);
  }
  // Once the change has been made. A call without odd numbers is left to be propagated as it is.
  void propagate(Call& call) const {
    if (!positions_.empty()) [[unlikely]]
      propagate_in_decimal(call);
  }

 private:
  void propagate_in_decimal(Call& call) const;

  std::vector<std::size_t> positions_;
};

}  // namespace skein
