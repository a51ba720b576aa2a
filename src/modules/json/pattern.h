// Splits a regular expression into atoms, which each match one character, and the operators between them. It
// also translates the syntax that Redis has and RE2 lacks. Validation is left to RE2.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein::json {

struct Pattern {
  // Holds for a character if the class at this index of `classes` has it, or if negated, lacks it.
  struct ClassTest {
    int index = 0;
    bool is_negated = false;
  };
  struct Token {
    std::string text;  // In RE2's syntax, in which \d, \s, \w and \b know only ASCII.
    // Only an atom has tests. It matches if any of them holds, or if it is negated, if none does.
    std::vector<ClassTest> tests{};
    bool is_negated = false;
  };

  std::vector<Token> tokens;
  std::vector<std::string> classes;  // Distinct RE2 patterns for one character. The first is the newline.
  std::optional<int> word_class;     // The index of \w, if the pattern has \b or \B.
  bool has_perl_class = false;       // It has \d, \s, \w or \b, or a negation of them.
  bool has_property = false;         // It has \p or \P.
  bool is_misread = false;           // RE2 would take an operator, such as && in brackets, for literal text.
};

[[nodiscard]] Pattern parse_pattern(std::string_view text);

}  // namespace skein::json
