// Reads the options of a call by the grammar that its spec declares, so that COMMAND DOCS and the handler
// know the same words.
//
//   constexpr OptionTable kOptions(kCopyArgs);
//   Options given(call, kOptions, 3);
//   while (given.next()) {
//     switch (given.option()) { case kOptions["REPLACE"]: ...
//   }
//   if (given.is_refused()) return;
//
// Options come in the order in which they stand: a bad value of one is reported before the next is looked at,
// as redis does. An option may be repeated, and the last time counts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include <skein/base/text.h>
#include <skein/command/call.h>
#include <skein/command/table/spec.h>

namespace skein {

// The words of a grammar that begin an option. The options of one choice (ArgType::kOneOf) exclude each
// other.
class OptionTable {
 public:
  struct Row {
    std::string_view word;
    std::uint8_t values = 0;     // arguments behind the word
    std::uint32_t excludes = 0;  // a bit per row
  };

  consteval explicit OptionTable(std::span<const ArgSpec> grammar) {
    for (const ArgSpec& arg : grammar) {
      if (arg.type != ArgType::kOneOf) {
        add(arg);
        continue;
      }
      const std::size_t first = rows_.count;
      for (const ArgSpec& choice : arg.arguments) add(choice);
      const std::uint32_t all = (1U << rows_.count) - (1U << first);
      for (std::size_t i = first; i < rows_.count; ++i) rows_.items[i].excludes = all & ~(1U << i);
    }
  }

  // The number of an option. Does not compile for a word that the grammar lacks.
  consteval std::size_t operator[](std::string_view word) const {
    for (std::size_t i = 0; i < rows_.count; ++i) {
      if (rows_.items[i].word == word) return i;
    }
    throw "no such option";
  }

  [[nodiscard]] std::span<const Row> rows() const { return {rows_.begin(), rows_.size()}; }

 private:
  consteval void add(const ArgSpec& arg) {
    if (arg.token.empty()) return;  // stands in its place
    const std::size_t values = arg.type == ArgType::kPureToken ? 0
                               : arg.type == ArgType::kBlock   ? arg.arguments.size()
                                                               : 1;
    rows_.items[rows_.count++] = {.word = arg.token, .values = static_cast<std::uint8_t>(values)};
  }

  FixedList<Row, 16> rows_;
};

class Options {
 public:
  // `table` must outlive it. `first` is where options begin.
  Options(Call& call, const OptionTable& table, std::size_t first)
      : call_(call), rows_(table.rows()), next_(first) {}

  // Goes to the next one. False when there is none, or when it is refused.
  [[nodiscard]] bool next() {
    if (next_ >= call_.size()) return false;
    at_ = next_;
    const std::string_view given = call_.arg(at_);
    for (option_ = 0; option_ < rows_.size(); ++option_) {
      const std::string_view word = rows_[option_].word;
      if (given.size() == word.size() && equals_ignore_case(given, word)) break;
    }
    is_stuck_ = option_ == rows_.size() || (given_ & rows_[option_].excludes) != 0 ||
                call_.size() - at_ <= rows_[option_].values;
    if (is_stuck_) return false;
    given_ |= 1U << option_;
    next_ = at_ + 1 + rows_[option_].values;
    return true;
  }
  [[nodiscard]] std::size_t option() const { return option_; }
  [[nodiscard]] std::string_view word() const { return call_.arg(at_); }
  // The position of its first value.
  [[nodiscard]] std::size_t value() const { return at_ + 1; }

  // Whether it ended before the arguments did. Writes the refusal.
  [[nodiscard]] bool is_refused(std::string_view refusal = errors::kSyntax) const {
    if (is_stuck_) call_.reply.error(refusal);
    return is_stuck_;
  }
  [[nodiscard]] bool is_stuck() const { return is_stuck_; }

 private:
  Call& call_;
  std::span<const OptionTable::Row> rows_;
  std::size_t next_;
  std::size_t at_ = 0;
  std::size_t option_ = 0;
  std::uint32_t given_ = 0;
  bool is_stuck_ = false;
};

}  // namespace skein
