#include "alphabet.h"

#include <iterator>

#include <fmt/format.h>

#include "unicode_escape.h"

namespace skein::json {

Alphabet::Alphabet(const Pattern& pattern, const RE2::Options& options, Budget& budget)
    : pattern_(pattern), classes_(options, RE2::ANCHOR_BOTH) {
  for (const std::string& source : pattern.classes) {
    if (classes_.Add(source, nullptr) < 0) budget.fail(kRegexUnsupported);
  }
  if (budget.error().empty() && !classes_.Compile()) budget.fail(kRegexTooLarge);
}

std::string Alphabet::translate_text(std::string_view text, Budget& budget) {
  constexpr std::size_t kMaxRemembered = 16UL * 1024;
  std::string symbols;
  symbols.reserve(text.size());
  while (!text.empty() && budget.spend(1)) {
    if (by_bytes_.size() == kMaxRemembered) by_bytes_.clear();
    const std::string_view character = take_character(text);
    const std::uint64_t bytes = load_unsigned(character.data(), character.size());
    Symbol& symbol = bytes < by_ascii_.size() ? by_ascii_[bytes] : by_bytes_[bytes];
    if (symbol == 0) symbol = classify(character, budget);
    append_utf8(symbols, symbol);
  }
  return symbols;
}

Alphabet::Symbol Alphabet::classify(std::string_view character, Budget& budget) {
  Classes classes;
  RE2::Set::ErrorInfo error{RE2::Set::kNoError};
  classes_.Match({character.data(), character.size()}, &classes, &error);
  if (error.kind != RE2::Set::kNoError) budget.fail(kRegexTooLarge);
  budget.spend(32 + pattern_.classes.size() / 4 + 4 * classes.size());
  std::ranges::sort(classes);
  Symbol& symbol = by_classes_[classes];
  if (symbol == 0) symbol = character == "\n" ? '\n' : next_symbol(classes);
  if (symbol == 0) budget.fail(kRegexUnsupported);
  return symbol;
}

Alphabet::Symbol Alphabet::next_symbol(const Classes& classes) {
  constexpr std::string_view kWordSymbols = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
  constexpr Symbol kMaxSymbol = 4096;
  if (pattern_.word_class && std::ranges::binary_search(classes, *pattern_.word_class))
    return word_symbols_ < kWordSymbols.size() ? static_cast<std::uint8_t>(kWordSymbols[word_symbols_++]) : 0;
  do {
    ++last_other_;
  } while (last_other_ < 128 && kWordSymbols.find(static_cast<char>(last_other_)) != std::string_view::npos);
  return last_other_ <= kMaxSymbol ? last_other_ : 0;
}

std::string Alphabet::translate_pattern(Budget& budget) const {
  constexpr std::size_t kMaxSource = 4UL * 1024 * 1024;
  std::string source;
  for (const Pattern::Token& token : pattern_.tokens) {
    if (source.size() > kMaxSource) budget.fail(kRegexTooLarge);
    if (!budget.spend(16 + token.tests.size() * size() / 2)) break;
    if (token.tests.empty()) {
      source += token.text;
      continue;
    }
    // A list must not be empty, so it starts with NUL, which is not a symbol.
    source += "(?-i:[\\0";
    for (const auto& row : by_classes_) {
      const auto holds = [&](const Pattern::ClassTest& test) {
        return std::ranges::binary_search(row.first, test.index) != test.is_negated;
      };
      if (std::ranges::any_of(token.tests, holds) != token.is_negated)
        fmt::format_to(std::back_inserter(source), "\\x{{{:x}}}", row.second);
    }
    source += "])";
  }
  return source;
}

}  // namespace skein::json
