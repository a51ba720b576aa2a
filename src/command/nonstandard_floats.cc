#include <skein/command/handling/nonstandard_floats.h>

#include <algorithm>
#include <cstdlib>
#include <string>

#include <fmt/format.h>

#include <skein/command/table/spec.h>

namespace skein {

bool is_nonstandard_float(std::string_view number) {
  return number.empty() ||
         std::any_of(number.begin(), number.end(), [](char c) { return c <= ' ' || c == 'x' || c == 'X'; });
}

void NonstandardFloats::propagate_in_decimal(Call& call) const {
  std::vector<std::string> texts(call.arguments.begin(), call.arguments.end());
  texts[0] = call.command.spec->name;
  for (const std::size_t position : positions_) {
    std::string& text = texts[position];
    const bool is_excluded = text.starts_with('(');
    // No precision is lost, because fmt prints the shortest text that parses back to the same double.
    text = fmt::format("{}{}", is_excluded ? "(" : "",
                       std::strtod(text.c_str() + (is_excluded ? 1 : 0), nullptr));
  }
  call.propagate(std::vector<std::string_view>(texts.begin(), texts.end()));
}

}  // namespace skein
