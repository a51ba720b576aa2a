// Implements ZUNION, ZINTER, ZDIFF, their STORE forms, and ZINTERCARD. An input may also be a plain set,
// whose members have the score 1.
#include <algorithm>
#include <cmath>
#include <string>
#include <unordered_map>
#include <vector>

#include "family.h"

#include <skein/command/handling/effect_unit.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/packed/listpack_index.h>
#include <skein/keyspace/set_entry.h>

namespace skein {

namespace {

enum class Operation : std::uint8_t { kUnion, kInter, kDiff };
enum class Aggregate : std::uint8_t { kSum, kMin, kMax };

// One input key, which may be a sorted set, a set or missing.
class Source {
 public:
  explicit Source(const Entry* entry) : entry_(entry) {}

  double weight = 1;
  bool counts_members = false;  // With AGGREGATE COUNT, every score is treated as 1.

  [[nodiscard]] std::size_t size() const {
    if (entry_ == nullptr) return 0;
    return is_set() ? SetView(*entry_).size() : ZsetView(*entry_).size();
  }
  // Calls `visit` with each member and its weighted score, replacing NaN with 0. To match Redis, score() does
  // not replace NaN, and leaves it to the aggregation.
  template <typename Visit>
  void each(Visit&& visit) const {
    each_while([&](std::string_view member, double score) {
      visit(member, score);
      return true;
    });
  }
  // Like each(), but stops when `visit` returns false.
  template <typename Visit>
  void each_while(Visit&& visit) const {
    constexpr std::size_t kStep = 128;
    if (entry_ == nullptr) return;
    if (is_set())
      return SetView(*entry_).each_while(
          [&](std::string_view member) { return visit(member, or_zero(weighted(1))); });
    bool goes_on = true;
    for (std::size_t rank = 0; goes_on && rank < size(); rank += kStep) {
      ZsetView(*entry_).walk(rank, kStep, false, [&](std::string_view member, double score) {
        goes_on = goes_on && visit(member, or_zero(weighted(score)));
      });
    }
  }
  // Prepares for the given number of score() lookups. If there are many, a listpack gets a temporary index.
  void expect(std::size_t questions) {
    constexpr std::size_t kMany = 8;
    if (entry_ == nullptr || questions < kMany) return;
    if (const auto listpack = packed(); listpack) index_.emplace(*listpack, is_set() ? 1 : 2);
  }
  [[nodiscard]] std::optional<double> score(std::string_view member) const {
    if (entry_ == nullptr) return std::nullopt;
    if (index_) {
      const std::size_t at = index_->find(member);
      const packed::Listpack list = *packed();
      if (at == list.end()) return std::nullopt;
      return weighted(is_set() ? 1 : read_score(list.at(list.next(at))));
    }
    if (is_set()) return SetView(*entry_).has(member) ? std::optional(weighted(1)) : std::nullopt;
    const auto score = ZsetView(*entry_).score(member);
    return score ? std::optional(weighted(*score)) : std::nullopt;
  }

 private:
  [[nodiscard]] bool is_set() const { return entry_->type() == ValueType::kSet; }
  [[nodiscard]] std::optional<packed::Listpack> packed() const {
    if (is_set()) return SetView(*entry_).listpack();
    const ZsetView zset(*entry_);
    return zset.is_packed() ? std::optional(zset.listpack()) : std::nullopt;
  }
  [[nodiscard]] double weighted(double score) const { return counts_members ? weight : weight * score; }
  static double or_zero(double score) { return std::isnan(score) ? 0 : score; }

