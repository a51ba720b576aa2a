// Implements ZPOPMIN, ZPOPMAX, ZMPOP and their blocking forms, BZPOPMIN, BZPOPMAX and BZMPOP.
#include "family.h"

#include <skein/command/handling/blocking.h>
#include <skein/command/table/grammar.h>

namespace skein {

namespace {

enum class ZsetEnd : std::uint8_t { kMin, kMax };

KeyEvent zset_pop_event(ZsetEnd end) {
  return end == ZsetEnd::kMin ? KeyEvent::kZpopmin : KeyEvent::kZpopmax;
}

// Pops `count` members and calls `visit(member, score)` for each. The caller must ensure that the set has
// that many.
template <typename Visit>
void pop_members(ZsetEditor& set, ZsetEnd end, std::size_t count, Visit&& visit) {
  const bool from_last = end == ZsetEnd::kMax;
  const std::size_t size = set.size();
  ZsetView(*set.entry()).walk(from_last ? size - 1 : 0, count, from_last, visit);
  set.erase_ranks(from_last ? size - count : 0, count);
}

void zset_pop(Call& call, ZsetEnd end) {
  if (call.size() > 3) return call.reply.error(errors::kSyntax);
  const bool is_counted = call.size() == 3;
  const auto wanted = is_counted ? read_count(call, 2) : std::optional<std::size_t>(1);
  if (!wanted) return;
  edit_zset(call, call.key(1), zset_pop_event(end), [&](ZsetEditor& set) {
    const std::size_t count = std::min(*wanted, set.size());
    // Without a count argument, the reply is a flat array even in RESP3.
    is_counted ? reply_members_header(call, true, count) : call.reply.array(2 * count);
    if (count > 0) {
      pop_members(set, end, count, [&](std::string_view member, double score) {
        if (is_counted) return reply_member(call, true, member, score);
        call.reply.bulk(member);
        call.reply_double(score);
      });
    }
    return count;
  });
}

void zpopmin(Call& call) { zset_pop(call, ZsetEnd::kMin); }

constexpr ArgSpec kZpopminArgs[] = {key_arg(), optional(int_arg("count"))};
constexpr CommandSpec kZpopmin{
    .name = "ZPOPMIN",
    .summary = "Removes the members with the lowest scores from a sorted set and returns them.",
    .complexity = "O(N*log(M)), N being the number of members removed and M the size of the sorted set",
    .since = "5.0.0",
    .group = Group::kSortedSet,
    .arity = at_least(2),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kZpopminArgs,
    .handler = zpopmin,
};

void zpopmax(Call& call) { zset_pop(call, ZsetEnd::kMax); }

constexpr CommandSpec kZpopmax = kZpopmin.variant({
    .name = "ZPOPMAX",
    .summary = "Removes the members with the highest scores from a sorted set and returns them.",
    .handler = zpopmax,
});

std::string_view zset_pop_name(ZsetEnd end) { return end == ZsetEnd::kMin ? "ZPOPMIN" : "ZPOPMAX"; }

void blocking_zset_pop(Call& call, ZsetEnd end) {
  const std::size_t last = call.size() - 1;
  const auto until = read_timeout(call, last);
  if (!until) return;
  const bool is_answered = take_from_first(call, 1, last, ValueType::kZset, [&](const KeyRef& key) {
    edit_zset(call, key, zset_pop_event(end), [&](ZsetEditor& set) {
      call.reply.array(3);
      call.reply.bulk(key.bytes);
      pop_members(set, end, 1, [&](std::string_view member, double score) {
        call.reply.bulk(member);
        call.reply_double(score);
      });
      return 1U;
    });
    call.propagate({zset_pop_name(end), key.bytes});
  });
  if (!is_answered) wait_for_keys(call, ValueType::kZset, call.arguments.subspan(1, last - 1), *until);
}

void bzpopmin(Call& call) { blocking_zset_pop(call, ZsetEnd::kMin); }

constexpr ArgSpec kBzpopminArgs[] = {multiple(key_arg()), double_arg("timeout")};
constexpr HistoryEntry kBzpopminHistory[] = {{"6.0.0", "`timeout` may have a fraction."}};
constexpr CommandSpec kBzpopmin{
    .name = "BZPOPMIN",
    .summary = "Removes the lowest-scored member of the first non-empty sorted set; blocks if all are empty.",
    .complexity = "O(N+log(M)), N being the number of keys and M the size of the sorted set",
    .since = "5.0.0",
    .group = Group::kSortedSet,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kBlocking | flag::kFast,
    .acl_also = category::kSortedSet,
    .keys = {keys_from(1, -2, 1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kBzpopminArgs,
    .history = kBzpopminHistory,
    .handler = bzpopmin,
};

void bzpopmax(Call& call) { blocking_zset_pop(call, ZsetEnd::kMax); }

constexpr CommandSpec kBzpopmax = kBzpopmin.variant({
    .name = "BZPOPMAX",
    .summary =
        "Removes the highest-scored member of the first non-empty sorted set; blocks if all are empty.",
    .history = kBzpopminHistory,
    .handler = bzpopmax,
});

// Pops from the first non-empty sorted set for ZMPOP or BZMPOP. Returns false without replying if all are
// empty.
bool zset_multi_pop(Call& call, const MultiPopOptions& options) {
  const ZsetEnd end = options.is_second_end ? ZsetEnd::kMax : ZsetEnd::kMin;
  const std::size_t keys_end = options.first_key + options.keys;
  return take_from_first(call, options.first_key, keys_end, ValueType::kZset, [&](const KeyRef& key) {
    std::size_t count = 0;
    edit_zset(call, key, zset_pop_event(end), [&](ZsetEditor& set) {
      count = std::min(options.count, set.size());
      call.reply.array(2);
      call.reply.bulk(key.bytes);
      call.reply.array(count);
      pop_members(set, end, count, [&](std::string_view member, double score) {
        call.reply.array(2);
        call.reply.bulk(member);
        call.reply_double(score);
      });
      return count;
    });
    call.propagate({zset_pop_name(end), key.bytes, Digits{static_cast<std::int64_t>(count)}});
  });
}

void zmpop(Call& call) {
  const auto options = read_multi_pop_options(call, 1, "min", "max");
  if (options && !zset_multi_pop(call, *options)) call.reply.null_array();
}

constexpr ArgSpec kZmpopWhere[] = {word_arg("min", "MIN"), word_arg("max", "MAX")};
constexpr ArgSpec kZmpopArgs[] = {int_arg("numkeys"), multiple(key_arg()), one_of("where", kZmpopWhere),
                                  optional(int_arg("count", "COUNT"))};
constexpr CommandSpec kZmpop{
    .name = "ZMPOP",
    .summary = "Removes members from the first non-empty sorted set, and returns them.",
    .complexity =
        "O(N+M*log(S)), N being the number of keys, M the number of members removed and S the size of the sorted set",
    .since = "7.0.0",
    .group = Group::kSortedSet,
    .arity = at_least(4),
    .flags = flag::kWrite,
    .acl_also = category::kSortedSet,
    .keys = {counted_keys(1, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kZmpopArgs,
    .handler = zmpop,
    .unroutable = {},
};

void bzmpop(Call& call) {
  const auto options = read_multi_pop_options(call, 2, "min", "max");
  const auto until = options ? read_timeout(call, 1) : std::nullopt;
  if (!until || zset_multi_pop(call, *options)) return;
  wait_for_keys(call, ValueType::kZset, call.arguments.subspan(options->first_key, options->keys), *until);
}

constexpr ArgSpec kBzmpopArgs[] = {double_arg("timeout"), int_arg("numkeys"), multiple(key_arg()),
                                   one_of("where", kZmpopWhere), optional(int_arg("count", "COUNT"))};
constexpr CommandSpec kBzmpop{
    .name = "BZMPOP",
    .summary =
        "Removes members from the first non-empty sorted set, and returns them; blocks if all are empty.",
    .complexity =
        "O(N+M*log(S)), N being the number of keys, M the number of members removed and S the size of the sorted set",
    .since = "7.0.0",
    .group = Group::kSortedSet,
    .arity = at_least(5),
    .flags = flag::kWrite | flag::kBlocking,
    .acl_also = category::kSortedSet,
    .keys = {counted_keys(2, key_use::kReadWrite | key_use::kAccess | key_use::kDelete)},
    .args = kBzmpopArgs,
    .handler = bzmpop,
    .unroutable = {},
};

}  // namespace

SpecList zset_pop_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kZpopmin,  &kZpopmax,  &kZmpop,
                                                  &kBzpopmin, &kBzpopmax, &kBzmpop};
  return kSpecs;
}

}  // namespace skein
