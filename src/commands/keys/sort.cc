// Implements SORT and SORT_RO.
#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <skein/acl/verdict.h>
#include <skein/base/checksums.h>
#include <skein/command/handling/effect_unit.h>
#include <skein/command/handling/nonstandard_floats.h>
#include <skein/command/handling/typed_key.h>
#include <skein/command/node_facts.h>
#include <skein/command/node_view.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/list_entry.h>
#include <skein/keyspace/set_entry.h>
#include <skein/keyspace/zset_entry.h>
#include <skein/resp/key_errors.h>

#include "family.h"

namespace skein {

namespace {

struct SortOptions {
  std::optional<std::string_view> by;  // The BY pattern, if it contains a "*".
  bool keeps_order = false;            // True if the BY pattern has no "*", which skips sorting.
  std::vector<std::string_view> gets;
  // True if the command has a GET option, or a BY pattern that contains "*". A BY counts even if a later BY
  // overrides it.
  bool has_patterns = false;
  bool is_descending = false;
  bool alpha = false;
  std::int64_t offset = 0;
  std::int64_t count = -1;
  std::size_t target_at = 0;  // The argument index of the STORE key, or 0 if there is none.

  [[nodiscard]] bool reads_other_keys() const {
    return by || std::any_of(gets.begin(), gets.end(), [](std::string_view get) { return get != "#"; });
  }
};

struct SortElement {
  std::string_view text;
  double weight = 0;
  std::uint32_t index = 0;  // The element's index before sorting.
};

// An arena that holds copies of the elements in few allocations. Each copy is NUL-terminated for strcoll().
class StringArena {
 public:
  std::string_view add(std::string_view text) {
    if (left_ < text.size() + 1) {
      constexpr std::size_t kChunk = 64 * 1024;
      left_ = std::max(kChunk, text.size() + 1);
      chunks_.push_back(std::make_unique_for_overwrite<char[]>(left_));
      at_ = chunks_.back().get();
    }
    char* const begin = at_;
    if (!text.empty()) std::memcpy(begin, text.data(), text.size());
    begin[text.size()] = '\0';
    at_ += text.size() + 1;
    left_ -= text.size() + 1;
    return {begin, text.size()};
  }

