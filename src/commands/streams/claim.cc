// Implements XACK, XPENDING, XCLAIM and XAUTOCLAIM, and propagates consumer group changes to replicas.
#include "family.h"

#include <skein/command/handling/options.h>

#include "ids.h"

namespace skein {

void ClaimPropagator::add(const PendingEntry& entry) {
  if (call_.effects == nullptr) return call_.propagate_nothing();
  // The maximum number of IDs in one propagated XCLAIM.
  constexpr std::size_t kMaxIds = 1000;
  const bool fits_batch = entry.consumer == batch_first_.consumer &&
                          entry.delivered == batch_first_.delivered &&
                          entry.deliveries == batch_first_.deliveries && ids_.size() < kMaxIds;
  if (!ids_.empty() && !fits_batch) finish();
  if (ids_.empty()) batch_first_ = entry;
  ids_.emplace_back(entry.id);
}

void ClaimPropagator::finish() {
  if (ids_.empty()) return;
  const Digits time(batch_first_.delivered.value);
  const Digits deliveries(static_cast<std::int64_t>(batch_first_.deliveries));
  const StreamIdText last(group_.last_id);
  std::vector<std::string_view> args{"XCLAIM", key_, group_name_, batch_first_.consumer->name, "0"};
  args.insert(args.end(), ids_.begin(), ids_.end());
  args.insert(args.end(), {"TIME", time, "RETRYCOUNT", deliveries, "FORCE", "JUSTID", "LASTID", last});
  call_.propagate(args);
  ids_.clear();
}

void propagate_group_position(Call& call, std::string_view key, std::string_view group_name,
                              const StreamGroup& group) {
  if (call.effects == nullptr) return call.propagate_nothing();
  const StreamIdText last(group.last_id);
  const Digits read(group.entries_read ? static_cast<std::int64_t>(*group.entries_read) : -1);
  call.propagate({"XGROUP", "SETID", key, group_name, last, "ENTRIESREAD", read});
}

void propagate_new_consumer(Call& call, std::string_view key, std::string_view group,
                            std::string_view consumer) {
  call.propagate({"XGROUP", "CREATECONSUMER", key, group, consumer});
}

namespace {

std::optional<std::int64_t> read_idle(Call& call, std::string_view refusal) {
  const auto idle = call.integer(4, refusal);
  return idle ? std::optional(std::max<std::int64_t>(*idle, 0)) : std::nullopt;
}

void xack(Call& call) {
  const auto at = find_group(call, 1, 2);
  if (!at) return;
  if (at->group == nullptr) return call.reply.integer(0);
  std::vector<StreamId> ids;
  if (!read_stream_ids(call, 3, ids)) return;
  std::size_t removed = 0;
  GroupChange change(call, call.key(1), *at->entry, call.arg(2));
  for (const StreamId id : ids) removed += change.group().acknowledge(id) ? 1 : 0;
  change.count(removed);
  call.reply.integer(static_cast<std::int64_t>(removed));
}

constexpr ArgSpec kXackArgs[] = {key_arg(), text_arg("group"), multiple(text_arg("id"))};
constexpr CommandSpec kXack{
    .name = "XACK",
    .summary = "Acknowledges entries delivered to a consumer group.",
    .complexity = "O(N), N being the number of ids given",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kStream,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
    .args = kXackArgs,
    .handler = xack,
};

void reply_summary(Call& call, const StreamGroup& group) {
  call.reply.array(4);
  call.reply.integer(static_cast<std::int64_t>(group.pending().size()));
  if (group.pending().empty()) {
    call.reply.null();
    call.reply.null();
    return call.reply.null_array();
  }
  call.reply.bulk(StreamIdText(group.pending().front().id));
  call.reply.bulk(StreamIdText(group.pending().back().id));
  const auto has_pending = [](const auto& named) {
    return !named.second.pending.empty() && !named.second.is_placeholder();
  };
  const auto& consumers = group.consumers();
  call.reply.array(static_cast<std::size_t>(std::count_if(consumers.begin(), consumers.end(), has_pending)));
  for (const auto& named : consumers) {
    if (!has_pending(named)) continue;
    call.reply.array(2);
    call.reply.bulk(named.first);
    call.reply.bulk_integer(static_cast<std::int64_t>(named.second.pending.size()));
  }
}

struct PendingRange {
  StreamId from;
  StreamId to;
  std::size_t count = 0;
  std::int64_t idle = 0;
  std::size_t consumer_at = 0;  // The argument index of the consumer name, or 0 for all consumers.
};

std::optional<PendingRange> read_pending_range(Call& call) {
  PendingRange range;
  std::size_t at = 3;
  if (call.is_word(3, "idle")) {
    const auto idle = call.integer(4);
    if (!idle) return std::nullopt;
    if (call.size() < 8) {
      call.reply.error(errors::kSyntax);
      return std::nullopt;
    }
    range.idle = *idle;
    at = 5;
  }
  const auto count = call.integer(at + 2);
  const auto from = count ? read_range_start(call, at) : std::nullopt;
  const auto to = from ? read_range_end(call, at + 1) : std::nullopt;
  if (!to) return std::nullopt;
  range.from = *from;
  range.to = *to;
  range.count = static_cast<std::size_t>(std::max<std::int64_t>(*count, 0));
  if (at + 3 < call.size()) range.consumer_at = at + 3;
  return range;
}

void xpending(Call& call) {
  const bool is_summary = call.size() == 3;
  if (!is_summary && (call.size() < 6 || call.size() > 9)) return call.reply.error(errors::kSyntax);
  std::optional<PendingRange> range;
  if (!is_summary) {
    range = read_pending_range(call);
    if (!range) return;
  }
  const auto at = require_group(call, 1, 2);
  if (!at) return;
  if (is_summary) return reply_summary(call, *at->group);

  std::vector<PendingEntry> found;
  const auto take = [&](const PendingEntry& entry) {
    if (entry.id > range->to || found.size() == range->count) return false;
    if (entry.has_idled(range->idle, call.now.wall)) found.push_back(entry);
    return true;
  };
  if (range->consumer_at == 0) {
    at->group->pending().walk(range->from, take);
  } else if (const StreamConsumer* consumer = at->group->find_consumer(call.arg(range->consumer_at));
             consumer != nullptr && !consumer->is_placeholder()) {
    consumer->pending.walk(range->from, [&](const StreamConsumer::PendingId& own) {
      return take(*at->group->find_pending(own.id));
    });
  }
  call.reply.array(found.size());
  for (const PendingEntry& entry : found) {
    call.reply.array(4);
    call.reply.bulk(StreamIdText(entry.id));
    call.reply.bulk(entry.consumer->name);
    const std::int64_t idle = std::max<std::int64_t>(call.now.wall.value - entry.delivered.value, 0);
    call.reply.integer(entry.consumer->is_placeholder() ? -1 : idle);
    call.reply.integer(static_cast<std::int64_t>(entry.deliveries));
  }
}

constexpr ArgSpec kXpendingFilters[] = {optional(since("6.2.0", int_arg("min-idle-time", "IDLE"))),
                                        text_arg("start"), text_arg("end"), int_arg("count"),
                                        optional(text_arg("consumer"))};
constexpr ArgSpec kXpendingArgs[] = {key_arg(), text_arg("group"),
                                     optional(block_arg("filters", kXpendingFilters))};
constexpr HistoryEntry kXpendingHistory[] = {{"6.2.0", "The option `IDLE` and open ranges."}};
constexpr CommandSpec kXpending{
    .name = "XPENDING",
    .summary = "Reports a consumer group's unacknowledged entries.",
    .complexity = "O(N), N being the number of entries returned, or of consumers",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kStream,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kXpendingArgs,
    .tips = {"nondeterministic_output"},
    .history = kXpendingHistory,
    .handler = xpending,
};

// Transfers pending entries to a consumer for XCLAIM and XAUTOCLAIM, propagates the changes, and writes the
// reply.
class EntryClaimer {
 public:
  EntryClaimer(Call& call, GroupChange& change)
      : call_(call),
        change_(change),
        stream_(change.stream()),
        group_(change.group()),
        propagator_(call, change) {}

