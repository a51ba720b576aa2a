// Finds the values that paths select. One evaluator serves one command, so that all its paths share a budget.
#pragma once

#include <span>
#include <vector>

#include <skein/modules/json/budget.h>
#include <skein/modules/json/path.h>
#include <skein/modules/json/regex_cache.h>
#include <skein/modules/json/targets.h>

namespace skein::json {

// Converts an index that may count from the end to a position from 0 to `count`.
[[nodiscard]] inline std::size_t clamp_index(std::int64_t index, std::size_t count) {
  const auto end = static_cast<std::int64_t>(count);
  return static_cast<std::size_t>(std::clamp<std::int64_t>(index < 0 ? index + end : index, 0, end));
}

// If the budget has an error afterwards, a function's result is incomplete and must not be used.
class Evaluator {
 public:
  using Selectors = std::span<const Selector>;

  explicit Evaluator(Sender sender) : budget(sender) {}

  // Selects the document for the following calls.
  void open(const Value& root) {
    root_ = root;
    budget.add_document(root);
  }
  [[nodiscard]] std::vector<Value> find(Selectors selectors, bool only_first);
  [[nodiscard]] Targets find_targets(Selectors selectors);
  // Compares two values. The order of members does not count, and an integer never equals a double.
  [[nodiscard]] bool equal(const Value& a, const Value& b);

  Budget budget;

 private:
  struct Visit;
  class OnMatch;
  class AddressBook;

  // These return false if the search has to stop.
  bool walk(Selectors selectors, const Visit& at, const OnMatch& on_match);
  bool select(Selectors selectors, const Visit& at, const OnMatch& on_match);
  bool select_elements(Selectors selectors, const Visit& at, const OnMatch& on_match);
  bool walk_operand(const Operand& operand, const Value& current, const OnMatch& on_match);
  bool may_keep_match(std::size_t bytes);

  bool holds(const Condition& condition, const Value& current);
  bool compare(Condition::Type type, const Value& a, const Value& b);
  std::optional<Child> member(const Value& object, std::string_view name);

  Value root_;
  RegexCache regexes_;
  std::size_t depth_ = 0;
  std::size_t kept_memory_ = 0;
  std::size_t checked_memory_ = 1024 * 1024;
};

}  // namespace skein::json