 private:
  std::vector<std::unique_ptr<char[]>> chunks_;
  char* at_ = nullptr;
  std::size_t left_ = 0;
};

struct SortElements {
  StringArena arena;
  std::vector<SortElement> all;
  // The sort keys that BY looked up for an ALPHA sort, in the elements' original order.
  std::vector<std::optional<std::string>> sort_keys;
  bool is_set = false;
  bool has_odd_weights = false;
};

// Returns whether every key that `pattern` can produce is in the same slot as `key`. This requires a complete
// hash tag before the "*".
bool stays_in_slot(std::string_view pattern, std::string_view key) {
  const std::string_view fixed = pattern.substr(0, pattern.find('*'));
  return hash_tag(fixed).size() < fixed.size() && slot_of_key(fixed) == slot_of_key(key);
}

std::optional<SortOptions> read_sort_options(Call& call, bool may_store) {
  const auto refuse = [&](std::string_view error) {
    call.reply.error(error);
    return std::nullopt;
  };
  const auto refuse_in_cluster = [&](std::string_view option) {
    return refuse(fmt::format("ERR {} option of SORT denied in Cluster mode{}.", option,
                              call.compat().why_sort_is_denied));
  };
  const bool is_cluster = call.keyspace.context().rules.cluster_mode;
  const bool may_read_others = !call.session.shuts(gate::kRights) ||
                               may_read_any_key_in(*call.session.user, call.command, call.arguments);
  SortOptions options;
  for (std::size_t i = 2; i < call.size(); ++i) {
    const std::size_t more = call.size() - i - 1;
    if (call.is_word(i, "asc") || call.is_word(i, "desc")) {
      options.is_descending = call.is_word(i, "desc");
    } else if (call.is_word(i, "alpha")) {
      options.alpha = true;
    } else if (more >= 2 && call.is_word(i, "limit")) {
      const auto offset = call.integer(i + 1);
      const auto count = offset ? call.integer(i + 2) : std::nullopt;
      if (!count) return std::nullopt;
      options.offset = *offset;
      options.count = *count;
      i += 2;
    } else if (may_store && more >= 1 && call.is_word(i, "store")) {
      options.target_at = ++i;
    } else if (more >= 1 && call.is_word(i, "by")) {
      const std::string_view pattern = call.arg(++i);
      options.keeps_order = pattern.find('*') == std::string_view::npos;
      if (!options.keeps_order && is_cluster && !stays_in_slot(pattern, call.arg(1)))
        return refuse_in_cluster("BY");
      if (!options.keeps_order && !may_read_others)
        return refuse("ERR BY option of SORT denied due to insufficient ACL permissions.");
      options.by = options.keeps_order ? std::nullopt : std::optional(pattern);
      options.has_patterns = options.has_patterns || !options.keeps_order;
    } else if (more >= 1 && call.is_word(i, "get")) {
      const std::string_view pattern = call.arg(++i);
      if (is_cluster && pattern != "#" && !stays_in_slot(pattern, call.arg(1)))
        return refuse_in_cluster("GET");
      if (!may_read_others)
        return refuse("ERR GET option of SORT denied due to insufficient ACL permissions.");
      options.gets.push_back(pattern);
      options.has_patterns = true;
    } else {
      return refuse(errors::kSyntax);
    }
  }
  return options;
}

// Resolves a BY or GET pattern: substitutes `element` for the "*" and returns the string at that key, or the
// hash field named after "->". The pattern "#" returns the element itself.
std::optional<std::string> look_up_pattern(Call& call, std::string_view pattern, std::string_view element) {
  if (pattern == "#") return std::string(element);
  const std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return std::nullopt;
  const std::size_t arrow = pattern.find("->", star + 1);
  const bool has_field = arrow != std::string_view::npos && arrow + 2 < pattern.size();
  std::string name(pattern.substr(0, star));
  name += element;
  name += pattern.substr(star + 1, has_field ? arrow - star - 1 : std::string_view::npos);
  const Entry* entry = call.db().find(call.db().ref(name), Use::kRead);
  if (entry == nullptr || entry->type() != (has_field ? ValueType::kHash : ValueType::kString))
    return std::nullopt;
  if (!has_field) {
    Entry::Scratch scratch;
    return std::string(entry->bytes(scratch));
  }
  HashView::Scratch scratch;
  const auto value = HashView(*entry, call.db().expired_before()).find(pattern.substr(arrow + 2), scratch);
  return value ? std::optional<std::string>(*value) : std::nullopt;
}

// The offset and count of LIMIT, clamped to a collection of `size` elements.
struct SortRange {
  SortRange(const SortOptions& options, std::size_t size) {
    const auto all = static_cast<std::int64_t>(size);
    const std::int64_t from = std::clamp<std::int64_t>(options.offset, 0, all);
    first = static_cast<std::size_t>(from);
    count = static_cast<std::size_t>(options.count < 0 ? all - from : std::min(options.count, all - from));
  }
  std::size_t first;
  std::size_t count;
};

std::size_t collection_size(const Entry& entry) {
  switch (entry.type()) {
    case ValueType::kList: return ListView(entry).size();
    case ValueType::kSet: return SetView(entry).size();
    default: return ZsetView(entry).size();
  }
}

// Copies the elements in `range` in the collection's own order. `backwards` reverses the order of a list or
// sorted set.
void read_elements(const Entry& entry, const SortRange& range, bool backwards, SortElements& into) {
  if (range.count == 0) return;
  into.all.reserve(range.count);
  const auto take = [&](std::string_view text) {
    into.all.push_back({.text = into.arena.add(text), .index = static_cast<std::uint32_t>(into.all.size())});
  };
  const std::size_t first = backwards ? collection_size(entry) - 1 - range.first : range.first;
  if (entry.type() == ValueType::kList) {
    ListView::Scratch scratch;
    ListView(entry).walk(first, range.count, backwards, [&](const packed::Element& element) {
      take(element.bytes(scratch));
      return true;
    });
  } else if (entry.type() == ValueType::kZset) {
    ZsetView(entry).walk(first, range.count, backwards, [&](std::string_view text, double) { take(text); });
  } else {
    std::size_t at = 0;
    SetView(entry).each([&](std::string_view text) {
      if (at >= range.first && at - range.first < range.count) take(text);
      ++at;
    });
  }
}

// Parses a sort weight with strtod(), and returns nullopt unless the whole text is a valid number. `text`
// must be NUL-terminated.
std::optional<double> weight_of(std::string_view text) {
  if (const auto number = parse_int64(text)) return static_cast<double>(*number);
  errno = 0;
  char* end = nullptr;
  const double weight = std::strtod(text.data(), &end);
  if (*end != '\0' || errno == ERANGE || std::isnan(weight)) return std::nullopt;
  return weight;
}

// Computes each element's sort key, using the BY pattern if there is one. Returns false if a numeric sort
// meets a value that is not a number.
bool load_sort_keys(Call& call, const SortOptions& options, SortElements& elements) {
  bool are_numbers = true;
  if (options.alpha && options.by) elements.sort_keys.resize(elements.all.size());
  if (options.alpha && !options.by) return true;
  for (SortElement& element : elements.all) {
    auto found = options.by ? look_up_pattern(call, *options.by, element.text) : std::nullopt;
    if (options.by && !found) continue;
    if (options.alpha) {
      elements.sort_keys[element.index] = std::move(found);
    } else {
      const std::string_view text = found ? std::string_view(*found) : element.text;
      const auto weight = weight_of(text);
      if (options.target_at != 0 && is_nonstandard_float(text)) elements.has_odd_weights = true;
      are_numbers = are_numbers && weight.has_value();
      element.weight = weight.value_or(0);
    }
  }
  return are_numbers;
}

// Compares two NUL-terminated strings using the locale. SORT with STORE compares bytes instead, so that
// replicas get the same order whatever their locale.
int compare_text(std::string_view a, std::string_view b, bool by_bytes) {
  return by_bytes ? a.compare(b) : std::strcoll(a.data(), b.data());
}

// Sorts the elements and discards those outside LIMIT. The sort is stable.
void sort_elements(SortElements& elements, const SortOptions& options) {
  const SortRange range(options, elements.all.size());
  const bool by_bytes = options.target_at != 0;
  const auto compare = [&](const SortElement& a, const SortElement& b) {
    if (!options.alpha) return a.text.compare(b.text);
    if (!options.by) return compare_text(a.text, b.text, by_bytes);
    const auto& first = elements.sort_keys[a.index];
    const auto& second = elements.sort_keys[b.index];
    if (!first || !second) return static_cast<int>(first.has_value()) - static_cast<int>(second.has_value());
    return compare_text(*first, *second, by_bytes);
  };
  const auto is_before = [&](const SortElement& a, const SortElement& b) {
    if (a.weight != b.weight) return (a.weight < b.weight) != options.is_descending;
    const int order = compare(a, b);
    return order != 0 ? (order < 0) != options.is_descending : a.index < b.index;
  };
  auto& all = elements.all;
  const auto first = all.begin() + static_cast<std::ptrdiff_t>(range.first);
  const auto end = first + static_cast<std::ptrdiff_t>(range.count);
  if (range.first + range.count < all.size() / 8) {
    std::partial_sort(all.begin(), end, all.end(), is_before);
  } else {
    std::sort(all.begin(), all.end(), is_before);
  }
  all.erase(end, all.end());
  all.erase(all.begin(), first);
}

void reply_sorted(Call& call, const SortOptions& options, const std::vector<SortElement>& elements) {
  call.reply.array(elements.size() * std::max<std::size_t>(options.gets.size(), 1));
  for (const SortElement& element : elements) {
    if (options.gets.empty()) call.reply.bulk(element.text);
    for (const std::string_view pattern : options.gets) {
      const auto found = look_up_pattern(call, pattern, element.text);
      found ? call.reply.bulk(*found) : call.reply.null();
    }
  }
}

// Returns whether SORT with STORE must be propagated as DEL and RPUSH, because a replica could not reproduce
// the result. Redis 7.0 rejects BY and GET patterns in cluster mode, later versions reject weights such as
// hexadecimal floats, and any replica would read expired hash fields that have not been deleted yet.
bool must_propagate_result(const Call& call, const SortOptions& options, const SortElements& elements) {
  if (call.effects == nullptr) return false;
  // Members with equal sort keys stay in the order of the set's hash table, which differs between servers.
  if (elements.is_set && options.alpha && options.by) return true;
  return elements.has_odd_weights || (options.has_patterns && (call.keyspace.context().rules.cluster_mode ||
                                                               call.db().expiring_hashes() > 0));
}

void propagate_list(Call& call, std::string_view target, const std::vector<std::string>& values) {
  constexpr std::size_t kElementsPerCommand = 1024;
  const EffectUnit unit(call);
  call.propagate({"DEL", target});
  for (std::size_t from = 0; from < values.size(); from += kElementsPerCommand) {
    std::vector<std::string_view> push{"RPUSH", target};
    for (std::size_t i = from; i < std::min(from + kElementsPerCommand, values.size()); ++i)
      push.emplace_back(values[i]);
    call.propagate(push);
  }
}

void store_sorted(Call& call, const SortOptions& options, const SortElements& elements) {
  const KeyRef target = call.key(options.target_at);
  ListEditor list(target.bytes, nullptr, call.db().value_rules());
  const bool propagates_result = must_propagate_result(call, options, elements);
  std::vector<std::string> propagated;
  const auto push = [&](std::string_view value) {
    list.push(List::End::kTail, value);
    if (propagates_result) propagated.emplace_back(value);
  };
  for (const SortElement& element : elements.all) {
    if (options.gets.empty()) push(element.text);
    for (const std::string_view pattern : options.gets)
      push(look_up_pattern(call, pattern, element.text).value_or(""));
  }
  const std::size_t size = list.size();
  const bool has_changed = store_value(call, target, OwnedEntry(list.entry()), KeyEvent::kSortstore, size);
  if (has_changed && propagates_result) propagate_list(call, target.bytes, propagated);
  call.reply.integer(static_cast<std::int64_t>(size));
}

void sort(Call& call, bool may_store) {
  auto options = read_sort_options(call, may_store);
  if (!options) return;
  // While the slot is being migrated, BY and GET would miss the keys on the other node, so ask the client to
  // retry.
  const Router* const router = call.node.facts.router;
  if (router != nullptr && call.origin != CallOrigin::kPrimary && options->reads_other_keys() &&
      router->is_moving(slot_of_key(call.arg(1))))
    return call.reply.error(errors::kTryAgain);
  const Entry* entry = call.db().find(call.key(1), Use::kRead);
  SortElements elements;
  if (entry != nullptr) {
    const ValueType type = entry->type();
    if (type != ValueType::kList && type != ValueType::kSet && type != ValueType::kZset)
      return call.reply.error(errors::kWrongType);
    elements.is_set = type == ValueType::kSet;
    // A set's iteration order differs between servers, so force an ALPHA sort if the result is stored or used
    // by a script.
    if (options->keeps_order && type == ValueType::kSet && (options->target_at != 0 || call.is_of_script())) {
      options->keeps_order = false;
      options->alpha = true;
    }
    if (options->keeps_order) {
      const bool backwards = options->is_descending && type != ValueType::kSet;
      read_elements(*entry, SortRange(*options, collection_size(*entry)), backwards, elements);
    } else {
      read_elements(*entry, SortRange({}, collection_size(*entry)), false, elements);
      if (!load_sort_keys(call, *options, elements)) return call.reply.error(errors::kSortedNotNumbers);
      sort_elements(elements, *options);
    }
  }
  options->target_at != 0 ? store_sorted(call, *options, elements)
                          : reply_sorted(call, *options, elements.all);
}

// Finds SORT's source key and the key of its last STORE option.
bool find_sort_keys(std::span<const std::string_view> arguments, std::vector<FoundKey>& keys) {
  keys.push_back({1, key_use::kReadOnly | key_use::kAccess});
  std::size_t target = 0;
  for (std::size_t i = 2; i < arguments.size(); ++i) {
    if (equals_ignore_case(arguments[i], "limit")) {
      i += 2;
    } else if (equals_ignore_case(arguments[i], "get") || equals_ignore_case(arguments[i], "by")) {
      ++i;
    } else if (equals_ignore_case(arguments[i], "store") && i + 1 < arguments.size()) {
      target = ++i;
    }
  }
  if (target != 0) keys.push_back({target, key_use::kOverwrite | key_use::kUpdate});
  return true;
}

void sort(Call& call) { sort(call, true); }

// BY and GET patterns access keys that cannot be determined from the arguments. These argument specs
// therefore point to SORT's second key spec, which has the type "unknown".
constexpr ArgSpec kByPattern{.name = "pattern", .type = ArgType::kPattern, .token = "BY", .key_spec = 1};
constexpr ArgSpec kGetPattern{.name = "pattern", .type = ArgType::kPattern, .token = "GET", .key_spec = 1};
constexpr ArgSpec kSortOffsetCount[] = {int_arg("offset"), int_arg("count")};
constexpr ArgSpec kSortLimit{.name = "offset_count",
                             .type = ArgType::kBlock,
                             .token = "LIMIT",
                             .arguments = kSortOffsetCount};
constexpr ArgSpec kSortOrder[] = {word_arg("asc", "ASC"), word_arg("desc", "DESC")};
constexpr ArgSpec kSortArgs[] = {
    key_arg(),
    optional(kByPattern),
    optional(kSortLimit),
    optional(multiple_with_token(kGetPattern)),
    optional(one_of("order", kSortOrder)),
    optional(word_arg("sorting", "ALPHA")),
    optional(ArgSpec{.name = "destination", .type = ArgType::kKey, .token = "STORE", .key_spec = 2})};
constexpr CommandSpec kSort{
    .name = "SORT",
    .summary = "Returns or stores the elements of a list, set or sorted set in order.",
    .complexity = "O(N+M*log(M)), N being the number of elements and M of those returned",
    .since = "1.0.0",
    .group = Group::kGeneric,
    .arity = at_least(2),
    .flags = flag::kWrite | flag::kDenyOom,
    .traits = {.reads_by_pattern = true},
    .acl_also = category::kSet | category::kSortedSet | category::kList | category::kDangerous,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess),
             KeySpec{.use = key_use::kReadOnly | key_use::kAccess,
                     .search = KeySpec::Search::kUnknown,
                     .find = KeySpec::Find::kUnknown,
                     .notes = "Of BY and GET: the names depend on what the key holds"},
             KeySpec{.use = key_use::kOverwrite | key_use::kUpdate,
                     .search = KeySpec::Search::kUnknown,
                     .find = KeySpec::Find::kUnknown,
                     .notes = "Of STORE, which may stand anywhere"}},
    .args = kSortArgs,
    .handler = sort,
    .movable_keys = true,
    .find_movable_keys = find_sort_keys,
};

