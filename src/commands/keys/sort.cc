// Implements SORT and SORT_RO.
#include <algorithm>
#include <array>
#include <cerrno>
#include <clocale>
#include <cmath>
#include <cstdlib>
#include <cstring>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include <skein/acl/verdict.h>
#include <skein/base/checksums.h>
#include <skein/base/string_arena.h>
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
#include <skein/services/services.h>
#include <skein/services/slot_migration_actions.h>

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
  // True if BY is repeated or a pattern contains a NUL byte. Neither is specified, and Redis reads both
  // differently.
  bool has_unspecified_patterns = false;
  bool is_descending = false;
  bool alpha = false;
  std::int64_t offset = 0;
  std::int64_t count = -1;
  std::size_t target_at = 0;  // The argument index of the STORE key, or 0 if there is none.

  [[nodiscard]] bool reads_other_keys() const {
    return by || std::any_of(gets.begin(), gets.end(), [](std::string_view get) { return get != "#"; });
  }
};

struct SortElements {
  StringArena arena;
  std::vector<ScoredMember> all;  // The score is the weight of a numeric sort, and otherwise 0.
  bool has_odd_weights = false;
  bool has_tied_weights = false;  // An ALPHA sort has found equal weights in or next to its result.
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
  const auto read_pattern = [&](std::size_t at) {
    if (call.arg(at).find('\0') != std::string_view::npos) options.has_unspecified_patterns = true;
    return call.arg(at);
  };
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
      const std::string_view pattern = read_pattern(++i);
      if (options.by || options.keeps_order) options.has_unspecified_patterns = true;
      options.keeps_order = pattern.find('*') == std::string_view::npos;
      if (!options.keeps_order && is_cluster && !stays_in_slot(pattern, call.arg(1)))
        return refuse_in_cluster("BY");
      if (!options.keeps_order && !may_read_others)
        return refuse("ERR BY option of SORT denied due to insufficient ACL permissions.");
      options.by = options.keeps_order ? std::nullopt : std::optional(pattern);
      options.has_patterns = options.has_patterns || !options.keeps_order;
    } else if (more >= 1 && call.is_word(i, "get")) {
      const std::string_view pattern = read_pattern(++i);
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

// A BY or GET pattern. It names a string key, or a hash field after "->", with the element in place of the
// "*".
struct SortPattern {
  explicit SortPattern(std::string_view text) : is_element(text == "#") {
    const std::size_t star = text.find('*');
    names_key = star != std::string_view::npos;
    if (!names_key) return;
    prefix = text.substr(0, star);
    suffix = text.substr(star + 1);
    if (const std::size_t arrow = suffix.find("->");
        arrow != std::string_view::npos && arrow + 2 < suffix.size()) {
      field = suffix.substr(arrow + 2);
      suffix = suffix.substr(0, arrow);
    }
  }

  bool is_element;
  bool names_key;
  std::string_view prefix;
  std::string_view suffix;
  std::string_view field;  // Empty if the pattern names a string key.
};

using SortValue = std::optional<std::string_view>;

// Calls `take` with the value of each pattern for each element. A value is valid only during the call. The
// keys are looked up in batches, so that their cache misses overlap.
void look_up_patterns(Call& call, std::span<const std::string_view> texts,
                      std::span<const ScoredMember> elements, const std::function<void(SortValue)>& take) {
  struct PatternLookup {
    const SortPattern* pattern;
    std::string_view element;
    std::string name;
    KeyRef key;
  };
  Database& db = call.db();
  const auto resolve = [&](const PatternLookup& lookup) {
    const SortPattern& pattern = *lookup.pattern;
    if (pattern.is_element) return take(lookup.element);
    const Entry* entry = pattern.names_key ? db.find(lookup.key, Use::kRead) : nullptr;
    if (entry == nullptr || entry->type() != (pattern.field.empty() ? ValueType::kString : ValueType::kHash))
      return take(std::nullopt);
    if (Entry::Scratch scratch; pattern.field.empty()) return take(entry->bytes(scratch));
    HashView::Scratch scratch;
    take(HashView(*entry, db.expired_before()).find(pattern.field, scratch));
  };
  std::array<PatternLookup, 16> batch{};
  std::size_t count = 0;
  const auto flush = [&] {
    for (std::size_t i = 0; i < count; ++i) {
      if (batch[i].pattern->names_key) db.prefetch_entry(batch[i].key);
    }
    for (std::size_t i = 0; i < count; ++i) resolve(batch[i]);
    count = 0;
  };
  const std::vector<SortPattern> patterns(texts.begin(), texts.end());
  for (const ScoredMember& element : elements) {
    for (const SortPattern& pattern : patterns) {
      PatternLookup& lookup = batch[count++];
      lookup.pattern = &pattern;
      lookup.element = element.member;
      if (pattern.names_key) {
        lookup.key = db.ref(lookup.name.assign(pattern.prefix).append(element.member).append(pattern.suffix));
        db.prefetch_bucket(lookup.key);
      }
      // A long name ends the batch, which limits the memory for names.
      if (count == batch.size() || lookup.name.size() > 4096) flush();
    }
  }
  flush();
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
  const auto take = [&](std::string_view text) { into.all.emplace_back().member = into.arena.add(text); };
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
    SetView(entry).each_while([&](std::string_view text) {
      if (at >= range.first) take(text);
      return ++at < range.first + range.count;
    });
  }
}

