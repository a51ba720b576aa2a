// Directives that came after redis 7.0, and what becomes of each in a file of a later Redis or of Valkey.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace skein {

struct LaterDirective {
  std::string_view name;
  // The oldest of the releases that are tested against which has it: "Redis 7.2". An earlier one may, too.
  // The rows for Redis after 8.8 and Valkey after 9.1 are taken from their documentation.
  std::string_view seen_in;
  // The directive of 7.0 that it is another name for.
  std::string_view same_as = {};
  // Of one that clients, other users of the machine or the data depend on: what is missing here. Only `usual`
  // may stand behind it then. All other directives tune what is not here, and are passed over.
  std::string_view lacking = {};
  std::string_view usual = {};    // its default
  std::string_view instead = {};  // What Skein does, for the warning about an ignored line.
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

// A value that a later version added to one of Skein's directives.
struct LaterValue {
  std::string_view name;
  std::string_view value;
  std::string_view read_as;
  std::string_view instead;  // What Skein does.

  [[nodiscard]] std::string warning() const;
};
// `name` is the directive's main name. Returns null for any other value.
[[nodiscard]] const LaterValue* find_later_value(std::string_view name, std::span<const std::string> values);

}  // namespace skein
