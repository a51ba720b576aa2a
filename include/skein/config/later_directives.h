// Directives that came after redis 7.0, and what becomes of each in a file of a later Redis or of Valkey.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace skein {

struct LaterDirective {
  std::string_view name;
  // The oldest of the releases that are tested against which has it: "Redis 7.2". An earlier one may, too.
  std::string_view seen_in;
  // The directive of 7.0 that it is another name for.
  std::string_view same_as = {};
  // Of one that clients, other users of the machine or the data depend on: what is missing here. Only `usual`
  // may stand behind it then. All other directives tune what is not here, and are passed over.
  std::string_view lacking = {};
  std::string_view usual = {};  // its default
};

[[nodiscard]] std::span<const LaterDirective> later_directives();
// In any case; null when it is none of them.
[[nodiscard]] const LaterDirective* find_later_directive(std::string_view name);

enum class LaterVerdict {
  kUsual,       // the line says what holds without it
  kPassedOver,  // with a warning
  kRefused,     // stops the start
};
[[nodiscard]] LaterVerdict judge_later_line(const LaterDirective& directive,
                                            std::span<const std::string> values);

}  // namespace skein
