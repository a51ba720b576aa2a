// Implements ZCARD, ZSCORE, ZMSCORE, ZRANK, ZREVRANK, ZCOUNT, ZLEXCOUNT, ZSCAN and ZRANDMEMBER.
#include "bounds.h"

#include <skein/command/handling/sampling.h>
#include <skein/command/handling/scan_options.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/member_lookup.h>

#include "family.h"

namespace skein {

namespace {

void zcard(Call& call) {
  const Entry* entry = read_zset(call, call.key(1), [&] { call.reply.integer(0); });
  if (entry != nullptr) call.reply.integer(static_cast<std::int64_t>(ZsetView(*entry).size()));
}

constexpr CommandSpec kZcard{
    .name = "ZCARD",
    .summary = "Returns how many members a sorted set has.",
    .complexity = "O(1)",
    .since = "1.2.0",
    .group = Group::kSortedSet,
    .arity = exactly(2),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kReadOnly)},
    .args = kKeyOnly,
    .handler = zcard,
};

void reply_score(Call& call, std::optional<double> score) {
  score ? call.reply_double(*score) : call.reply.null();
}

void zscore(Call& call) {
  const Entry* entry = read_zset(call, call.key(1), [&] { call.reply.null(); });
  if (entry != nullptr) reply_score(call, ZsetView(*entry).score(call.arg(2)));
}

constexpr ArgSpec kZscoreArgs[] = {key_arg(), text_arg("member")};
constexpr CommandSpec kZscore{
    .name = "ZSCORE",
    .summary = "Returns the score of a sorted set's member.",
    .complexity = "O(1)",
    .since = "1.2.0",
    .group = Group::kSortedSet,
    .arity = exactly(3),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kZscoreArgs,
    .handler = zscore,
};

void zmscore(Call& call) {
  const std::size_t count = call.size() - 2;
  const Entry* entry = read_zset(call, call.key(1), [&] {
    call.reply.array(count);
    for (std::size_t i = 0; i < count; ++i) call.reply.null();
  });
  if (entry == nullptr) return;
  call.reply.array(count);
  MemberLookup(*entry).find_each(
      count, [&](std::size_t i) { return call.arg(2 + i); },
      [&](std::size_t, std::optional<double> score) { reply_score(call, score); });
}

constexpr CommandSpec kZmscore{
    .name = "ZMSCORE",
    .summary = "Returns the scores of several members of a sorted set.",
    .complexity = "O(N), N being the number of members given",
    .since = "6.2.0",
    .group = Group::kSortedSet,
    .arity = at_least(3),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kZsetMembersArgs,
    .handler = zmscore,
};

void reply_rank(Call& call, bool from_last) {
  if (call.size() > 4) return call.reply.error(errors::wrong_arity(call.command.name));
  const bool with_score = call.size() == 4;
  if (with_score && !call.is_word(3, "withscore")) return call.reply.error(errors::kSyntax);
  const auto none = [&] { with_score ? call.reply.null_array() : call.reply.null(); };
  const Entry* entry = read_zset(call, call.key(1), none);
  if (entry == nullptr) return;
  const ZsetView set(*entry);
  const auto rank = set.rank(call.arg(2));
  if (!rank) return none();
  if (with_score) call.reply.array(2);
  call.reply.integer(static_cast<std::int64_t>(from_last ? set.size() - 1 - *rank : *rank));
  if (with_score) reply_score(call, set.score(call.arg(2)));
}

constexpr ArgSpec kZrankArgs[] = {key_arg(), text_arg("member"),
                                  optional(since("7.2.0", word_arg("withscore", "WITHSCORE")))};

void zrank(Call& call) { reply_rank(call, false); }

constexpr CommandSpec kZrank{
    .name = "ZRANK",
    .summary = "Returns a sorted set member's rank, lowest score first.",
    .complexity = "O(log(N)), N being the size of the sorted set",
    .since = "2.0.0",
    .group = Group::kSortedSet,
    .arity = at_least(3),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kZrankArgs,
    .handler = zrank,
};

void zrevrank(Call& call) { reply_rank(call, true); }