  UnixMillis delivered{};
  std::optional<std::uint64_t> deliveries;  // The RETRYCOUNT option, which overrides the delivery count.
  bool just_id = false;                     // With JUSTID, the delivery count is not incremented.

  // If the entry no longer exists in the stream, removes it from the PEL and returns true.
  bool drop_if_deleted(StreamId id) {
    if (const auto entry = stream_.find(id, &hint_)) {
      found_ = *entry;
      return false;
    }
    if (group_.acknowledge(id)) {
      removed_.push_back(id);
      change_.count(1);
      call_.propagate({"XACK", call_.arg(1), call_.arg(2), StreamIdText(id)});
    }
    return true;
  }
  // Returns the claiming consumer, creating it on first use.
  StreamConsumer& consumer() {
    if (consumer_ != nullptr) return *consumer_;
    // A Skein primary propagates XNACK as an XCLAIM with an empty consumer name and TIME 0.
    if (call_.origin == CallOrigin::kPrimary && call_.arg(3).empty() && delivered == UnixMillis{})
      return group_.placeholder();
    bool is_new = false;
    consumer_ = &change_.touch_consumer(call_.arg(3), is_new);
    consumer_->active = call_.now.wall;
    return *consumer_;
  }
  // Claims the entry that drop_if_deleted() has just found.
  void take(PendingEntry& entry) {
    group_.reassign(entry, consumer());
    group_.set_delivered(entry, delivered);
    entry.deliveries = deliveries.value_or(just_id ? entry.deliveries : one_more_delivery(entry));
    taken_.push_back(found_);
    propagator_.add(entry);
    change_.count(1);
  }
  void finish() {
    propagator_.finish();
    if (empty()) change_.touch_idle_consumer(call_.arg(3));
  }