  const Entry* entry_;
  std::optional<packed::ListpackIndex> index_;
};

double aggregated(Aggregate how, double a, double b) {
  if (how == Aggregate::kMin) return std::min(a, b);
  if (how == Aggregate::kMax) return std::max(a, b);
  const double sum = a + b;
  return std::isnan(sum) ? 0 : sum;
}

struct Task {
  std::vector<Source> sources;
  Aggregate aggregate = Aggregate::kSum;
  bool with_scores = false;
  bool names_count = false;  // True with AGGREGATE COUNT, which older replicas would reject.
  std::size_t limit = 0;     // ZINTERCARD's LIMIT, or 0 for no limit.
  OddNumbers odd;
};

// Identifies the command variant, which determines the options that it accepts.
struct Taste {
  Operation operation;
  bool stores = false;
  bool counts = false;
};

// Parses one weight per input key, starting at argument `at`. Replies with an error and returns false if one
// is invalid.
bool read_weights(Call& call, std::size_t at, Task& task) {
  for (Source& source : task.sources) {
    const auto weight = parse_double(call.arg(at));
    if (!weight) {
      call.reply.error("ERR weight value is not a float");
      return false;
    }
    source.weight = *weight;
    task.odd.note(call, at++);
  }
  return true;
}

bool read_options(Call& call, std::size_t at, const Taste& taste, Task& task) {
  const bool has_scores = taste.operation != Operation::kDiff && !taste.counts;
  while (at < call.size()) {
    const std::size_t left = call.size() - at;
    if (has_scores && left > task.sources.size() && call.is_word(at, "weights")) {
      if (!read_weights(call, at + 1, task)) return false;
      at += 1 + task.sources.size();
    } else if (has_scores && left > 1 && call.is_word(at, "aggregate")) {
      const bool counts = call.is_word(at + 1, "count");
      task.names_count = task.names_count || counts;
      for (Source& source : task.sources) source.counts_members = counts;
      if (counts || call.is_word(at + 1, "sum")) {
        task.aggregate = Aggregate::kSum;
      } else if (call.is_word(at + 1, "min")) {
        task.aggregate = Aggregate::kMin;
      } else if (call.is_word(at + 1, "max")) {
        task.aggregate = Aggregate::kMax;
      } else {
        break;
      }
      at += 2;
    } else if (!taste.stores && !taste.counts && call.is_word(at, "withscores")) {
      task.with_scores = true;
      ++at;
    } else if (taste.counts && left > 1 && call.is_word(at, "limit")) {
      const auto limit = parse_int64(call.arg(at + 1));
      if (!limit || *limit < 0) {
        call.reply.error(errors::kNegativeLimit);
        return false;
      }
      task.limit = static_cast<std::size_t>(*limit);
      at += 2;
    } else {
      break;
    }
  }
  if (at < call.size()) call.reply.error(errors::kSyntax);
  return at == call.size();
}

// Parses numkeys at argument `at`, looks up the input keys and parses the options. Returns nullopt after
// replying with an error.
std::optional<Task> read_task(Call& call, std::size_t at, const Taste& taste) {
  const auto keys = call.integer(at);
  if (!keys) return std::nullopt;
  if (*keys < 1) {
    call.reply.error(fmt::format("ERR at least 1 input key is needed for '{}' command", call.command.name));
    return std::nullopt;
  }
  if (static_cast<std::size_t>(*keys) > call.size() - at - 1) {
    call.reply.error(errors::kSyntax);
    return std::nullopt;
  }
  Task task;
  const std::size_t end = at + 1 + static_cast<std::size_t>(*keys);
  for (std::size_t i = at + 1; i < end; ++i) {
    const Entry* entry = call.db().find(call.key(i), Use::kRead);
    if (entry != nullptr && entry->type() != ValueType::kSet && !is_of_type(call, *entry, ValueType::kZset))
      return std::nullopt;
    task.sources.emplace_back(entry);
  }
  if (!read_options(call, end, taste, task)) return std::nullopt;
  return task;
}

struct Scored {
  std::string member;
  double score;
};
using Result = std::vector<Scored>;

void sort_by_size(std::vector<Source>& sources) {
  std::stable_sort(sources.begin(), sources.end(),
                   [](const Source& a, const Source& b) { return a.size() < b.size(); });
}

Result unite(Task& task) {
  sort_by_size(task.sources);
  std::unordered_map<std::string, double> scores;
  for (const Source& source : task.sources) {
    source.each([&](std::string_view member, double score) {
      const auto [at, is_new] = scores.try_emplace(std::string(member), score);
      if (!is_new) at->second = aggregated(task.aggregate, at->second, score);
    });
  }
  Result result;
  result.reserve(scores.size());
  while (!scores.empty()) {
    auto one = scores.extract(scores.begin());
    result.push_back({std::move(one.key()), one.mapped()});
  }
  return result;
}

// Calls `take` with each member of the intersection and its aggregated score, until it returns false.
template <typename Take>
void intersect(Task& task, Take&& take) {
  sort_by_size(task.sources);
  for (std::size_t i = 1; i < task.sources.size(); ++i) task.sources[i].expect(task.sources[0].size());
  task.sources[0].each_while([&](std::string_view member, double score) {
    for (std::size_t i = 1; i < task.sources.size(); ++i) {
      const auto other = task.sources[i].score(member);
      if (!other) return true;
      score = aggregated(task.aggregate, score, *other);
    }
    return take(member, score);
  });
}

Result compute(Task& task, Operation operation) {
  if (operation == Operation::kUnion) return unite(task);
  Result result;
  if (operation == Operation::kInter) {
    intersect(task, [&](std::string_view member, double score) {
      result.push_back({std::string(member), score});
      return true;
    });
    return result;
  }
  const auto others = std::span(task.sources).subspan(1);
  for (Source& other : others) other.expect(task.sources[0].size());
  task.sources[0].each([&](std::string_view member, double score) {
    if (std::none_of(others.begin(), others.end(),
                     [&](const Source& other) { return other.score(member).has_value(); }))
      result.push_back({std::string(member), score});
  });
  return result;
}

void put_in_order(Result& result) {
  std::sort(result.begin(), result.end(), [](const Scored& a, const Scored& b) {
    return a.score < b.score || (a.score == b.score && a.member < b.member);
  });
}

void reply_result(Call& call, Operation operation) {
  auto task = read_task(call, 1, {.operation = operation});
  if (!task) return;
  Result result = compute(*task, operation);
  put_in_order(result);
  reply_members(call, task->with_scores, result.size());
  for (const Scored& one : result) reply_member(call, task->with_scores, one.member, one.score);
}

void propagate_result(Call& call, const Result& result) {
  constexpr std::size_t kMembersPerCommand = 500;
  const EffectUnit unit(call);
  call.propagate({"DEL", call.arg(1)});
  std::vector<std::array<char, kMaxDoubleText>> scores(std::min(result.size(), kMembersPerCommand));
  for (std::size_t first = 0; first < result.size(); first += kMembersPerCommand) {
    std::vector<std::string_view> words{"ZADD", call.arg(1)};
    for (std::size_t i = first; i < std::min(first + kMembersPerCommand, result.size()); ++i) {
      words.push_back(format_double(scores[i - first], result[i].score, DoubleFormat::kSeventeenDigits));
      words.push_back(result[i].member);
    }
    call.propagate(words);
  }
}

void store_result(Call& call, Operation operation, KeyEvent event) {
  auto task = read_task(call, 2, {.operation = operation, .stores = true});
  if (!task) return;
  const KeyRef target = call.key(1);
  const Result result = compute(*task, operation);
  std::vector<ScoredMember> members;
  members.reserve(result.size());
  for (const Scored& one : result) members.push_back({one.score, one.member});
  OwnedEntry made(create_zset(target.bytes, std::move(members), call.db().value_rules()));
  if (store_value(call, target, std::move(made), event))
    task->names_count ? propagate_result(call, result) : task->odd.propagate(call);
  call.reply.integer(static_cast<std::int64_t>(result.size()));
}

void zunion(Call& call) { reply_result(call, Operation::kUnion); }

constexpr ArgSpec kZunionAggregate[] = {word_arg("sum", "SUM"), word_arg("min", "MIN"),
                                        word_arg("max", "MAX"), since("8.8.0", word_arg("count", "COUNT"))};
constexpr ArgSpec kAggregateArg{.name = "aggregate",
                                .type = ArgType::kOneOf,
                                .token = "AGGREGATE",
                                .arguments = kZunionAggregate};
constexpr ArgSpec kZunionArgs[] = {int_arg("numkeys"), multiple(key_arg()),
                                   optional(multiple(int_arg("weight", "WEIGHTS"))), optional(kAggregateArg),
                                   optional(word_arg("withscores", "WITHSCORES"))};
constexpr CommandSpec kZunion{
    .name = "ZUNION",
    .summary = "Returns the members of several sorted sets, with aggregated scores.",
    .complexity = "O(N+M*log(M)), N being the sum of the sizes and M the number of members returned",
    .since = "6.2.0",
    .group = Group::kSortedSet,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kSortedSet,
    .keys = {counted_keys(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kZunionArgs,
    .handler = zunion,
    .unroutable = {},
};

void zunionstore(Call& call) { store_result(call, Operation::kUnion, KeyEvent::kZunionstore); }

constexpr ArgSpec kZunionstoreArgs[] = {key_arg("destination"), int_arg("numkeys"),
                                        multiple(key_arg("key", 1)),
                                        optional(multiple(int_arg("weight", "WEIGHTS"))),
                                        optional(kAggregateArg)};
constexpr CommandSpec kZunionstore{
    .name = "ZUNIONSTORE",
    .summary = "Stores the members of several sorted sets, with aggregated scores, as one sorted set.",
    .complexity = "O(N+M*log(M)), N being the sum of the sizes and M the number of members stored",
    .since = "2.0.0",
    .group = Group::kSortedSet,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kOverwrite | key_use::kUpdate),
             counted_keys(2, key_use::kReadOnly | key_use::kAccess)},
    .args = kZunionstoreArgs,
    .handler = zunionstore,
    .unroutable = {},
};

void zinter(Call& call) { reply_result(call, Operation::kInter); }

constexpr CommandSpec kZinter{
    .name = "ZINTER",
    .summary = "Returns the members that several sorted sets have in common, with aggregated scores.",
    .complexity =
        "O(N*K+M*log(M)), N being the size of the smallest of K sorted sets and M the number of members returned",
    .since = "6.2.0",
    .group = Group::kSortedSet,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kSortedSet,
    .keys = {counted_keys(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kZunionArgs,
    .handler = zinter,
    .unroutable = {},
};

void zinterstore(Call& call) { store_result(call, Operation::kInter, KeyEvent::kZinterstore); }

constexpr CommandSpec kZinterstore{
    .name = "ZINTERSTORE",
    .summary = "Stores the intersection of sorted sets, with aggregated scores, as one sorted set.",
    .complexity =
        "O(N*K+M*log(M)), N being the size of the smallest of K sorted sets and M the number of members stored",
    .since = "2.0.0",
    .group = Group::kSortedSet,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kOverwrite | key_use::kUpdate),
             counted_keys(2, key_use::kReadOnly | key_use::kAccess)},
    .args = kZunionstoreArgs,
    .handler = zinterstore,
    .unroutable = {},
};

void zdiff(Call& call) { reply_result(call, Operation::kDiff); }

constexpr ArgSpec kZdiffArgs[] = {int_arg("numkeys"), multiple(key_arg()),
                                  optional(word_arg("withscores", "WITHSCORES"))};
constexpr CommandSpec kZdiff{
    .name = "ZDIFF",
    .summary = "Returns the members of the first sorted set that none of the others has.",
    .complexity = "O(N+M*log(M)), N being the sum of the sizes and M the number of members returned",
    .since = "6.2.0",
    .group = Group::kSortedSet,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kSortedSet,
    .keys = {counted_keys(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kZdiffArgs,
    .handler = zdiff,
    .unroutable = {},
};

void zdiffstore(Call& call) { store_result(call, Operation::kDiff, KeyEvent::kZdiffstore); }

constexpr ArgSpec kZdiffstoreArgs[] = {key_arg("destination"), int_arg("numkeys"),
                                       multiple(key_arg("key", 1))};
constexpr CommandSpec kZdiffstore{
    .name = "ZDIFFSTORE",
    .summary = "Stores the members of the first sorted set that none of the others has as one sorted set.",
    .complexity = "O(N+M*log(M)), N being the sum of the sizes and M the number of members stored",
    .since = "6.2.0",
    .group = Group::kSortedSet,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kSortedSet,
    .keys = {key_at(1, key_use::kOverwrite | key_use::kUpdate),
             counted_keys(2, key_use::kReadOnly | key_use::kAccess)},
    .args = kZdiffstoreArgs,
    .handler = zdiffstore,
    .unroutable = {},
};

void zintercard(Call& call) {
  auto task = read_task(call, 1, {.operation = Operation::kInter, .counts = true});
  if (!task) return;
  std::size_t count = 0;
  intersect(*task, [&](std::string_view, double) { return ++count != task->limit; });
  call.reply.integer(static_cast<std::int64_t>(count));
}

constexpr ArgSpec kZintercardArgs[] = {int_arg("numkeys"), multiple(key_arg()),
                                       optional(int_arg("limit", "LIMIT"))};
constexpr CommandSpec kZintercard{
    .name = "ZINTERCARD",
    .summary = "Counts the members that several sorted sets have in common.",
    .complexity = "O(N*K), N being the size of the smallest of K sorted sets",
    .since = "7.0.0",
    .group = Group::kSortedSet,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kSortedSet,
    .keys = {counted_keys(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kZintercardArgs,
    .handler = zintercard,
    .unroutable = {},
};

}  // namespace

SpecList zset_algebra_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kZunion, &kZunionstore, &kZinter,    &kZinterstore,
                                                  &kZdiff,  &kZdiffstore,  &kZintercard};
  return kSpecs;
}

}  // namespace skein
