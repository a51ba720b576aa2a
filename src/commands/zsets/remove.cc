// Implements ZREMRANGEBYRANK, ZREMRANGEBYSCORE and ZREMRANGEBYLEX.
#include "bounds.h"

#include <skein/command/table/grammar.h>

#include "family.h"

namespace skein {

namespace {

void remove_range(Call& call, RangeBy by, KeyEvent event) {
  const auto bounds = ZsetBounds::read(call, by, 2, 3);
  if (!bounds) return;
  RankRange removed;
  bool propagates_ranks = false;
  const bool done = edit_zset(call, call.key(1), event, [&](ZsetEditor& set) -> std::size_t {
    if (set.empty()) return 0;
    const ZsetView view(*set.entry());
    propagates_ranks = call.effects != nullptr && bounds->is_unspecified_for(view);
    removed = bounds->find(view);
    removed.count == view.size() ? set.abandon() : set.erase_ranks(removed.first, removed.count);
    return removed.count;
  });
  if (removed.count != 0) {
    propagates_ranks ? call.propagate({"ZREMRANGEBYRANK", call.arg(1), removed.start(), removed.stop()})
                     : bounds->odd_numbers().propagate(call);
  }
  if (done) call.reply.integer(static_cast<std::int64_t>(removed.count));
}

void zremrangebyrank(Call& call) { remove_range(call, RangeBy::kRank, KeyEvent::kZremrangebyrank); }

constexpr ArgSpec kZremrangebyrankArgs[] = {key_arg(), int_arg("start"), int_arg("stop")};
constexpr CommandSpec kZremrangebyrank{
    .name = "ZREMRANGEBYRANK",
    .summary = "Removes the members between two ranks from a sorted set.",
    .complexity = "O(log(N)+M), N being the size of the sorted set and M the number of members removed",
    .since = "2.0.0",
    .group = Group::kSortedSet,
    .arity = exactly(4),
    .flags = flag::kWrite,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kDelete)},
    .args = kZremrangebyrankArgs,
    .handler = zremrangebyrank,
};

void zremrangebyscore(Call& call) { remove_range(call, RangeBy::kScore, KeyEvent::kZremrangebyscore); }

constexpr CommandSpec kZremrangebyscore = kZremrangebyrank.variant({
    .name = "ZREMRANGEBYSCORE",
    .summary = "Removes the members between two scores from a sorted set.",
    .since = "1.2.0",
    .args = kScoreRangeArgs,
    .handler = zremrangebyscore,
});

void zremrangebylex(Call& call) { remove_range(call, RangeBy::kLex, KeyEvent::kZremrangebylex); }

constexpr CommandSpec kZremrangebylex = kZremrangebyrank.variant({
    .name = "ZREMRANGEBYLEX",
    .summary = "Removes the members in a lexicographic range from a sorted set whose scores are all equal.",
    .since = "2.8.9",
    .args = kLexRangeArgs,
    .handler = zremrangebylex,
});

}  // namespace

SpecList zset_remove_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kZremrangebyrank, &kZremrangebyscore, &kZremrangebylex};
  return kSpecs;
}

}  // namespace skein
