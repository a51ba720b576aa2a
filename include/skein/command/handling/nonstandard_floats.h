// Rewrites nonstandard float arguments in plain decimal before a command is propagated. Redis 7.0 accepts
// floats that are hexadecimal, are empty, start with whitespace or contain a NUL byte. Later versions reject
// them, even from a primary or an AOF.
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
  // If the argument at `position` is a nonstandard float, marks it for rewriting by propagate(). The caller
  // must have checked that the argument is a float or a score range bound.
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
