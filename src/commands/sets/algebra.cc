// Intersection, union and difference of sets: SINTER, SUNION, SDIFF, their STORE forms, and SINTERCARD.
#include <algorithm>
#include <memory>
#include <vector>

#include "family.h"

#include <skein/command/handling/key_batch.h>
#include <skein/command/handling/reply_elements.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/packed/listpack_index.h>

namespace skein {

namespace {

// The input sets of an operation. A null entry stands for a key that does not exist.
using SetSources = std::vector<const Entry*>;
std::optional<SetSources> read_sources(Call& call, std::size_t first, std::size_t end) {
  SetSources sources;
  for (std::size_t i = first; i < end; ++i) {
    const Entry* entry = call.db().find(call.key(i), Use::kRead);
    if (entry != nullptr && !is_of_type(call, *entry, ValueType::kSet)) return std::nullopt;
    sources.push_back(entry);
  }
  return sources;
}

// Tests membership in a set. If the set is a listpack and many lookups are expected, it builds a temporary
// index.
class SetLookup {
 public:
  SetLookup(const Entry& set, std::size_t lookups) : set_(set) {
    constexpr std::size_t kMinLookupsForIndex = 8;
    const auto listpack = set_.listpack();
    if (listpack && lookups >= kMinLookupsForIndex) index_.emplace(*listpack, 1);
  }
  [[nodiscard]] std::size_t size() const { return set_.size(); }
  [[nodiscard]] bool has(std::string_view member) const {
    return index_ ? index_->find(member) != set_.listpack()->end() : set_.has(member);
  }

 private:
  SetView set_;
  std::optional<packed::ListpackIndex> index_;
};

void put_smallest_first(SetSources& sources) {
  std::stable_sort(sources.begin(), sources.end(),
                   [](const Entry* a, const Entry* b) { return SetView(*a).size() < SetView(*b).size(); });
}
void put_largest_first(std::vector<SetLookup>& sets) {
  std::stable_sort(sets.begin(), sets.end(),
                   [](const SetLookup& a, const SetLookup& b) { return a.size() > b.size(); });
}

// Tests membership in an intset. The caller must look up numbers in ascending order, because each lookup is
// an exponential search from the previous position.
class IntsetCursor {
 public:
  explicit IntsetCursor(packed::Intset set) : set_(set), count_(set.count()) {}

  [[nodiscard]] bool has(std::int64_t number) {
    std::size_t step = 1;
    while (at_ + step < count_ && set_.at(at_ + step) < number) {
      at_ += step;
      step *= 2;
    }
    std::size_t end = std::min(at_ + step + 1, count_);
    while (at_ < end) {
      const std::size_t middle = at_ + (end - at_) / 2;
      if (set_.at(middle) < number) {
        at_ = middle + 1;
      } else {
        end = middle;
      }
    }
    return at_ < count_ && set_.at(at_) == number;
  }

