// Implements ZUNION, ZINTER, ZDIFF, their STORE forms, and ZINTERCARD. An input may also be a plain set,
// whose members have the score 1.
#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "family.h"

#include <skein/command/handling/stored_zset.h>
#include <skein/command/table/grammar.h>
#include <skein/keyspace/set_algebra.h>

namespace skein {

namespace {

struct ZsetRequest {
  std::vector<SetOperand> sources;
  Aggregate aggregate = Aggregate::kSum;
  bool with_scores = false;
  bool has_aggregate_count = false;  // True with AGGREGATE COUNT, which older replicas would reject.
  std::size_t limit = 0;             // ZINTERCARD's LIMIT, or 0 for no limit.
  NonstandardFloats odd;
};

// Identifies the command variant, which determines the options that it accepts.
struct ZsetCommandKind {
  SetOperation operation;
  bool stores = false;
  bool counts = false;
};

// Parses one weight per input key, starting at argument `at`. Replies with an error and returns false if one
// is invalid.
bool read_weights(Call& call, std::size_t at, ZsetRequest& request) {
  for (SetOperand& source : request.sources) {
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
  const bool has_scores = kind.operation != SetOperation::kDiff && !kind.counts;
  while (at < call.size()) {
    const std::size_t left = call.size() - at;
    if (has_scores && left > request.sources.size() && call.is_word(at, "weights")) {
      if (!read_weights(call, at + 1, request)) return false;
      at += 1 + request.sources.size();
    } else if (has_scores && left > 1 && call.is_word(at, "aggregate")) {
      if (call.is_word(at + 1, "count")) {
        request.aggregate = Aggregate::kCount;
        request.has_aggregate_count = true;
      } else if (call.is_word(at + 1, "sum")) {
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
  request.sources.reserve(static_cast<std::size_t>(*keys));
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

SetAlgebra algebra_of(const Call& call, SetOperation operation, ZsetRequest& request) {
  return {operation, std::move(request.sources), call.db().value_rules().hash_seed, request.aggregate};
}

void reply_zset_result(Call& call, SetOperation operation) {
  auto request = read_zset_request(call, 1, {.operation = operation});
  if (!request) return;
  SetAlgebra algebra = algebra_of(call, operation, *request);
  std::vector<ScoredMember> result = algebra.members();
  sort_members(result);
  reply_members_header(call, request->with_scores, result.size());
  for (const ScoredMember& one : result) reply_member(call, request->with_scores, one.member, one.score);
}

void store_zset_result(Call& call, SetOperation operation, KeyEvent event) {
  auto request = read_zset_request(call, 2, {.operation = operation, .stores = true});
  if (!request) return;
  const KeyRef target = call.key(1);
  SetAlgebra algebra = algebra_of(call, operation, *request);
  std::vector<ScoredMember> members = algebra.members();
  const std::size_t size = members.size();
  // Members that are propagated need a copy, because the destination may be the input that holds them.
  StringArena arena;
  std::vector<ScoredMember> result;
  if (request->has_aggregate_count && call.effects != nullptr) {
    for (const ScoredMember& one : members) result.push_back({one.score, arena.add(one.member)});
  }
  OwnedEntry entry(create_zset(target.bytes, std::move(members), call.db().value_rules()));
  if (store_value(call, target, std::move(entry), event))
    request->has_aggregate_count ? propagate_zset(call, target.bytes, result) : request->odd.propagate(call);
  call.reply.integer(static_cast<std::int64_t>(size));
}

void zunion(Call& call) { reply_zset_result(call, SetOperation::kUnion); }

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

void zunionstore(Call& call) { store_zset_result(call, SetOperation::kUnion, KeyEvent::kZunionstore); }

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

void zinter(Call& call) { reply_zset_result(call, SetOperation::kInter); }

constexpr CommandSpec kZinter = kZunion.variant({
    .name = "ZINTER",
    .summary = "Returns the members that several sorted sets have in common, with aggregated scores.",
    .complexity =
        "O(N*K+M*log(M)), N being the size of the smallest of K sorted sets and M the number of members returned",
    .handler = zinter,
});

void zinterstore(Call& call) { store_zset_result(call, SetOperation::kInter, KeyEvent::kZinterstore); }

constexpr CommandSpec kZinterstore = kZunionstore.variant({
    .name = "ZINTERSTORE",
    .summary = "Stores the intersection of sorted sets, with aggregated scores, as one sorted set.",
    .complexity =
        "O(N*K+M*log(M)), N being the size of the smallest of K sorted sets and M the number of members stored",
    .handler = zinterstore,
});

void zdiff(Call& call) { reply_zset_result(call, SetOperation::kDiff); }

constexpr ArgSpec kZdiffArgs[] = {int_arg("numkeys"), multiple(key_arg()),
                                  optional(word_arg("withscores", "WITHSCORES"))};
constexpr CommandSpec kZdiff = kZunion.variant({
    .name = "ZDIFF",
    .summary = "Returns the members of the first sorted set that none of the others has.",
    .args = kZdiffArgs,
    .handler = zdiff,
});

void zdiffstore(Call& call) { store_zset_result(call, SetOperation::kDiff, KeyEvent::kZdiffstore); }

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
  auto request = read_zset_request(call, 1, {.operation = SetOperation::kInter, .counts = true});
  if (!request) return;
  const std::size_t limit = request->limit == 0 ? SIZE_MAX : request->limit;
  const std::size_t count = algebra_of(call, SetOperation::kInter, *request).count(limit);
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
