// Arithmetic on JSON numbers, and the rounding of JSON.SET's FPHA option.
#pragma once

#include <skein/modules/json/builder.h>

namespace skein::json {

enum class Operation : std::uint8_t { kAdd, kMultiply, kPower };

// Adds the result to `out`: an integer if both operands are integers, and otherwise a double. Returns false
// if it is out of range. An integer result may exceed INT64_MAX only if an operand does.
[[nodiscard]] bool add_result(Builder& out, Operation operation, const Value& a, const Value& b);

struct FloatType {
  std::string_view name;
  int digits;        // The bits of the significand, including the implicit one.
  int max_exponent;  // As in std::numeric_limits.
};
inline constexpr FloatType kFloatTypes[] = {{"FP16", 11, 16},
                                            {"BF16", 8, 128},
                                            {"FP32", 24, 128},
                                            {"FP64", 53, 1024}};

// Adds a copy of `value` in which arrays of numbers are rounded to `type`, unless they have only integers.
// Returns false if a number is too large.
[[nodiscard]] bool add_rounded(Builder& out, const Value& value, const FloatType& type);

}  // namespace skein::json