  [[nodiscard]] bool empty() const { return taken_.empty(); }
  [[nodiscard]] const std::vector<StreamId>& removed() const { return removed_; }
  void reply() const {
    call_.reply.array(taken_.size());
    for (const Stream::Entry& entry : taken_)
      just_id ? call_.reply.bulk(StreamIdText(entry.id())) : reply_entry(call_.reply, entry);
  }

 private:
  Call& call_;
  GroupChange& change_;
  const Stream& stream_;
  StreamGroup& group_;
  StreamConsumer* consumer_ = nullptr;
  ClaimPropagator propagator_;
  Stream::Hint hint_;
  Stream::Entry found_;
  std::vector<Stream::Entry> taken_;
  std::vector<StreamId> removed_;
};

struct XclaimOptions {
  std::vector<StreamId> ids;
  std::int64_t idle = 0;
  std::int64_t delivered = 0;
  std::optional<std::uint64_t> deliveries;
  bool force = false;  // With FORCE, entries that are not in the PEL are added to it.
  bool just_id = false;
  StreamId last_id;
};

constexpr ArgSpec kXclaimArgs[] = {key_arg(),
                                   text_arg("group"),
                                   text_arg("consumer"),
                                   text_arg("min-idle-time"),
                                   multiple(text_arg("id")),
                                   optional(int_arg("ms", "IDLE")),
                                   optional(time_arg("unix-time-milliseconds", "TIME")),
                                   optional(int_arg("count", "RETRYCOUNT")),
                                   optional(word_arg("force", "FORCE")),
                                   optional(word_arg("justid", "JUSTID")),
                                   optional(text_arg("id", "LASTID"))};
constexpr OptionTable kClaimOptions(kXclaimArgs);

std::optional<XclaimOptions> read_claim(Call& call) {
  XclaimOptions options{.delivered = call.now.wall.value};
  const auto idle = read_idle(call, "ERR Invalid min-idle-time argument for XCLAIM");
  if (!idle) return std::nullopt;
  options.idle = *idle;
  std::size_t at = 5;
  for (; at < call.size(); ++at) {
    const auto id = parse_stream_id(call.arg(at));
    if (!id) break;
    options.ids.push_back(*id);
  }
  Options given(call, kClaimOptions, at);
  while (given.next()) {
    const std::size_t value = given.value();
    if (given.option() == kClaimOptions["FORCE"]) {
      options.force = true;
    } else if (given.option() == kClaimOptions["JUSTID"]) {
      options.just_id = true;
    } else if (given.option() == kClaimOptions["LASTID"]) {
      const auto id = read_stream_id(call, value);
      if (!id) return std::nullopt;
      options.last_id = *id;
    } else {
      const auto number = parse_int64(call.arg(value));
      if (!number) {
        call.reply.error(fmt::format("ERR Invalid {} option argument for XCLAIM",
                                     kClaimOptions.rows()[given.option()].word));
        return std::nullopt;
      }
      if (given.option() == kClaimOptions["RETRYCOUNT"]) {
        options.deliveries = *number >= 0 ? std::optional(static_cast<std::uint64_t>(*number)) : std::nullopt;
      } else {
        options.delivered = given.option() == kClaimOptions["IDLE"]
                                ? call.now.wall.value - std::max<std::int64_t>(*number, 0)
                                : *number;
      }
    }
  }
  if (given.is_stuck()) {
    call.reply.error(fmt::format("ERR Unrecognized XCLAIM option '{}'", errors::shown(given.word())));
    return std::nullopt;
  }
  // A negative or future delivery time may be due to clock skew, so use the current time instead of failing.
  if (options.delivered < 0 || options.delivered > call.now.wall.value)
    options.delivered = call.now.wall.value;
  return options;
}

void xclaim(Call& call) {
  const auto at = require_group(call, 1, 2);
  if (!at) return;
  const auto options = read_claim(call);
  if (!options) return;
  GroupChange change(call, call.key(1), *at->entry, call.arg(2));
  StreamGroup& group = change.group();
  const bool advances = options->last_id > group.last_id;
  if (advances) group.last_id = options->last_id;
  call.propagate_nothing();
  EntryClaimer claim(call, change);
  claim.delivered = UnixMillis{options->delivered};
  claim.deliveries = options->deliveries;
  claim.just_id = options->just_id;
  for (const StreamId id : options->ids) {
    if (claim.drop_if_deleted(id)) continue;
    PendingEntry* entry = group.find_pending(id);
    if (entry == nullptr && options->force) {
      group.add_pending({.id = id, .consumer = &claim.consumer(), .delivered = call.now.wall});
      entry = group.find_pending(id);
    } else if (entry != nullptr && !entry->has_idled(options->idle, call.now.wall)) {
      continue;
    }
    if (entry != nullptr) claim.take(*entry);
  }
  claim.finish();
  if (advances && claim.empty()) {
    propagate_group_position(call, call.arg(1), call.arg(2), group);
    change.count(1);
  }
  claim.reply();
}

constexpr CommandSpec kXclaim{
    .name = "XCLAIM",
    .summary = "Transfers pending entries to another consumer.",
    .complexity = "O(log N) for each id, N being the entries that the group has not acknowledged",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(6),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kStream,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
    .args = kXclaimArgs,
    .tips = {"nondeterministic_output"},
    .handler = xclaim,
};

constexpr ArgSpec kXautoclaimArgs[] = {key_arg(),
                                       text_arg("group"),
                                       text_arg("consumer"),
                                       text_arg("min-idle-time"),
                                       text_arg("start"),
                                       optional(int_arg("count", "COUNT")),
                                       optional(word_arg("justid", "JUSTID"))};
constexpr OptionTable kAutoclaimOptions(kXautoclaimArgs);

void xautoclaim(Call& call) {
  constexpr std::int64_t kMaxCount = INT64_MAX / 16;
  constexpr std::size_t kAttemptsPerEntry = 10;
  // Look up the key first, so that an expired key is deleted even if the arguments are invalid.
  (void)call.db().find(call.key(1), Use::kCheck);
  const auto idle = read_idle(call, "ERR Invalid min-idle-time argument for XAUTOCLAIM");
  const auto from = idle ? read_range_start(call, 5) : std::nullopt;
  if (!from) return;
  std::size_t count = 100;
  bool just_id = false;
  Options given(call, kAutoclaimOptions, 6);
  while (given.next()) {
    if (given.option() == kAutoclaimOptions["JUSTID"]) {
      just_id = true;
      continue;
    }
    const auto number = parse_int64(call.arg(given.value()));
    if (!number || *number < 1 || *number > kMaxCount) return call.reply.error(errors::kCountTooSmall);
    count = static_cast<std::size_t>(*number);
  }
  if (given.is_refused()) return;
  const auto at = require_group(call, 1, 2);
  if (!at) return;
  GroupChange change(call, call.key(1), *at->entry, call.arg(2));
  StreamGroup& group = change.group();
  call.propagate_nothing();

  EntryClaimer claim(call, change);
  claim.delivered = call.now.wall;
  claim.just_id = just_id;
  std::optional<StreamId> next = from;
  for (std::size_t attempts = count * kAttemptsPerEntry; attempts > 0 && count > 0 && next; --attempts) {
    const PendingEntry* entry = group.pending().at_or_after(*next);
    if (entry == nullptr) break;
    const StreamId id = entry->id;
    next = next_of(id);
    if (claim.drop_if_deleted(id)) {
      --count;
    } else if (entry->has_idled(*idle, call.now.wall)) {
      claim.take(*group.find_pending(id));
      --count;
    }
  }
  claim.finish();
  const PendingEntry* rest = next ? group.pending().at_or_after(*next) : nullptr;
  call.reply.array(3);
  call.reply.bulk(StreamIdText(rest != nullptr ? rest->id : StreamId{}));
  claim.reply();
  call.reply.array(claim.removed().size());
  for (const StreamId id : claim.removed()) call.reply.bulk(StreamIdText(id));
}

constexpr HistoryEntry kXautoclaimHistory[] = {
    {"7.0.0", "What is no longer in the stream goes, and is listed in the reply."}};
constexpr CommandSpec kXautoclaim{
    .name = "XAUTOCLAIM",
    .summary = "Scans for idle pending entries and transfers them to another consumer.",
    .complexity = "O(1) for a bounded COUNT",
    .since = "6.2.0",
    .group = Group::kStream,
    .arity = at_least(6),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kStream,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kDelete)},
    .args = kXautoclaimArgs,
    .tips = {"nondeterministic_output"},
    .history = kXautoclaimHistory,
    .handler = xautoclaim,
};

}  // namespace

SpecList stream_claim_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kXack, &kXpending, &kXclaim, &kXautoclaim};
  return kSpecs;
}

}  // namespace skein