// Parses a sort weight with strtod(), and returns nullopt unless the whole text is a valid number.
std::optional<double> weight_of(std::string_view text) {
  if (const auto number = parse_int64(text)) return static_cast<double>(*number);
  // parse_double is faster, but accepts fewer forms, and accepts numbers that underflow.
  if (const auto number = parse_double(text); number && std::abs(*number) > 1e-300) return number;
  const std::string terminated(text);
  errno = 0;
  char* end = nullptr;
  const double weight = std::strtod(terminated.c_str(), &end);
  if (*end != '\0' || errno == ERANGE || std::isnan(weight)) return std::nullopt;
  return weight;
}

// Sets each element's weight, using the BY pattern if there is one. Returns false if a weight is not a
// number.
bool load_weights(Call& call, const SortOptions& options, SortElements& elements) {
  bool are_numbers = true;
  auto next = elements.all.begin();
  const auto set_weight = [&](SortValue text) {
    ScoredMember& element = *next++;
    if (!text) return;
    const auto weight = weight_of(*text);
    if (options.target_at != 0 && is_nonstandard_float(*text)) elements.has_odd_weights = true;
    are_numbers = are_numbers && weight.has_value();
    element.score = weight.value_or(0);
  };
  if (options.by) {
    look_up_patterns(call, {&*options.by, 1}, elements.all, set_weight);
  } else {
    for (const ScoredMember& element : elements.all) set_weight(element.member);
  }
  return are_numbers;
}

// If only a few of `items` are needed, discards all but the `needed` first ones in the given order.
template <typename Item, typename IsBefore>
void keep_first(std::vector<Item>& items, std::size_t needed, IsBefore&& is_before) {
  if (needed >= items.size() / 4) return;
  const auto end = items.begin() + static_cast<std::ptrdiff_t>(needed);
  if (needed < items.size() / 64) {
    std::partial_sort(items.begin(), end, items.end(), is_before);
  } else {
    std::nth_element(items.begin(), end, items.end(), is_before);
  }
  items.resize(needed);
}

// Returns whether an ALPHA sort orders the elements by their own bytes. With STORE it ignores the locale, so
// that replicas get the same order. In the C locale, strcoll() differs only in that it stops at a NUL byte.
bool sorts_by_bytes(const SortOptions& options, std::span<const ScoredMember> elements) {
  if (options.by) return false;
  const auto has_nul = [](const ScoredMember& one) {
    return one.member.find('\0') != std::string_view::npos;
  };
  return options.target_at != 0 || (std::string_view(std::setlocale(LC_COLLATE, nullptr)) == "C" &&
                                    std::none_of(elements.begin(), elements.end(), has_nul));
}

// The ALPHA sort for a BY pattern or a locale. It is stable, and yields at least the first `needed` elements.
void collate_elements(Call& call, const SortOptions& options, std::size_t needed, SortElements& elements) {
  struct Collated {
    std::string_view key;  // NUL-terminated. Its data() is null if BY found nothing.
    std::size_t index;
  };
  std::vector<Collated> items;
  items.reserve(elements.all.size());
  if (options.by) {
    look_up_patterns(call, {&*options.by, 1}, elements.all, [&](SortValue key) {
      items.push_back({key ? elements.arena.add(*key) : std::string_view(), items.size()});
    });
  } else {
    for (const ScoredMember& element : elements.all) items.push_back({element.member, items.size()});
  }
  const auto compare = [&](std::string_view a, std::string_view b) {
    if (a.data() == nullptr || b.data() == nullptr)
      return static_cast<int>(a.data() != nullptr) - static_cast<int>(b.data() != nullptr);
    return options.target_at != 0 ? a.compare(b) : std::strcoll(a.data(), b.data());
  };
  const auto is_before = [&](const Collated& a, const Collated& b) {
    const int order = compare(a.key, b.key);
    return order != 0 ? (order < 0) != options.is_descending : a.index < b.index;
  };
  keep_first(items, needed + 1, is_before);  // The next element may tie with the last one.
  // A merge sort needs fewer of the expensive comparisons than std::sort.
  std::stable_sort(items.begin(), items.end(), is_before);
  if (options.target_at != 0) {
    const auto relevant = std::span(items).first(std::min(needed + 1, items.size()));
    elements.has_tied_weights =
        std::ranges::adjacent_find(relevant, [&](const Collated& a, const Collated& b) {
          return compare(a.key, b.key) == 0;
        }) != relevant.end();
  }
  std::vector<ScoredMember> sorted;
  sorted.reserve(items.size());
  for (const Collated& item : items) sorted.push_back(elements.all[item.index]);
  elements.all = std::move(sorted);
}