 private:
  packed::Intset set_;
  std::size_t count_;
  std::size_t at_ = 0;  // All elements before this index are smaller than the last number looked up.
};

// The fast path for intersecting or subtracting intsets. If `others_have` is true, calls `visit` for each
// member of the intersection, and otherwise for each member of the difference. Stops when `visit` returns
// false. If a source is not an intset, does nothing and returns false.
template <typename Take>
bool filter_intsets(const SetSources& sources, bool others_have, Take&& visit) {
  std::vector<IntsetCursor> others;
  for (const Entry* const source : sources) {
    const auto numbers = source != nullptr ? SetView(*source).intset() : std::nullopt;
    if (!numbers) return false;
    if (source != sources[0]) others.emplace_back(*numbers);
  }
  const packed::Intset first = *SetView(*sources[0]).intset();
  for (std::size_t i = 0; i < first.count(); ++i) {
    const std::int64_t number = first.at(i);
    const auto fits = [&](IntsetCursor& other) { return other.has(number) == others_have; };
    if (std::all_of(others.begin(), others.end(), fits) && !visit(number)) break;
  }
  return true;
}

// Calls `visit` for each member of the intersection until it returns false. Iterates over the smallest set
// and looks up each member in the others.
template <typename Take>
void intersect_sets(SetSources sources, Take&& visit) {
  if (std::find(sources.begin(), sources.end(), nullptr) != sources.end()) return;
  put_smallest_first(sources);
  if (filter_intsets(sources, true, [&](std::int64_t number) { return visit(Digits(number)); })) return;
  const std::size_t lookups = SetView(*sources[0]).size();
  std::vector<SetLookup> others;
  for (std::size_t i = 1; i < sources.size(); ++i) others.emplace_back(*sources[i], lookups);
  SetView(*sources[0]).each_while([&](std::string_view member) {
    const auto has_it = [&](const SetLookup& other) { return other.has(member); };
    return !std::all_of(others.begin(), others.end(), has_it) || visit(member);
  });
}

template <typename Take>
void subtract_sets(const SetSources& sources, Take&& visit) {
  if (sources[0] == nullptr) return;
  const std::size_t lookups = SetView(*sources[0]).size();
  std::vector<SetLookup> others;
  for (std::size_t i = 1; i < sources.size(); ++i) {
    if (sources[i] == sources[0]) return;
    if (sources[i] != nullptr) others.emplace_back(*sources[i], lookups);
  }
  // Check the largest set first, because it is the most likely to contain a member.
  put_largest_first(others);
  SetView(*sources[0]).each([&](std::string_view member) {
    if (std::none_of(others.begin(), others.end(), [&](const SetLookup& other) { return other.has(member); }))
      visit(member);
  });
}

void unite_sets(const SetSources& sources, FieldTable& into) {
  for (const Entry* source : sources) {
    if (source != nullptr) SetView(*source).each([&](std::string_view member) { into.put(member); });
  }
}

enum class SetOperation : std::uint8_t { kInter, kUnion, kDiff };

std::unique_ptr<FieldTable> compute_set(Call& call, SetOperation operation, const SetSources& sources) {
  auto result = std::make_unique<FieldTable>(call.db().value_rules().hash_seed);
  const auto put = [&](std::string_view member) {
    result->put(member);
    return true;
  };
  switch (operation) {
    case SetOperation::kInter: intersect_sets(sources, put); break;
    case SetOperation::kUnion: unite_sets(sources, *result); break;
    case SetOperation::kDiff: subtract_sets(sources, put); break;
  }
  return result;
}

void reply_set_result(Call& call, SetOperation operation) {
  const auto sources = read_sources(call, 1, call.size());
  if (!sources) return;
  const auto reply = [&](std::string_view member) { call.reply.bulk(member); };
  if (operation == SetOperation::kUnion) {
    const auto result = compute_set(call, operation, *sources);
    call.reply.set(result->size());
    result->each([&](const FieldTable::Field& member) { reply(member.name); });
    return;
  }
  ReplyElements found;
  const auto gather = [&](std::string_view member) {
    found.add(member);
    return true;
  };
  operation == SetOperation::kInter ? intersect_sets(*sources, gather) : subtract_sets(*sources, gather);
  call.reply.set(found.size());
  found.each(reply);
}

// The fast path of SINTERSTORE and SDIFFSTORE for intsets, which avoids a temporary hash table. Returns false
// without replying if it does not apply.
bool store_intset_result(Call& call, SetOperation operation, SetSources sources, KeyEvent event) {
  if (operation == SetOperation::kUnion) return false;
  const bool intersects = operation == SetOperation::kInter;
  if (std::find(sources.begin(), sources.end(), nullptr) != sources.end()) return false;
  if (intersects) put_smallest_first(sources);
  // Subtracting a set from itself is left to the general path.
  if (!intersects && std::count(sources.begin(), sources.end(), sources[0]) > 1) return false;
  std::string numbers = packed::empty_intset();
  const auto add = [&](std::int64_t number) { return packed::insert(numbers, number); };
  if (!filter_intsets(sources, intersects, add)) return false;
  const std::size_t size = packed::Intset(numbers).count();
  const KeyRef target = call.key(1);
  OwnedEntry entry(size > 0 ? create_set(target.bytes, numbers, std::nullopt, call.db().value_rules())
                            : nullptr);
  store_value(call, target, std::move(entry), event);
  call.reply.integer(static_cast<std::int64_t>(size));
  return true;
}

void store_set_result(Call& call, SetOperation operation, KeyEvent event) {
  const auto sources = read_sources(call, 2, call.size());
  if (!sources || store_intset_result(call, operation, *sources, event)) return;
  const KeyRef target = call.key(1);
  auto result = compute_set(call, operation, *sources);
  const std::size_t size = result->size();
  OwnedEntry entry(size > 0 ? create_set(target.bytes, std::move(result), call.db().value_rules()) : nullptr);
  store_value(call, target, std::move(entry), event);
  call.reply.integer(static_cast<std::int64_t>(size));
}

void sinter(Call& call) { reply_set_result(call, SetOperation::kInter); }

constexpr ArgSpec kSinterArgs[] = {multiple(key_arg())};
constexpr CommandSpec kSinter{
    .name = "SINTER",
    .summary = "Returns the members that several sets have in common.",
    .complexity = "O(N*M), N being the size of the smallest set and M the number of sets",
    .since = "1.0.0",
    .group = Group::kSet,
    .arity = at_least(2),
    .flags = flag::kReadOnly,
    .acl_also = category::kSet,
    .keys = {keys_from(1, -1, 1, key_use::kReadOnly | key_use::kAccess)},
    .args = kSinterArgs,
    .tips = {"nondeterministic_output_order"},
    .handler = sinter,
};

void sinterstore(Call& call) { store_set_result(call, SetOperation::kInter, KeyEvent::kSinterstore); }

constexpr ArgSpec kSinterstoreArgs[] = {key_arg("destination"), multiple(key_arg("key", 1))};
constexpr CommandSpec kSinterstore{
    .name = "SINTERSTORE",
    .summary = "Stores the members that several sets have in common as a set.",
    .complexity = "O(N*M), N being the size of the smallest set and M the number of sets",
    .since = "1.0.0",
    .group = Group::kSet,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kSet,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate),
             keys_from(2, -1, 1, key_use::kReadOnly | key_use::kAccess)},
    .args = kSinterstoreArgs,
    .handler = sinterstore,
};

