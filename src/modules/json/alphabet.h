// Gives RE2 Unicode classes and word boundaries, by translating a pattern and its texts to a small alphabet.
//
// RE2 needs over a thousand instructions for each repetition of a class such as Unicode's \w, and its \b
// knows only ASCII. Here, all characters that belong to the same classes of the pattern share one symbol, and
// each atom becomes a list of symbols. If the pattern has \b, word characters get ASCII word characters as
// symbols. Symbols are added as texts need them.
#pragma once

#include <array>
#include <map>
#include <unordered_map>

#include <re2/set.h>

#include <skein/modules/json/budget.h>

#include "pattern.h"

namespace skein::json {

inline constexpr std::string_view kRegexTooLarge =
    "ERR regular expression in a JSON path needs more than 1 MB";
inline constexpr std::string_view kRegexUnsupported = "ERR unsupported regular expression in a JSON path";

// If the budget has an error afterwards, a function's result must not be used.
class Alphabet {
 public:
  // The pattern must outlive the alphabet.
  Alphabet(const Pattern& pattern, const RE2::Options& options, Budget& budget);

  [[nodiscard]] std::size_t size() const { return by_classes_.size(); }
  [[nodiscard]] std::string translate_text(std::string_view text, Budget& budget);
  // The result is valid for translated texts until size() changes.
  [[nodiscard]] std::string translate_pattern(Budget& budget) const;

 private:
  using Symbol = std::uint32_t;      // A code point. 0 stands for none.
  using Classes = std::vector<int>;  // The sorted indexes of the classes that have a character.

  Symbol classify(std::string_view character, Budget& budget);
  Symbol next_symbol(const Classes& classes);

  const Pattern& pattern_;
  RE2::Set classes_;
  std::map<Classes, Symbol> by_classes_;
  std::array<Symbol, 128> by_ascii_{};
  std::unordered_map<std::uint64_t, Symbol> by_bytes_;
  std::size_t word_symbols_ = 0;
  Symbol last_other_ = '\n';
};

}  // namespace skein::json
