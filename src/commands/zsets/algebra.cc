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

enum class ZsetOperation : std::uint8_t { kUnion, kInter, kDiff };
enum class Aggregate : std::uint8_t { kSum, kMin, kMax };

// One input key, which may be a sorted set, a set or missing.
class ZsetSource {
 public:
  explicit ZsetSource(const Entry* entry) : entry_(entry) {}

  double weight = 1;
  bool counts_members = false;  // With AGGREGATE COUNT, every score is treated as 1.

  [[nodiscard]] std::size_t size() const {
    if (entry_ == nullptr) return 0;
    return is_set() ? SetView(*entry_).size() : ZsetView(*entry_).size();
  }
  // Calls `visit` with each member and its weighted score. A weighted score of NaN becomes 0. In contrast,
  // score() returns NaN unchanged, so that aggregation gives the same result as in Redis.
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
    bool continues = true;
    for (std::size_t rank = 0; continues && rank < size(); rank += kStep) {
      ZsetView(*entry_).walk(rank, kStep, false, [&](std::string_view member, double score) {
        continues = continues && visit(member, or_zero(weighted(score)));
      });
    }
  }
  // Prepares for the given number of score() lookups. If there are many, a listpack gets a temporary index.
  void prepare_lookups(std::size_t lookups) {
    constexpr std::size_t kMinLookupsForIndex = 8;
    if (entry_ == nullptr || lookups < kMinLookupsForIndex) return;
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

struct ZsetRequest {
  std::vector<ZsetSource> sources;
  Aggregate aggregate = Aggregate::kSum;
  bool with_scores = false;
  bool has_aggregate_count = false;  // True with AGGREGATE COUNT, which older replicas would reject.
  std::size_t limit = 0;             // ZINTERCARD's LIMIT, or 0 for no limit.
  NonstandardFloats odd;
};

// Identifies the command variant, which determines the options that it accepts.
struct ZsetCommandKind {
  ZsetOperation operation;
  bool stores = false;
  bool counts = false;
};

// Parses one weight per input key, starting at argument `at`. Replies with an error and returns false if one
// is invalid.
bool read_weights(Call& call, std::size_t at, ZsetRequest& request) {
  for (ZsetSource& source : request.sources) {
    const auto weight = parse_double(call.arg(at));
    if (!weight) {
      call.reply.error("ERR weight value is not a float");
      return false;
    }
    source.weight = *weight;
    request.odd.note(call, at++);
  }
  return true;
}

bool read_algebra_options(Call& call, std::size_t at, const ZsetCommandKind& kind, ZsetRequest& request) {
  const bool has_scores = kind.operation != ZsetOperation::kDiff && !kind.counts;
  while (at < call.size()) {
    const std::size_t left = call.size() - at;
    if (has_scores && left > request.sources.size() && call.is_word(at, "weights")) {
      if (!read_weights(call, at + 1, request)) return false;
      at += 1 + request.sources.size();
    } else if (has_scores && left > 1 && call.is_word(at, "aggregate")) {
      const bool counts = call.is_word(at + 1, "count");
      request.has_aggregate_count = request.has_aggregate_count || counts;
      for (ZsetSource& source : request.sources) source.counts_members = counts;
      if (counts || call.is_word(at + 1, "sum")) {
        request.aggregate = Aggregate::kSum;
      } else if (call.is_word(at + 1, "min")) {
        request.aggregate = Aggregate::kMin;
      } else if (call.is_word(at + 1, "max")) {
        request.aggregate = Aggregate::kMax;
      } else {
        break;
      }
      at += 2;
    } else if (!kind.stores && !kind.counts && call.is_word(at, "withscores")) {
      request.with_scores = true;
      ++at;
    } else if (kind.counts && left > 1 && call.is_word(at, "limit")) {
      const auto limit = parse_int64(call.arg(at + 1));
      if (!limit || *limit < 0) {
        call.reply.error(errors::kNegativeLimit);
        return false;
      }
      request.limit = static_cast<std::size_t>(*limit);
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
std::optional<ZsetRequest> read_zset_request(Call& call, std::size_t at, const ZsetCommandKind& kind) {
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
  ZsetRequest request;
  const std::size_t end = at + 1 + static_cast<std::size_t>(*keys);
  for (std::size_t i = at + 1; i < end; ++i) {
    const Entry* entry = call.db().find(call.key(i), Use::kRead);
    if (entry != nullptr && entry->type() != ValueType::kSet && !is_of_type(call, *entry, ValueType::kZset))
      return std::nullopt;
    request.sources.emplace_back(entry);
  }
  if (!read_algebra_options(call, end, kind, request)) return std::nullopt;
  return request;
}

struct Scored {
  std::string member;
  double score;
};
using ZsetResult = std::vector<Scored>;

void sort_by_size(std::vector<ZsetSource>& sources) {
  std::stable_sort(sources.begin(), sources.end(),
                   [](const ZsetSource& a, const ZsetSource& b) { return a.size() < b.size(); });
}

ZsetResult unite_zsets(ZsetRequest& request) {
  sort_by_size(request.sources);
  std::unordered_map<std::string, double> scores;
  for (const ZsetSource& source : request.sources) {
    source.each([&](std::string_view member, double score) {
      const auto [at, is_new] = scores.try_emplace(std::string(member), score);
      if (!is_new) at->second = aggregated(request.aggregate, at->second, score);
    });
  }
  ZsetResult result;
  result.reserve(scores.size());
  while (!scores.empty()) {
    auto one = scores.extract(scores.begin());
    result.push_back({std::move(one.key()), one.mapped()});
  }
  return result;
}

// Calls `visit` with each member of the intersection and its aggregated score, until it returns false.
template <typename Take>
void intersect_zsets(ZsetRequest& request, Take&& visit) {
  sort_by_size(request.sources);
  for (std::size_t i = 1; i < request.sources.size(); ++i)
    request.sources[i].prepare_lookups(request.sources[0].size());
  request.sources[0].each_while([&](std::string_view member, double score) {
    for (std::size_t i = 1; i < request.sources.size(); ++i) {
      const auto other = request.sources[i].score(member);
      if (!other) return true;
      score = aggregated(request.aggregate, score, *other);
    }
    return visit(member, score);
  });
}

ZsetResult compute_zset(ZsetRequest& request, ZsetOperation operation) {
  if (operation == ZsetOperation::kUnion) return unite_zsets(request);
  ZsetResult result;
  if (operation == ZsetOperation::kInter) {
    intersect_zsets(request, [&](std::string_view member, double score) {
      result.push_back({std::string(member), score});
      return true;
    });
    return result;
  }
  const auto others = std::span(request.sources).subspan(1);
  for (ZsetSource& other : others) other.prepare_lookups(request.sources[0].size());
  request.sources[0].each([&](std::string_view member, double score) {
    if (std::none_of(others.begin(), others.end(),
                     [&](const ZsetSource& other) { return other.score(member).has_value(); }))
      result.push_back({std::string(member), score});
  });
  return result;
}

void sort_by_score(ZsetResult& result) {
  std::sort(result.begin(), result.end(), [](const Scored& a, const Scored& b) {
    return a.score < b.score || (a.score == b.score && a.member < b.member);
  });
}

void reply_zset_result(Call& call, ZsetOperation operation) {
  auto request = read_zset_request(call, 1, {.operation = operation});
  if (!request) return;
  ZsetResult result = compute_zset(*request, operation);
  sort_by_score(result);
  reply_members_header(call, request->with_scores, result.size());
  for (const Scored& one : result) reply_member(call, request->with_scores, one.member, one.score);
}

void propagate_result(Call& call, const ZsetResult& result) {
  constexpr std::size_t kMembersPerCommand = 500;
  const EffectUnit unit(call);
  call.propagate({"DEL", call.arg(1)});
  std::vector<std::array<char, kMaxDoubleText>> scores(std::min(result.size(), kMembersPerCommand));
  for (std::size_t first = 0; first < result.size(); first += kMembersPerCommand) {
    std::vector<std::string_view> args{"ZADD", call.arg(1)};
    for (std::size_t i = first; i < std::min(first + kMembersPerCommand, result.size()); ++i) {
      args.push_back(format_double(scores[i - first], result[i].score, DoubleFormat::kSeventeenDigits));
      args.push_back(result[i].member);
    }
    call.propagate(args);
  }
}

void store_zset_result(Call& call, ZsetOperation operation, KeyEvent event) {
  auto request = read_zset_request(call, 2, {.operation = operation, .stores = true});
  if (!request) return;
  const KeyRef target = call.key(1);
  const ZsetResult result = compute_zset(*request, operation);
  std::vector<ScoredMember> members;
  members.reserve(result.size());
  for (const Scored& one : result) members.push_back({one.score, one.member});
  OwnedEntry entry(create_zset(target.bytes, std::move(members), call.db().value_rules()));
  if (store_value(call, target, std::move(entry), event))
    request->has_aggregate_count ? propagate_result(call, result) : request->odd.propagate(call);
  call.reply.integer(static_cast<std::int64_t>(result.size()));
}

void zunion(Call& call) { reply_zset_result(call, ZsetOperation::kUnion); }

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

void zunionstore(Call& call) { store_zset_result(call, ZsetOperation::kUnion, KeyEvent::kZunionstore); }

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

void zinter(Call& call) { reply_zset_result(call, ZsetOperation::kInter); }

constexpr CommandSpec kZinter = kZunion.variant({
    .name = "ZINTER",
    .summary = "Returns the members that several sorted sets have in common, with aggregated scores.",
    .complexity =
        "O(N*K+M*log(M)), N being the size of the smallest of K sorted sets and M the number of members returned",
    .handler = zinter,
});

void zinterstore(Call& call) { store_zset_result(call, ZsetOperation::kInter, KeyEvent::kZinterstore); }

constexpr CommandSpec kZinterstore = kZunionstore.variant({
    .name = "ZINTERSTORE",
    .summary = "Stores the intersection of sorted sets, with aggregated scores, as one sorted set.",
    .complexity =
        "O(N*K+M*log(M)), N being the size of the smallest of K sorted sets and M the number of members stored",
    .handler = zinterstore,
});

void zdiff(Call& call) { reply_zset_result(call, ZsetOperation::kDiff); }

constexpr ArgSpec kZdiffArgs[] = {int_arg("numkeys"), multiple(key_arg()),
                                  optional(word_arg("withscores", "WITHSCORES"))};
constexpr CommandSpec kZdiff = kZunion.variant({
    .name = "ZDIFF",
    .summary = "Returns the members of the first sorted set that none of the others has.",
    .args = kZdiffArgs,
    .handler = zdiff,
});

void zdiffstore(Call& call) { store_zset_result(call, ZsetOperation::kDiff, KeyEvent::kZdiffstore); }

constexpr ArgSpec kZdiffstoreArgs[] = {key_arg("destination"), int_arg("numkeys"),
                                       multiple(key_arg("key", 1))};
constexpr CommandSpec kZdiffstore = kZunionstore.variant({
    .name = "ZDIFFSTORE",
    .summary = "Stores the members of the first sorted set that none of the others has as one sorted set.",
    .since = "6.2.0",
    .args = kZdiffstoreArgs,
    .handler = zdiffstore,
});

void zintercard(Call& call) {
  auto request = read_zset_request(call, 1, {.operation = ZsetOperation::kInter, .counts = true});
  if (!request) return;
  std::size_t count = 0;
  intersect_zsets(*request, [&](std::string_view, double) { return ++count != request->limit; });
  call.reply.integer(static_cast<std::int64_t>(count));
}

constexpr ArgSpec kZintercardArgs[] = {int_arg("numkeys"), multiple(key_arg()),
                                       optional(int_arg("limit", "LIMIT"))};
constexpr CommandSpec kZintercard = kZunion.variant({
    .name = "ZINTERCARD",
    .summary = "Counts the members that several sorted sets have in common.",
    .complexity = "O(N*K), N being the size of the smallest of K sorted sets",
    .since = "7.0.0",
    .args = kZintercardArgs,
    .handler = zintercard,
});

}  // namespace

SpecList zset_algebra_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kZunion, &kZunionstore, &kZinter,    &kZinterstore,
                                                  &kZdiff,  &kZdiffstore,  &kZintercard};
  return kSpecs;
}

}  // namespace skein
