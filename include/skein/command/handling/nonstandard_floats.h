// Handles float arguments that Redis 7.0 accepts but later versions reject, even from a primary or an AOF:
// hexadecimal, empty, with leading whitespace or with a NUL byte. They are rewritten in plain decimal before
// the command is propagated.
#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

#include <skein/command/call.h>

namespace skein {

// Returns whether `number`, which strtod has accepted, uses a form that newer Redis versions reject.
[[nodiscard]] bool is_nonstandard_float(std::string_view number);

class NonstandardFloats {
 public:
  // Marks the argument for rewriting if its format is nonstandard. It must be a float or a score range bound.
  void note(const Call& call, std::size_t position) {
    if (call.effects != nullptr && is_nonstandard_float(call.arg(position))) [[unlikely]]
      positions_.push_back(position);
  }
  // Call this after the write succeeds. If any argument was marked, it propagates the command with those
  // arguments in decimal. Otherwise the command is propagated unchanged.
  void propagate(Call& call) const {
    if (!positions_.empty()) [[unlikely]]
      propagate_in_decimal(call);
  }

 private:
  void propagate_in_decimal(Call& call) const;

  std::vector<std::size_t> positions_;
};

}  // namespace skein
