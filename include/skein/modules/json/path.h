// The syntax of JSON paths, in Redis 8.8's dialect. See docs/reference/modules.md#json.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include <skein/base/result.h>
#include <skein/modules/json/document.h>

namespace skein::json {

// A primary or the AOF has already accepted its commands, so they are exempt from the limits for clients.
enum class Sender : std::uint8_t { kClient, kPrimary, kAof };

inline constexpr std::size_t kMaxPathSize = 64 * 1024;
inline constexpr std::size_t kMaxFilterDepth = 32;

struct Condition;

struct Selector {
  enum class Type : std::uint8_t { kNames, kIndexes, kSlice, kWildcard, kFilter };
  Type type = Type::kWildcard;
  bool is_recursive = false;  // It follows `..`, and so applies to all descendants too.
  std::vector<std::string> names{};
  std::vector<std::int64_t> numbers{};  // The indexes, or the start, end and step of a slice.
  std::unique_ptr<Condition> filter{};

  [[nodiscard]] bool is_union() const {
    return names.size() > 1 || (type == Type::kIndexes && numbers.size() > 1);
  }
  [[nodiscard]] bool is_static() const {
    return !is_recursive && !is_union() && (type == Type::kNames || type == Type::kIndexes);
  }
};

struct Operand {
  enum class Type : std::uint8_t { kLiteral, kCurrent, kRoot };
  Type type = Type::kLiteral;
  std::string literal{};  // In the packed form.
  std::vector<Selector> selectors{};
};

struct Condition {
  enum class Type : std::uint8_t {
    kAny,
    kAll,
    kExists,
    kEqual,
    kNotEqual,
    kLess,
    kLessOrEqual,
    kGreater,
    kGreaterOrEqual,
    kMatches
  };
  Type type = Type::kExists;
  std::vector<Condition> parts{};  // For kAny and kAll.
  Operand left{};
  Operand right{};
};

struct Path {
  std::vector<Selector> selectors;
  bool is_legacy = false;  // The path does not start with `$`.

  [[nodiscard]] bool is_root() const { return selectors.empty(); }
  // Returns whether the path consists of single names and indexes.
  [[nodiscard]] bool is_static() const { return std::ranges::all_of(selectors, &Selector::is_static); }
};

// An error's message is the reply to send.
[[nodiscard]] Result<Path> parse_path(std::string_view text, Sender sender);
// Returns a path such as `$["a"][3]`. It escapes only quotes and backslashes, which all versions and Redis
// read alike.
[[nodiscard]] std::string literal_path(Address address);

}  // namespace skein::json
