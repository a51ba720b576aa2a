// What a command is: declared once, next to its handler, and read by everybody.
//
// Arity, flags, keys, grammar, documentation and ACL categories come from here: COMMAND and
// its subcommands, routing, the gates, statistics and the key finder derive what they need.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <span>
#include <string_view>
#include <vector>

#include <skein/command/table/flags.h>

namespace skein {

enum class Group : std::uint8_t {
  kGeneric,
  kString,
  kList,
  kSet,
  kSortedSet,
  kHash,
  kPubsub,
  kTransactions,
  kConnection,
  kServer,
  kScripting,
  kHyperLogLog,
  kCluster,
  kSentinel,
  kGeo,
  kStream,
  kBitmap,
  kModule,  // The prefix of the command's name selects the built-in module.
};

// Where keys stand among the arguments.
struct KeySpec {
  enum class Search : std::uint8_t { kIndex, kKeyword, kUnknown };
  enum class Find : std::uint8_t { kRange, kKeyNum, kUnknown };

  std::uint32_t use = 0;
  Search search = Search::kIndex;
  int index = 0;  // kIndex: of the first key; kKeyword: where to start looking (negative: from the end)
  std::string_view keyword{};  // kKeyword
  Find find = Find::kRange;
  int last = 0;               // kRange: last key relative to the first; negative: from the end
  int step = 1;               // kRange, kKeyNum
  int limit = 0;              // kRange with last -1: 0 or 1 all, 2 half of what is left, ...
  int count_at = 0;           // kKeyNum: where the count stands, relative to the beginning
  int first_after_count = 0;  // kKeyNum: where the first key stands, relative to the beginning
  std::string_view notes{};
};

constexpr KeySpec key_at(int index, std::uint32_t use) { return {.use = use, .index = index}; }
// From `index` to `last` (negative: counted from the end of the call), every `step`th.
constexpr KeySpec keys_from(int index, int last, int step, std::uint32_t use) {
  return {.use = use, .index = index, .last = last, .step = step};
}
// A count at `index`, followed by that many keys.
constexpr KeySpec counted_keys(int index, std::uint32_t use) {
  return {.use = use, .index = index, .find = KeySpec::Find::kKeyNum, .count_at = 0, .first_after_count = 1};
}

// One element of a command's grammar, as COMMAND DOCS prints it.
enum class ArgType : std::uint8_t {
  kString,
  kInteger,
  kDouble,
  kKey,
  kPattern,
  kUnixTime,
  kPureToken,
  kOneOf,
  kBlock,
};
namespace arg_flag {
enum : std::uint8_t { kOptional = 1, kMultiple = 2, kMultipleToken = 4 };
}
struct ArgSpec {
  std::string_view name;
  ArgType type = ArgType::kString;
  std::string_view token{};
  std::uint8_t flags = 0;
  int key_spec = -1;  // kKey: which key spec finds it
  std::string_view since{};
  std::string_view deprecated_since{};
  std::string_view summary{};
  std::span<const ArgSpec> arguments{};  // kOneOf, kBlock
};

struct HistoryEntry {
  std::string_view version;
  std::string_view change;  // in our own words
};

namespace doc_flag {
enum : std::uint8_t { kDeprecated = 1, kSysCmd = 2 };
}

template <typename T, std::size_t N>
struct FixedList {
  constexpr FixedList() = default;
  constexpr FixedList(std::initializer_list<T> list) {
    for (const auto& item : list) items[count++] = item;
  }
  std::array<T, N> items{};
  std::size_t count = 0;
  [[nodiscard]] constexpr const T* begin() const { return items.data(); }
  [[nodiscard]] constexpr const T* end() const { return items.data() + count; }
  [[nodiscard]] constexpr bool empty() const { return count == 0; }
  [[nodiscard]] constexpr std::size_t size() const { return count; }
};

constexpr int exactly(int count) { return count; }
constexpr int at_least(int count) { return -count; }

struct CommandSpec {
  std::string_view name;  // upper case; of a subcommand its own part only
  std::string_view summary{};
  std::string_view complexity{};
  std::string_view since{};
  Group group = Group::kGeneric;
  int arity = 0;  // with the command's name (and the container's); negative: at least
  std::uint32_t flags = 0;
  CommandTraits traits{};
  std::uint32_t acl_also = 0;  // categories besides those that flags and group give
  FixedList<KeySpec, 4> keys{};
  std::span<const ArgSpec> args{};
  FixedList<std::string_view, 4> tips{};
  std::span<const HistoryEntry> history{};
  std::uint8_t doc_flags = 0;
  std::string_view deprecated_since{};
  std::string_view replaced_by{};
  std::span<const CommandSpec* const> subcommands{};
  Handler handler = nullptr;               // null for a container
  DeclaredFlags declared_flags = nullptr;  // of a command that runs a script
  // What a call does with the keys of a spec marked kVariable; null: what the spec says.
  std::uint32_t (*variable_use)(std::span<const std::string_view> arguments) = nullptr;
  // Finds keys that specs cannot describe (SORT, MIGRATE); `position` of the first is not assumed.
  bool movable_keys = false;
  // Appends them then, each with its use, and where redis looks elsewhere for them than its specs say
  // (GEORADIUS). False where the arguments do not hold together.
  bool (*find_movable_keys)(std::span<const std::string_view> arguments,
                            std::vector<FoundKey>& keys) = nullptr;
  // Whether a call is put together so badly that redis finds no keys in it, though a spec would (XREAD).
  bool (*names_no_keys)(std::span<const std::string_view> arguments) = nullptr;
  // What a cluster's node answers to a call whose keys cannot be found: it has no slot, so it does not run.
  // Empty: the handler refuses all of those itself, and says better why.
  std::string_view unroutable = "ERR Invalid arguments specified for command: its keys cannot be found";

  // The fields in which closely related commands, such as LPOP and RPOP, may differ.
  struct Variant {
    std::string_view name;
    std::string_view summary;
    std::string_view complexity{};    // Inherited if empty.
    std::string_view since{};         // Inherited if empty.
    std::span<const ArgSpec> args{};  // Inherited if empty.
    std::span<const HistoryEntry> history{};
    std::uint8_t doc_flags = 0;
    std::string_view deprecated_since{};
    std::string_view replaced_by{};
    Handler handler = nullptr;
  };

  // Returns the spec of a related command. It shares every field that Variant lacks, including the arity,
  // flags, ACL categories and key specs.
  [[nodiscard]] constexpr CommandSpec variant(const Variant& own) const {
    CommandSpec spec = *this;
    spec.name = own.name;
    spec.summary = own.summary;
    if (!own.complexity.empty()) spec.complexity = own.complexity;
    if (!own.since.empty()) spec.since = own.since;
    if (!own.args.empty()) spec.args = own.args;
    spec.history = own.history;
    spec.doc_flags = own.doc_flags;
    spec.deprecated_since = own.deprecated_since;
    spec.replaced_by = own.replaced_by;
    spec.handler = own.handler;
    return spec;
  }
};

// Sets CommandTraits::skips_audit in a spec that a function has built.
constexpr CommandSpec without_audit(CommandSpec spec) {
  spec.traits.skips_audit = true;
  return spec;
}

// The commands of a family.
using SpecList = std::span<const CommandSpec* const>;

}  // namespace skein
