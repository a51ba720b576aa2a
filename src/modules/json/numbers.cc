#include <skein/modules/json/numbers.h>

#include <algorithm>
#include <cmath>

namespace skein::json {

namespace {

// Returns nothing if the magnitude of the product exceeds 64 bits. Those of the factors must not.
std::optional<Integer> product_of(Integer a, Integer b) {
  const auto magnitude = [](Integer value) { return static_cast<std::uint64_t>(value < 0 ? -value : value); };
  std::uint64_t unused = 0;
  if (__builtin_mul_overflow(magnitude(a), magnitude(b), &unused)) return std::nullopt;
  return a * b;
}

std::optional<Integer> power_of(Integer base, Integer exponent) {
  if (exponent < 0) return std::nullopt;
  // Beyond 64, only the bases -1, 0 and 1 do not overflow, and for them only the parity counts.
  if (exponent > 64) exponent = 64 + exponent % 2;
  std::optional<Integer> result = 1;
  for (; result && exponent > 0; --exponent) result = product_of(*result, base);
  return result;
}

bool is_float_array(const Value& value) {
  bool has_float = false;
  for (const Child& child : value.children()) {
    if (child.is_member() || child.value.kind() != Kind::kNumber) return false;
    has_float = has_float || !child.value.is_integer();
  }
  return has_float;
}

// Rounds to the nearest value of the type, and ties to even.
bool add_rounded_number(Builder& out, double value, const FloatType& type) {
  int exponent = 0;
  std::frexp(value, &exponent);
  const int last_bit = std::max(exponent, 3 - type.max_exponent) - type.digits;
  value = std::ldexp(std::nearbyint(std::ldexp(value, -last_bit)), last_bit);
  std::frexp(value, &exponent);
  if (!std::isfinite(value) || exponent > type.max_exponent) return false;
  out.add_real(value);
  return true;
}

}  // namespace

bool add_result(Builder& out, Operation operation, const Value& a, const Value& b) {
  if (a.is_integer() && b.is_integer()) {
    const Integer x = a.integer();
    const Integer y = b.integer();
    const std::optional<Integer> result = operation == Operation::kAdd        ? x + y
                                          : operation == Operation::kMultiply ? product_of(x, y)
                                                                              : power_of(x, y);
    const Integer greatest = std::max(x, y) > INT64_MAX ? Integer{UINT64_MAX} : Integer{INT64_MAX};
    if (!result || *result < INT64_MIN || *result > greatest) return false;
    out.add_integer(*result);
    return true;
  }
  const double x = a.real();
  const double y = b.real();
  const double result = operation == Operation::kAdd        ? x + y
                        : operation == Operation::kMultiply ? x * y
                                                            : std::pow(x, y);
  if (!std::isfinite(result)) return false;
  out.add_real(result);
  return true;
}

bool add_rounded(Builder& out, const Value& value, const FloatType& type) {
  if (!value.is_container()) {
    out.add(value);
    return true;
  }
  const bool rounds = is_float_array(value);
  const std::size_t start = out.open();
  for (const Child& child : value.children()) {
    if (child.is_member()) out.add(child.name);
    if (!(rounds ? add_rounded_number(out, child.value.real(), type) : add_rounded(out, child.value, type)))
      return false;
  }
  value.is_object() ? out.close_object(start) : out.close_array(start);
  return true;
}

}  // namespace skein::json
