// Finds directives by name or pattern. Monitoring tools poll CONFIG GET, so cmake/units.cmake compiles this
// file at a higher optimization level than most other configuration code.
#include <unordered_map>
#include <unordered_set>

#include <skein/base/assert.h>
#include <skein/base/hash.h>
#include <skein/base/text.h>
#include <skein/config/config.h>
#include <skein/config/directives.h>
#include <skein/config/later_directives.h>

namespace skein {

namespace {

const Directive* find_exact_directive(std::string_view name) {
  struct Hash {
    std::size_t operator()(std::string_view text) const { return hash_key(text, 0); }
  };
  static const auto kByName = [] {
    std::unordered_map<std::string_view, const Directive*, Hash> rows;
    for (const Directive& row : all_directives()) {
      rows.emplace(row.name, &row);
      if (!row.alias.empty()) rows.emplace(row.alias, &row);
    }
    return rows;
  }();
  const auto found = kByName.find(name);
  return found != kByName.end() ? found->second : nullptr;
}

}  // namespace

const Directive& directive(std::string_view name) {
  const Directive* const row = find_exact_directive(name);
  SKEIN_ASSERT(row != nullptr);
  return *row;
}

const Directive* find_directive(std::string_view name) {
  if (const Directive* const row = find_exact_directive(name)) return row;
  constexpr std::size_t kLongerThanAnyName = 128;
  if (const Directive* const row = find_exact_directive(to_lower(name.substr(0, kLongerThanAnyName))))
    return row;
  const LaterDirective* later = find_later_directive(name);
  return later != nullptr && !later->same_as.empty() ? &directive(later->same_as) : nullptr;
}

std::vector<NamedValue> get_matching(const Config& config, std::span<const std::string_view> patterns) {
  std::vector<NamedValue> found;
  std::unordered_set<std::string> seen;
  const auto add = [&](std::string_view name, const Directive& row) {
    if (patterns.size() == 1 || seen.insert(to_lower(name)).second)
      found.emplace_back(name, config.text(row));
  };
  for (const auto pattern : patterns) {
    if (pattern.find_first_of("*?[") == std::string_view::npos) {
      const Directive* row = find_directive(pattern);
      if (row != nullptr && row->has_value()) add(pattern, *row);
      continue;
    }
    for (const auto& row : all_directives()) {
      if (!row.has_value() || row.is(kHidden)) continue;
      if (glob_match(pattern, row.name, true)) add(row.name, row);
      if (!row.alias.empty() && glob_match(pattern, row.alias, true)) add(row.alias, row);
    }
  }
  return found;
}

}  // namespace skein