bool find_sort_ro_keys(std::span<const std::string_view>, std::vector<FoundKey>& keys) {
  keys.push_back({1, key_use::kReadOnly | key_use::kAccess});
  return true;
}

void sort_ro(Call& call) { sort(call, false); }

constexpr ArgSpec kSortRoArgs[] = {key_arg(),
                                   optional(kByPattern),
                                   optional(kSortLimit),
                                   optional(multiple_with_token(kGetPattern)),
                                   optional(one_of("order", kSortOrder)),
                                   optional(word_arg("sorting", "ALPHA"))};
constexpr CommandSpec kSortRo{
    .name = "SORT_RO",
    .summary = "Returns the elements of a list, set or sorted set in order.",
    .complexity = "O(N+M*log(M)), N being the number of elements and M of those returned",
    .since = "7.0.0",
    .group = Group::kGeneric,
    .arity = at_least(2),
    .flags = flag::kReadOnly,
    .traits = {.reads_by_pattern = true},
    .acl_also = category::kSet | category::kSortedSet | category::kList | category::kDangerous,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess),
             KeySpec{.use = key_use::kReadOnly | key_use::kAccess,
                     .search = KeySpec::Search::kUnknown,
                     .find = KeySpec::Find::kUnknown,
                     .notes = "Of BY and GET: the names depend on what the key holds"}},
    .args = kSortRoArgs,
    .handler = sort_ro,
    .movable_keys = true,
    .find_movable_keys = find_sort_ro_keys,
};

}  // namespace

SpecList key_sort_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kSort, &kSortRo};
  return kSpecs;
}

}  // namespace skein
