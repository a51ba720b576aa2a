// Implements ZRANGE, ZRANGESTORE and the older variants, such as ZREVRANGE and ZRANGEBYSCORE.
#include "bounds.h"

#include <vector>

#include <skein/base/string_arena.h>
#include <skein/command/table/grammar.h>

#include "family.h"

namespace skein {

namespace {

// The range type and direction that the command's name implies. If unset, the BYSCORE, BYLEX and REV options
// choose them.
struct RangeKind {
  std::optional<RangeBy> by = {};
  std::optional<bool> backwards = {};
  bool stores = false;
};

struct ZrangeOptions {
  RangeBy by = RangeBy::kRank;
  bool backwards = false;
  bool with_scores = false;
  std::int64_t offset = 0;
  std::int64_t limit = -1;
};

// Parses the options from argument `first` on. Replies with an error and returns nullopt if they are invalid.
std::optional<ZrangeOptions> read_zrange_options(Call& call, std::size_t first, const RangeKind& kind) {
  std::optional<RangeBy> by = kind.by;
  std::optional<bool> backwards = kind.backwards;
  ZrangeOptions options;
  for (std::size_t i = first; i < call.size(); ++i) {
    if (!kind.stores && call.is_word(i, "withscores")) {
      options.with_scores = true;
    } else if (call.size() - i > 2 && call.is_word(i, "limit")) {
      const auto offset = call.integer(i + 1);
      const auto limit = offset ? call.integer(i + 2) : std::nullopt;
      if (!limit) return std::nullopt;
      options.offset = *offset;
      options.limit = *limit;
      i += 2;
    } else if (!backwards && call.is_word(i, "rev")) {
      backwards = true;
    } else if (!by && call.is_word(i, "bylex")) {
      by = RangeBy::kLex;
    } else if (!by && call.is_word(i, "byscore")) {
      by = RangeBy::kScore;
    } else {
      call.reply.error(errors::kSyntax);
      return std::nullopt;
    }
  }
  options.by = by.value_or(RangeBy::kRank);
  options.backwards = backwards.value_or(false);
  if (options.limit != -1 && options.by == RangeBy::kRank) {
    call.reply.error("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
    return std::nullopt;
  }
  if (options.with_scores && options.by == RangeBy::kLex) {
    call.reply.error("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
    return std::nullopt;
  }
  return options;
}

// Applies LIMIT to `range`, counting from the end for a reverse range. As in Redis, LIMIT is ignored for a
// range by rank, where the option parser accepts only a count of -1.
RankRange apply_limit(const RankRange& range, const ZrangeOptions& options) {
  if (options.by == RangeBy::kRank) return range;
  if (options.offset < 0 || static_cast<std::size_t>(options.offset) >= range.count) return {};
  const std::size_t left = range.count - static_cast<std::size_t>(options.offset);
  const std::size_t count =
      options.limit < 0 ? left : std::min(left, static_cast<std::size_t>(options.limit));
  return {options.backwards ? range.first + left - count
                            : range.first + static_cast<std::size_t>(options.offset),
          count};
}

template <typename Visit>
void walk_ranks(const ZsetView& set, const RankRange& range, bool backwards, Visit&& visit) {
  if (range.count > 0)
    set.walk(backwards ? range.first + range.count - 1 : range.first, range.count, backwards, visit);
}

void propagate_stored_ranks(Call& call, const RankRange& range) {
  if (range.count == 0) return call.propagate({"DEL", call.arg(1)});
  call.propagate({"ZRANGESTORE", call.arg(1), call.arg(2), range.start(), range.stop()});
}

// Stores the selected members of `from` at ZRANGESTORE's destination key. `from` is null if the source does
// not exist.
void store_range(Call& call, const Entry* from, const ZsetBounds& bounds, const ZrangeOptions& options) {
  const KeyRef target = call.key(1);
  const ValueRules& rules = call.db().value_rules();
  std::vector<ScoredMember> members;
  StringArena arena;
  RankRange range;
  bool propagates_ranks = false;
  if (from != nullptr) {
    const ZsetView set(*from);
    range = apply_limit(bounds.find(set, options.backwards), options);
    // A negative offset selects nothing, but some later servers count it from the end of a large set.
    propagates_ranks = call.effects != nullptr && (options.offset < 0 || bounds.is_unspecified_for(set));
    // Redis adds the members to a listpack until one does not fit, which turns their scores of -0 into 0. It
    // skips the listpack only for a range by rank that exceeds the limit.
    bool drops_sign = options.by != RangeBy::kRank || range.count <= rules.zset_entries;
    members.reserve(range.count);
    walk_ranks(set, range, options.backwards, [&](std::string_view member, double score) {
      drops_sign = drops_sign && members.size() < rules.zset_entries && member.size() <= rules.zset_value;
      members.emplace_back() = {drops_sign && score == 0 ? 0 : score,
                                set.is_packed() ? arena.add(member) : member};
    });
  }
  const std::size_t size = members.size();
  OwnedEntry result(create_zset(target.bytes, std::move(members), rules));
  if (store_value(call, target, std::move(result), KeyEvent::kZrangestore))
    propagates_ranks ? propagate_stored_ranks(call, range) : bounds.odd_numbers().propagate(call);
  call.reply.integer(static_cast<std::int64_t>(size));
}

void zset_range(Call& call, const RangeKind& kind) {
  const std::size_t source = kind.stores ? 2 : 1;
  const auto options = read_zrange_options(call, source + 3, kind);
  if (!options) return;
  // Reverse score and lexicographic ranges give the maximum before the minimum.
  const bool swaps = options->backwards && options->by != RangeBy::kRank;
  const auto bounds = ZsetBounds::read(call, options->by, source + (swaps ? 2 : 1), source + (swaps ? 1 : 2));
  if (!bounds) return;
  bool is_missing = false;
  const Entry* entry = read_zset(call, call.key(source), [&] { is_missing = true; });
  if (entry == nullptr && !is_missing) return;
  if (kind.stores) return store_range(call, entry, *bounds, *options);
  if (is_missing) return call.reply.array(0);
  const ZsetView set(*entry);
  const RankRange found = apply_limit(bounds->find(set, options->backwards), *options);
  reply_members_header(call, options->with_scores, found.count);
  if (options->with_scores) {
    walk_ranks(set, found, options->backwards,
               [&](std::string_view member, double score) { reply_member(call, true, member, score); });
  } else {
    walk_ranks(set, found, options->backwards,
               [&](std::string_view member, double) { call.reply.bulk(member); });
  }
}

void zrange(Call& call) { zset_range(call, {}); }

constexpr ArgSpec kZrangeSortby[] = {word_arg("byscore", "BYSCORE"), word_arg("bylex", "BYLEX")};
constexpr ArgSpec kZrangeOffsetCount[] = {int_arg("offset"), int_arg("count")};
constexpr ArgSpec kZrangeLimit{.name = "offset_count",
                               .type = ArgType::kBlock,
                               .token = "LIMIT",
                               .arguments = kZrangeOffsetCount};
constexpr ArgSpec kZrangeArgs[] = {key_arg(),
                                   text_arg("start"),
                                   text_arg("stop"),
                                   optional(since("6.2.0", one_of("sortby", kZrangeSortby))),
                                   optional(since("6.2.0", word_arg("rev", "REV"))),
                                   optional(since("6.2.0", kZrangeLimit)),
                                   optional(word_arg("withscores", "WITHSCORES"))};
constexpr HistoryEntry kZrangeHistory[] = {{"6.2.0", "The options `REV`, `BYSCORE`, `BYLEX` and `LIMIT`."}};
constexpr CommandSpec kZrange{
    .name = "ZRANGE",
    .summary = "Returns the members of a sorted set in a rank, score or lexicographic range.",
    .complexity = "O(log(N)+M), N being the size of the sorted set and M the number of members returned",
    .since = "1.2.0",
    .group = Group::kSortedSet,
    .arity = at_least(4),
    .flags = flag::kReadOnly,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kZrangeArgs,
    .history = kZrangeHistory,
    .handler = zrange,
};

void zrevrange(Call& call) { zset_range(call, {RangeBy::kRank, true}); }

constexpr ArgSpec kZrevrangeArgs[] = {key_arg(), int_arg("start"), int_arg("stop"),
                                      optional(word_arg("withscores", "WITHSCORES"))};
constexpr CommandSpec kZrevrange = kZrange.variant({
    .name = "ZREVRANGE",
    .summary = "Returns the members of a sorted set between two ranks, in reverse order.",
    .args = kZrevrangeArgs,
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "6.2.0",
    .replaced_by = "`ZRANGE` with `REV`",
    .handler = zrevrange,
});

void zrangebyscore(Call& call) { zset_range(call, {RangeBy::kScore, false}); }

constexpr ArgSpec kZrangebyscoreArgs[] = {key_arg(), double_arg("min"), double_arg("max"),
                                          optional(since("2.0.0", word_arg("withscores", "WITHSCORES"))),
                                          optional(kZrangeLimit)};
constexpr HistoryEntry kZrangebyscoreHistory[] = {{"2.0.0", "The `WITHSCORES` option."}};
constexpr CommandSpec kZrangebyscore = kZrange.variant({
    .name = "ZRANGEBYSCORE",
    .summary = "Returns the members of a sorted set between two scores.",
    .since = "1.0.5",
    .args = kZrangebyscoreArgs,
    .history = kZrangebyscoreHistory,
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "6.2.0",
    .replaced_by = "`ZRANGE` with `BYSCORE`",
    .handler = zrangebyscore,
});

void zrevrangebyscore(Call& call) { zset_range(call, {RangeBy::kScore, true}); }

constexpr ArgSpec kZrevrangebyscoreArgs[] = {key_arg(), double_arg("max"), double_arg("min"),
                                             optional(word_arg("withscores", "WITHSCORES")),
                                             optional(kZrangeLimit)};
constexpr HistoryEntry kZrevrangebyscoreHistory[] = {{"2.1.6", "The lower score may be excluded."}};
constexpr CommandSpec kZrevrangebyscore = kZrange.variant({
    .name = "ZREVRANGEBYSCORE",
    .summary = "Returns the members of a sorted set between two scores, in reverse order.",
    .since = "2.2.0",
    .args = kZrevrangebyscoreArgs,
    .history = kZrevrangebyscoreHistory,
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "6.2.0",
    .replaced_by = "`ZRANGE` with `REV` and `BYSCORE`",
    .handler = zrevrangebyscore,
});

void zrangebylex(Call& call) { zset_range(call, {RangeBy::kLex, false}); }

constexpr ArgSpec kZrangebylexArgs[] = {key_arg(), text_arg("min"), text_arg("max"), optional(kZrangeLimit)};
constexpr CommandSpec kZrangebylex = kZrange.variant({
    .name = "ZRANGEBYLEX",
    .summary = "Returns the members in a lexicographic range from a sorted set whose scores are all equal.",
    .since = "2.8.9",
    .args = kZrangebylexArgs,
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "6.2.0",
    .replaced_by = "`ZRANGE` with `BYLEX`",
    .handler = zrangebylex,
});

void zrevrangebylex(Call& call) { zset_range(call, {RangeBy::kLex, true}); }

constexpr ArgSpec kZrevrangebylexArgs[] = {key_arg(), text_arg("max"), text_arg("min"),
                                           optional(kZrangeLimit)};
constexpr CommandSpec kZrevrangebylex = kZrange.variant({
    .name = "ZREVRANGEBYLEX",
    .summary =
        "Returns the members in a lexicographic range from a sorted set with equal scores, in reverse order.",
    .since = "2.8.9",
    .args = kZrevrangebylexArgs,
    .doc_flags = doc_flag::kDeprecated,
    .deprecated_since = "6.2.0",
    .replaced_by = "`ZRANGE` with `REV` and `BYLEX`",
    .handler = zrevrangebylex,
});

void zrangestore(Call& call) { zset_range(call, {.stores = true}); }

constexpr ArgSpec kZrangestoreArgs[] = {key_arg("dst"),
                                        key_arg("src", 1),
                                        text_arg("min"),
                                        text_arg("max"),
                                        optional(one_of("sortby", kZrangeSortby)),
                                        optional(word_arg("rev", "REV")),
                                        optional(kZrangeLimit)};
constexpr CommandSpec kZrangestore{
    .name = "ZRANGESTORE",
    .summary = "Stores a range of a sorted set as a new sorted set.",
    .complexity = "O(log(N)+M*log(M)), N being the size of the sorted set and M the number of members stored",
    .since = "6.2.0",
    .group = Group::kSortedSet,
    .arity = at_least(5),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kOverwrite | key_use::kUpdate),
             key_at(2, key_use::kReadOnly | key_use::kAccess)},
    .args = kZrangestoreArgs,
    .handler = zrangestore,
};

}  // namespace

SpecList zset_range_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kZrange,           &kZrevrange,   &kZrangebyscore,
                                                  &kZrevrangebyscore, &kZrangebylex, &kZrevrangebylex,
                                                  &kZrangestore};
  return kSpecs;
}

}  // namespace skein
