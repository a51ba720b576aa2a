// Evaluates the `=~` operator with RE2, and keeps the compiled patterns of one command.
#pragma once

#include <memory>
#include <string_view>

#include <skein/modules/json/budget.h>

namespace skein::json {

class RegexCache {
 public:
  RegexCache();
  ~RegexCache();

  // Returns whether the pattern matches a part of the text. As in Redis, a client's malformed pattern
  // matches nothing. Unsupported syntax fails the budget.
  [[nodiscard]] bool matches(std::string_view text, std::string_view pattern, Budget& budget);

 private:
  struct Programs;
  std::unique_ptr<Programs> programs_;
};

}  // namespace skein::json
