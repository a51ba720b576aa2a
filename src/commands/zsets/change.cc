// Implements ZADD, ZINCRBY and ZREM.
#include <cmath>
#include <vector>

#include "family.h"

#include <skein/command/table/grammar.h>
#include <skein/command/table/spec_list.h>
#include <skein/commands/zsets/specs.h>
#include <skein/resp/key_errors.h>

namespace skein {

namespace {

struct ZaddOptions {
  bool only_new = false;
  bool only_there = false;
  bool only_greater = false;
  bool only_less = false;
  bool tells_changes = false;
  bool adds_up = false;
  std::size_t first = 2;  // The argument index of the first score.
};

// Parses ZADD's options, which precede the first score in any order. Replies with an error and returns
// nullopt if they are invalid.
std::optional<ZaddOptions> read_add_wish(Call& call, bool adds_up) {
  ZaddOptions wish{.adds_up = adds_up};
  for (; wish.first < call.size(); ++wish.first) {
    if (call.is_word(wish.first, "nx")) {
      wish.only_new = true;
    } else if (call.is_word(wish.first, "xx")) {
      wish.only_there = true;
    } else if (call.is_word(wish.first, "ch")) {
      wish.tells_changes = true;
    } else if (call.is_word(wish.first, "incr")) {
      wish.adds_up = true;
    } else if (call.is_word(wish.first, "gt")) {
      wish.only_greater = true;
    } else if (call.is_word(wish.first, "lt")) {
      wish.only_less = true;
    } else {
      break;
    }
  }
  const std::size_t left = call.size() - wish.first;
  std::string_view refusal;
  if (left == 0 || left % 2 != 0) {
    refusal = errors::kSyntax;
  } else if (wish.only_new && wish.only_there) {
    refusal = "ERR XX and NX options at the same time are not compatible";
  } else if (wish.only_new + wish.only_greater + wish.only_less > 1) {
    refusal = "ERR GT, LT, and/or NX options at the same time are not compatible";
  } else if (wish.adds_up && left > 2) {
    refusal = "ERR INCR option supports a single increment-element pair";
  }
  if (refusal.empty()) return wish;
  call.reply.error(refusal);
  return std::nullopt;
}

struct Added {
  std::size_t added = 0;
  std::size_t changed = 0;
  std::optional<double> score;  // The new score for INCR's reply, or nullopt if the member was skipped.
  bool is_refused = false;
};

void add_one(Call& call, const ZaddOptions& wish, ZsetEditor& set, std::string_view member, double score,
             Added& done) {
  const auto before = set.score(member);
  if (before ? wish.only_new : wish.only_there) return;
  if (before && wish.adds_up) score += *before;
  if (std::isnan(score)) {
    call.reply.error(errors::kScoreNotNumber);
    done.is_refused = true;
    return;
  }
  if (before && ((wish.only_greater && score <= *before) || (wish.only_less && score >= *before))) return;
  done.score = score;
  switch (set.put(member, score)) {
    case SortedSet::Put::kAdded: ++done.added; break;
    case SortedSet::Put::kChanged: ++done.changed; break;
    case SortedSet::Put::kSame: break;
  }
}

void add(Call& call, bool adds_up) {
  const auto wish = read_add_wish(call, adds_up);
  if (!wish) return;
  std::vector<double> scores;
  OddNumbers odd;
  for (std::size_t i = wish->first; i < call.size(); i += 2) {
    const auto score = parse_double(call.arg(i));
    if (!score) return call.reply.error(errors::kNotFloat);
    scores.push_back(*score);
    odd.note(call, i);
  }
  Added done;
  const bool is_zset =
      edit_zset(call, call.key(1), wish->adds_up ? KeyEvent::kZincr : KeyEvent::kZadd, [&](ZsetEditor& set) {
        for (std::size_t i = 0; i < scores.size() && !done.is_refused; ++i)
          add_one(call, *wish, set, call.arg(wish->first + 2 * i + 1), scores[i], done);
        return done.added + done.changed;
      });
  if (!is_zset || done.is_refused) return;
  if (done.added + done.changed != 0) odd.propagate(call);
  if (!wish->adds_up)
    return call.reply.integer(
        static_cast<std::int64_t>(done.added + (wish->tells_changes ? done.changed : 0)));
  done.score ? call.reply_double(*done.score) : call.reply.null();
}

void zadd(Call& call) { add(call, false); }

constexpr ArgSpec kZaddCondition[] = {word_arg("nx", "NX"), word_arg("xx", "XX")};
constexpr ArgSpec kZaddComparison[] = {word_arg("gt", "GT"), word_arg("lt", "LT")};
constexpr ArgSpec kZaddScoreMember[] = {double_arg("score"), text_arg("member")};
constexpr ArgSpec kZaddArgs[] = {key_arg(),
                                 optional(since("3.0.2", one_of("condition", kZaddCondition))),
                                 optional(since("6.2.0", one_of("comparison", kZaddComparison))),
                                 optional(since("3.0.2", word_arg("change", "CH"))),
                                 optional(since("3.0.2", word_arg("increment", "INCR"))),
                                 multiple(block_arg("score_member", kZaddScoreMember))};
constexpr HistoryEntry kZaddHistory[] = {{"2.4.0", "Takes several members."},
                                         {"3.0.2", "The options `XX`, `NX`, `CH` and `INCR`."},
                                         {"6.2.0", "The options `GT` and `LT`."}};
constexpr CommandSpec kZadd{
    .name = "ZADD",
    .summary = "Adds members to a sorted set, or gives them new scores.",
    .complexity = "O(N*log(M)), N being the number of members given and M the size of the sorted set",
    .since = "1.2.0",
    .group = Group::kSortedSet,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
    .args = kZaddArgs,
    .history = kZaddHistory,
    .handler = zadd,
};

void zincrby(Call& call) { add(call, true); }

constexpr ArgSpec kZincrbyArgs[] = {key_arg(), int_arg("increment"), text_arg("member")};
constexpr CommandSpec kZincrby{
    .name = "ZINCRBY",
    .summary = "Adds a number to the score of a sorted set's member.",
    .complexity = "O(log(N)), N being the size of the sorted set",
    .since = "1.2.0",
    .group = Group::kSortedSet,
    .arity = exactly(4),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kAccess | key_use::kUpdate)},
    .args = kZincrbyArgs,
    .handler = zincrby,
};

void zrem(Call& call) {
  std::size_t removed = 0;
  const bool done = edit_zset(call, call.key(1), KeyEvent::kZrem, [&](ZsetEditor& set) {
    for (std::size_t i = 2; i < call.size() && !set.empty(); ++i) removed += set.erase(call.arg(i)) ? 1 : 0;
    return removed;
  });
  if (done) call.reply.integer(static_cast<std::int64_t>(removed));
}

constexpr HistoryEntry kZremHistory[] = {{"2.4.0", "Takes several members."}};
constexpr CommandSpec kZrem{
    .name = "ZREM",
    .summary = "Removes members from a sorted set, deleting the key if it becomes empty.",
    .complexity = "O(N*log(M)), N being the number of members given and M the size of the sorted set",
    .since = "1.2.0",
    .group = Group::kSortedSet,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kDelete)},
    .args = kMembersArgs,
    .history = kZremHistory,
    .handler = zrem,
};

}  // namespace

SpecList zset_change_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kZadd, &kZincrby, &kZrem};
  return kSpecs;
}

SpecList zset_commands() {
  static const auto all = joined({zset_change_commands(), zset_read_commands(), zset_range_commands(),
                                  zset_remove_commands(), zset_pop_commands(), zset_algebra_commands()});
  return all;
}

}  // namespace skein
