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
  bool nx = false;
  bool xx = false;
  bool gt = false;
  bool lt = false;
  bool ch = false;
  bool incr = false;
  std::size_t first = 2;  // The argument index of the first score.
};

// Parses ZADD's options, which precede the first score in any order. Replies with an error and returns
// nullopt if they are invalid.
std::optional<ZaddOptions> read_zadd_options(Call& call, bool incr) {
  ZaddOptions options{.incr = incr};
  for (; options.first < call.size(); ++options.first) {
    // Scores usually start with a digit or sign, which sort before all letters.
    if (const std::string_view arg = call.arg(options.first); arg.empty() || arg[0] <= '9') break;
    if (call.is_word(options.first, "nx")) {
      options.nx = true;
    } else if (call.is_word(options.first, "xx")) {
      options.xx = true;
    } else if (call.is_word(options.first, "ch")) {
      options.ch = true;
    } else if (call.is_word(options.first, "incr")) {
      options.incr = true;
    } else if (call.is_word(options.first, "gt")) {
      options.gt = true;
    } else if (call.is_word(options.first, "lt")) {
      options.lt = true;
    } else {
      break;
    }
  }
  const std::size_t left = call.size() - options.first;
  std::string_view refusal;
  if (left == 0 || left % 2 != 0) {
    refusal = errors::kSyntax;
  } else if (options.nx && options.xx) {
    refusal = "ERR XX and NX options at the same time are not compatible";
  } else if (options.nx + options.gt + options.lt > 1) {
    refusal = "ERR GT, LT, and/or NX options at the same time are not compatible";
  } else if (options.incr && left > 2) {
    refusal = "ERR INCR option supports a single increment-element pair";
  }
  if (refusal.empty()) return options;
  call.reply.error(refusal);
  return std::nullopt;
}

struct ZaddResult {
  std::size_t added = 0;
  std::size_t changed = 0;
  std::optional<double> score;  // The new score for INCR's reply, or nullopt if the member was skipped.
  bool is_refused = false;
};

void zadd_member(Call& call, const ZaddOptions& options, ZsetEditor& set, std::string_view member,
                 double score, ZaddResult& done) {
  const bool needs_old_score = options.nx || options.xx || options.gt || options.lt || options.incr;
  const auto before = needs_old_score ? set.score(member) : std::nullopt;
  if (before ? options.nx : options.xx) return;
  if (before && options.incr) score += *before;
  if (std::isnan(score)) {
    call.reply.error(errors::kScoreNotNumber);
    done.is_refused = true;
    return;
  }
  if (before && ((options.gt && score <= *before) || (options.lt && score >= *before))) return;
  done.score = score;
  switch (set.put(member, score)) {
    case SortedSet::Put::kAdded: ++done.added; break;
    case SortedSet::Put::kChanged: ++done.changed; break;
    case SortedSet::Put::kSame: break;
  }
}

void zadd_members(Call& call, bool incr) {
  const auto options = read_zadd_options(call, incr);
  if (!options) return;
  std::vector<ScoredMember> members;
  members.reserve((call.size() - options->first) / 2);
  NonstandardFloats odd;
  for (std::size_t i = options->first; i < call.size(); i += 2) {
    const auto score = parse_double(call.arg(i));
    if (!score) return call.reply.error(errors::kNotFloat);
    members.emplace_back() = {*score, call.arg(i + 1)};
    odd.note(call, i);
  }
  ZaddResult done;
  const bool is_zset =
      edit_zset(call, call.key(1), options->incr ? KeyEvent::kZincr : KeyEvent::kZadd, [&](ZsetEditor& set) {
        if (!options->xx) done.added = set.add_in_bulk(members);
        each_prefetched(
            set.object(), members.size(), [&](std::size_t i) { return members[i].member; },
            [&](std::size_t i) {
              zadd_member(call, *options, set, members[i].member, members[i].score, done);
            });
        return done.added + done.changed;
      });
  if (!is_zset || done.is_refused) return;
  if (done.added + done.changed != 0) odd.propagate(call);
  if (!options->incr)
    return call.reply.integer(static_cast<std::int64_t>(done.added + (options->ch ? done.changed : 0)));
  done.score ? call.reply_double(*done.score) : call.reply.null();
}

void zadd(Call& call) { zadd_members(call, false); }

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

void zincrby(Call& call) { zadd_members(call, true); }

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
    each_prefetched(
        set.object(), call.size() - 2, [&](std::size_t i) { return call.arg(2 + i); },
        [&](std::size_t i) { removed += set.erase(call.arg(2 + i)) ? 1 : 0; });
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
    .args = kZsetMembersArgs,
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