// Sorts the elements and discards those outside LIMIT.
void sort_elements(Call& call, const SortOptions& options, SortElements& elements) {
  auto& all = elements.all;
  const SortRange range(options, all.size());
  const std::size_t needed = range.first + range.count;
  if (options.alpha && !sorts_by_bytes(options, all)) {
    collate_elements(call, options, needed, elements);
  } else {
    keep_first(all, needed, [&](const ScoredMember& a, const ScoredMember& b) {
      return options.is_descending ? b < a : a < b;
    });
    sort_members(all);
    if (options.is_descending) std::reverse(all.begin(), all.end());
  }
  all.resize(needed);
  all.erase(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(range.first));
}

// Calls `take` with each element, or with the values of its GET patterns.
template <typename Take>
void each_sort_result(Call& call, const SortOptions& options, std::span<const ScoredMember> elements,
                      Take&& take) {
  if (!options.gets.empty()) return look_up_patterns(call, options.gets, elements, take);
  for (const ScoredMember& element : elements) take(element.member);
}

void reply_sorted(Call& call, const SortOptions& options, std::span<const ScoredMember> elements) {
  call.reply.array(elements.size() * std::max<std::size_t>(options.gets.size(), 1));
  each_sort_result(call, options, elements,
                   [&](SortValue value) { value ? call.reply.bulk(*value) : call.reply.null(); });
}

// Returns whether SORT with STORE must be propagated as DEL and RPUSH, because a replica could not reproduce
// the result. Redis 7.0 rejects BY and GET patterns in cluster mode, later versions reject weights such as
// hexadecimal floats, and any replica would read expired hash fields that have not been deleted yet.
bool must_propagate_result(const Call& call, const SortOptions& options, const SortElements& elements) {
  if (call.effects == nullptr) return false;
  // An ALPHA sort does not break ties between weights, so their order depends on the sorting algorithm and on
  // the order of a set's hash table.
  if (elements.has_tied_weights || options.has_unspecified_patterns) return true;
  return elements.has_odd_weights || (options.has_patterns && (call.keyspace.context().rules.cluster_mode ||
                                                               call.db().expiring_hashes() > 0));
}

void propagate_list(Call& call, std::string_view target, std::span<const std::string_view> values) {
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
  // The elements are already copies, but a value of GET is valid only during the callback.
  StringArena arena;
  std::vector<std::string_view> values;
  values.reserve(elements.all.size());
  each_sort_result(call, options, elements.all, [&](SortValue value) {
    if (options.gets.empty()) return values.push_back(*value);
    list.push(List::End::kTail, value.value_or(""));
    if (propagates_result) values.push_back(arena.add(value.value_or("")));
  });
  if (options.gets.empty() && !values.empty()) list.push_all(List::End::kTail, values);
  const std::size_t size = list.size();
  const bool has_changed = store_value(call, target, OwnedEntry(list.entry()), KeyEvent::kSortstore, size);
  if (has_changed && propagates_result) propagate_list(call, target.bytes, values);
  call.reply.integer(static_cast<std::int64_t>(size));
}

// Returns whether this node, or its primary, is migrating the slot of the key to sort.
bool is_in_migrating_slot(Call& call) {
  const Router* const router = call.node.facts.router;
  if (router == nullptr) return false;
  const Slot slot = slot_of_key(call.arg(1));
  const SlotMigrationActions* const migrations = services_of(call).slot_migrations;
  return router->is_moving(slot) || (migrations != nullptr && migrations->find_leaving_slot(slot) == slot);
}

void sort(Call& call, bool may_store) {
  auto options = read_sort_options(call, may_store);
  if (!options) return;
  // While the slot is being migrated, BY and GET would miss the keys on the other node, so ask the client to
  // retry.
  if (call.origin != CallOrigin::kPrimary && options->reads_other_keys() && is_in_migrating_slot(call))
    return call.reply.error(errors::kTryAgain);
  const Entry* entry = call.db().find(call.key(1), Use::kRead);
  SortElements elements;
  if (entry != nullptr) {
    const ValueType type = entry->type();
    if (type != ValueType::kList && type != ValueType::kSet && type != ValueType::kZset)
      return call.reply.error(errors::kWrongType);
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
      if (!options->alpha && !load_weights(call, *options, elements))
        return call.reply.error(errors::kSortedNotNumbers);
      sort_elements(call, *options, elements);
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