constexpr CommandSpec kZrevrank = kZrank.variant({
    .name = "ZREVRANK",
    .summary = "Returns a sorted set member's rank, highest score first.",
    .handler = zrevrank,
});

void count_between(Call& call, RangeBy by) {
  const auto bounds = ZsetBounds::read(call, by, 2, 3);
  if (!bounds) return;
  const Entry* entry = read_zset(call, call.key(1), [&] { call.reply.integer(0); });
  if (entry != nullptr) call.reply.integer(static_cast<std::int64_t>(bounds->find(ZsetView(*entry)).count));
}

void zcount(Call& call) { count_between(call, RangeBy::kScore); }

constexpr CommandSpec kZcount{
    .name = "ZCOUNT",
    .summary = "Counts the members between two scores in a sorted set.",
    .complexity = "O(log(N)), N being the size of the sorted set",
    .since = "2.0.0",
    .group = Group::kSortedSet,
    .arity = exactly(4),
    .flags = flag::kReadOnly | flag::kFast,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kScoreRangeArgs,
    .handler = zcount,
};

void zlexcount(Call& call) { count_between(call, RangeBy::kLex); }

constexpr CommandSpec kZlexcount = kZcount.variant({
    .name = "ZLEXCOUNT",
    .summary = "Counts the members in a lexicographic range in a sorted set whose scores are all equal.",
    .since = "2.8.9",
    .args = kLexRangeArgs,
    .handler = zlexcount,
});

void zscan(Call& call) {
  scan_collection<ZsetView>(
      call, ValueType::kZset, [&call](ReplyWriter& reply, const ZsetView& set, double score) {
        // Redis returns scores as its listpack stores them, so whole numbers up to 2^62
        // are formatted as integers.
        constexpr double kMaxInteger = 4611686018427387904.0;
        if (set.is_packed() && std::abs(score) <= kMaxInteger && score == std::trunc(score))
          return reply.bulk_integer(static_cast<std::int64_t>(score));
        std::array<char, kMaxDoubleText> text;
        // Redis 7.4 still uses 17 digits here for a skiplist.
        reply.bulk(format_double(text, score,
                                 set.is_packed() ? call.compat().doubles : DoubleFormat::kSeventeenDigits));
      });
}

constexpr ArgSpec kZscanArgs[] = {key_arg(), int_arg("cursor"), optional(pattern_arg("pattern", "MATCH")),
                                  optional(int_arg("count", "COUNT")),
                                  optional(since("8.0.0", word_arg("noscores", "NOSCORES")))};
constexpr CommandSpec kZscan{
    .name = "ZSCAN",
    .summary = "Scans the members of a sorted set with a cursor.",
    .complexity = "O(1) a step, O(N) for the whole walk, N being the size of the sorted set",
    .since = "2.8.0",
    .group = Group::kSortedSet,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kZscanArgs,
    .tips = {"nondeterministic_output"},
    .handler = zscan,
};

void zrandmember(Call& call) {
  reply_random<ZsetView>(call, ValueType::kZset, "withscores",
                         [&call](ReplyWriter&, double score) { call.reply_double(score); });
}

constexpr ArgSpec kZrandmemberOptions[] = {int_arg("count"), optional(word_arg("withscores", "WITHSCORES"))};
constexpr ArgSpec kZrandmemberArgs[] = {key_arg(), optional(block_arg("options", kZrandmemberOptions))};
constexpr CommandSpec kZrandmember{
    .name = "ZRANDMEMBER",
    .summary = "Returns randomly chosen members of a sorted set.",
    .complexity = "O(N), N being the number of members returned",
    .since = "6.2.0",
    .group = Group::kSortedSet,
    .arity = at_least(2),
    .flags = flag::kReadOnly,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kZrandmemberArgs,
    .tips = {"nondeterministic_output"},
    .handler = zrandmember,
};

}  // namespace

SpecList zset_read_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kZcard,  &kZscore,    &kZmscore, &kZrank,      &kZrevrank,
                                                  &kZcount, &kZlexcount, &kZscan,   &kZrandmember};
  return kSpecs;
}

}  // namespace skein