void sunion(Call& call) { reply_set_result(call, SetOperation::kUnion); }

constexpr CommandSpec kSunion = kSinter.variant({
    .name = "SUNION",
    .summary = "Returns the members of several sets, each once.",
    .complexity = "O(N), N being the sum of the sets' sizes",
    .handler = sunion,
});

void sunionstore(Call& call) { store_set_result(call, SetOperation::kUnion, KeyEvent::kSunionstore); }

constexpr CommandSpec kSunionstore{
    .name = "SUNIONSTORE",
    .summary = "Stores the members of several sets as one set.",
    .complexity = "O(N), N being the sum of the sets' sizes",
    .since = "1.0.0",
    .group = Group::kSet,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kSet,
    .keys = {key_at(1, key_use::kOverwrite | key_use::kUpdate),
             keys_from(2, -1, 1, key_use::kReadOnly | key_use::kAccess)},
    .args = kSinterstoreArgs,
    .handler = sunionstore,
};

void sdiff(Call& call) { reply_set_result(call, SetOperation::kDiff); }

constexpr CommandSpec kSdiff = kSunion.variant({
    .name = "SDIFF",
    .summary = "Returns the members of the first set that none of the others has.",
    .handler = sdiff,
});

void sdiffstore(Call& call) { store_set_result(call, SetOperation::kDiff, KeyEvent::kSdiffstore); }

constexpr CommandSpec kSdiffstore = kSunionstore.variant({
    .name = "SDIFFSTORE",
    .summary = "Stores the members of the first set that none of the others has as a set.",
    .handler = sdiffstore,
});

// Parses SINTERCARD's LIMIT option, and returns SIZE_MAX for no limit. Replies with an error and returns
// nullopt if it is invalid.
std::optional<std::size_t> read_limit(Call& call, std::size_t first) {
  std::size_t limit = 0;
  for (std::size_t i = first; i < call.size(); i += 2) {
    if (!call.is_word(i, "limit") || i + 1 == call.size()) {
      call.reply.error(errors::kSyntax);
      return std::nullopt;
    }
    const auto given = parse_int64(call.arg(i + 1));
    if (!given || *given < 0) {
      call.reply.error(errors::kNegativeLimit);
      return std::nullopt;
    }
    limit = static_cast<std::size_t>(*given);
  }
  return limit == 0 ? SIZE_MAX : limit;
}

void sintercard(Call& call) {
  const auto keys = read_key_count(call, 1);
  if (!keys) return;
  const std::size_t end = 2 + *keys;
  const auto limit = read_limit(call, end);
  if (!limit) return;
  const auto sources = read_sources(call, 2, end);
  if (!sources) return;
  std::size_t count = 0;
  intersect_sets(*sources, [&](std::string_view) { return ++count < *limit; });
  call.reply.integer(static_cast<std::int64_t>(count));
}

constexpr ArgSpec kSintercardArgs[] = {int_arg("numkeys"), multiple(key_arg()),
                                       optional(int_arg("limit", "LIMIT"))};
constexpr CommandSpec kSintercard{
    .name = "SINTERCARD",
    .summary = "Counts the members that several sets have in common.",
    .complexity = "O(N*M), N being the size of the smallest set and M the number of sets",
    .since = "7.0.0",
    .group = Group::kSet,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kSet,
    .keys = {counted_keys(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kSintercardArgs,
    .handler = sintercard,
    .unroutable = {},
};

}  // namespace

SpecList set_algebra_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kSinter,      &kSinterstore, &kSintercard, &kSunion,
                                                  &kSunionstore, &kSdiff,       &kSdiffstore};
  return kSpecs;
}

}  // namespace skein
