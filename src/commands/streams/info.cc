// Implements XINFO STREAM, XINFO GROUPS and XINFO CONSUMERS.
#include <skein/command/handling/help.h>
#include <skein/command/handling/typed_key.h>

#include "family.h"

namespace skein {

namespace {

const Entry* require_stream_to_read(Call& call) {
  return read_typed(call, call.key(2), ValueType::kStream, [&] { call.reply.error(errors::kNoSuchKey); });
}

void xinfo_field(Call& call, std::string_view name, std::size_t value) {
  call.reply.bulk(name);
  call.reply.integer(static_cast<std::int64_t>(value));
}
void xinfo_field(Call& call, std::string_view name, StreamId id) {
  call.reply.bulk(name);
  call.reply.bulk(StreamIdText(id));
}
template <typename Number>
void xinfo_nullable_field(Call& call, std::string_view name, std::optional<Number> value) {
  call.reply.bulk(name);
  value ? call.reply.integer(static_cast<std::int64_t>(*value)) : call.reply.null();
}

void xinfo_consumers(Call& call) {
  const Entry* entry = require_stream_to_read(call);
  if (entry == nullptr) return;
  const StreamGroup* group = require_group_of(call, *entry);
  if (group == nullptr) return;
  const bool shows_activity = call.compat().shows_consumer_activity;
  const auto age_of = [&](UnixMillis time) {
    return std::max<std::int64_t>(call.now.wall.value - time.value, 0);
  };
  call.reply.array(group->count_consumers());
  for (const auto& [name, consumer] : group->consumers()) {
    if (consumer.is_placeholder()) continue;
    call.reply.map(shows_activity ? 4 : 3);
    call.reply.bulk("name");
    call.reply.bulk(name);
    xinfo_field(call, "pending", consumer.pending.size());
    xinfo_field(call, "idle", static_cast<std::size_t>(age_of(consumer.seen)));
    if (!shows_activity) continue;
    call.reply.bulk("inactive");
    call.reply.integer(consumer.active.value < 0 ? -1 : age_of(consumer.active));
  }
}

constexpr CommandSpec kXinfoConsumers{
    .name = "CONSUMERS",
    .summary = "Lists the consumers of a group.",
    .complexity = "O(N), N being their number",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = exactly(4),
    .flags = flag::kReadOnly,
    .acl_also = category::kStream,
    .keys = {key_at(2, key_use::kReadOnly | key_use::kAccess)},
    .args = kGroupArgs,
    .tips = {"nondeterministic_output"},
    .handler = xinfo_consumers,
};

void xinfo_groups(Call& call) {
  const Entry* entry = require_stream_to_read(call);
  if (entry == nullptr) return;
  const Stream& stream = stream_of(*entry);
  call.reply.array(stream.groups().size());
  for (const auto& [name, group] : stream.groups()) {
    call.reply.map(6);
    call.reply.bulk("name");
    call.reply.bulk(name);
    xinfo_field(call, "consumers", group.count_consumers());
    xinfo_field(call, "pending", group.pending().size());
    xinfo_field(call, "last-delivered-id", group.last_id);
    xinfo_nullable_field(call, "entries-read", group.entries_read);
    xinfo_field(call, "lag", stream.lag_of(group));
  }
}

constexpr HistoryEntry kXinfoGroupsHistory[] = {{"7.0.0", "The fields `entries-read` and `lag`."}};
constexpr CommandSpec kXinfoGroups{
    .name = "GROUPS",
    .summary = "Lists the groups of a stream.",
    .complexity =
        "O(N*M), N being their number and M a hundredth of the entries between a group and the nearer end",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = exactly(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kStream,
    .keys = {key_at(2, key_use::kReadOnly | key_use::kAccess)},
    .args = kKeyOnly,
    .history = kXinfoGroupsHistory,
    .handler = xinfo_groups,
};

void reply_consumer(Call& call, const StreamGroup& group, const StreamConsumer& consumer, std::size_t limit) {
  const bool shows_activity = call.compat().shows_consumer_activity;
  call.reply.map(shows_activity ? 5 : 4);
  call.reply.bulk("name");
  call.reply.bulk(consumer.name);
  xinfo_field(call, "seen-time", static_cast<std::size_t>(consumer.seen.value));
  if (shows_activity) xinfo_nullable_field(call, "active-time", std::optional(consumer.active.value));
  xinfo_field(call, "pel-count", consumer.pending.size());
  call.reply.bulk("pending");
  std::size_t left = std::min(consumer.pending.size(), limit);
  call.reply.array(left);
  if (left == 0) return;
  consumer.pending.walk({}, [&](const StreamConsumer::PendingId& own) {
    const PendingEntry& entry = *group.pending().at_or_after(own.id);
    call.reply.array(3);
    call.reply.bulk(StreamIdText(entry.id));
    call.reply.integer(entry.delivered.value);
    call.reply.integer(static_cast<std::int64_t>(entry.deliveries));
    return --left > 0;
  });
}

void reply_group(Call& call, const Stream& stream, std::string_view name, const StreamGroup& group,
                 std::size_t limit) {
  call.reply.map(7);
  call.reply.bulk("name");
  call.reply.bulk(name);
  xinfo_field(call, "last-delivered-id", group.last_id);
  xinfo_nullable_field(call, "entries-read", group.entries_read);
  xinfo_field(call, "lag", stream.lag_of(group));
  xinfo_field(call, "pel-count", group.pending().size());
  call.reply.bulk("pending");
  std::size_t left = std::min(group.pending().size(), limit);
  call.reply.array(left);
  if (left > 0) {
    group.pending().walk({}, [&](const PendingEntry& entry) {
      call.reply.array(4);
      call.reply.bulk(StreamIdText(entry.id));
      call.reply.bulk(entry.consumer->name);
      call.reply.integer(entry.delivered.value);
      call.reply.integer(static_cast<std::int64_t>(entry.deliveries));
      return --left > 0;
    });
  }
  call.reply.bulk("consumers");
  call.reply.array(group.count_consumers());
  for (const auto& [_, consumer] : group.consumers()) {
    if (!consumer.is_placeholder()) reply_consumer(call, group, consumer, limit);
  }
}

void reply_edge(Call& call, const Stream& stream, std::string_view name, bool is_last) {
  call.reply.bulk(name);
  bool found = false;
  const auto take = [&](const Stream::Entry& entry) {
    found = true;
    reply_entry(call.reply, entry);
    return false;
  };
  is_last ? stream.walk_back({}, kLastStreamId, take) : stream.walk({}, kLastStreamId, take);
  if (!found) call.reply.null();
}

// Parses "FULL [COUNT count]" and returns the count, where 0 means no limit. Replies with an error and
// returns nullopt on invalid input.
std::optional<std::size_t> read_full(Call& call) {
  constexpr std::size_t kDefaultCount = 10;
  if ((call.size() != 4 && call.size() != 6) || !call.is_word(3, "full") ||
      (call.size() == 6 && !call.is_word(4, "count"))) {
    call.reply.error(errors::unknown_subcommand(errors::shown(call.arg(1), 128), "XINFO"));
    return std::nullopt;
  }
  if (call.size() == 4) return kDefaultCount;
  const auto count = call.integer(5);
  if (!count) return std::nullopt;
  return *count < 0 ? kDefaultCount : static_cast<std::size_t>(*count);
}

void xinfo_stream(Call& call) {
  const Entry* entry = require_stream_to_read(call);
  if (entry == nullptr) return;
  const bool is_full = call.size() > 3;
  const auto count = is_full ? read_full(call) : std::optional<std::size_t>(0);
  if (!count) return;
  const Stream& stream = stream_of(*entry);
  call.reply.map(is_full ? 9 : 10);
  xinfo_field(call, "length", stream.size());
  xinfo_field(call, "radix-tree-keys", stream.nodes());
  // Skein's streams have no radix tree, so this approximates the number that Redis would report.
  xinfo_field(call, "radix-tree-nodes", stream.nodes() + 1);
  xinfo_field(call, "last-generated-id", stream.last_id());
  xinfo_field(call, "max-deleted-entry-id", stream.max_deleted_id());
  xinfo_field(call, "entries-added", stream.entries_added());
  xinfo_field(call, "recorded-first-entry-id", stream.first_id());
  if (!is_full) {
    xinfo_field(call, "groups", stream.groups().size());
    reply_edge(call, stream, "first-entry", false);
    return reply_edge(call, stream, "last-entry", true);
  }
  call.reply.bulk("entries");
  reply_range(call, stream, {}, kLastStreamId, *count);
  call.reply.bulk("groups");
  call.reply.array(stream.groups().size());
  const std::size_t limit = *count != 0 ? *count : SIZE_MAX;
  for (const auto& [name, group] : stream.groups()) reply_group(call, stream, name, group, limit);
}

constexpr ArgSpec kXinfoStreamFull[] = {optional(int_arg("count", "COUNT"))};
constexpr ArgSpec kXinfoStreamArgs[] = {key_arg(), optional(ArgSpec{.name = "full",
                                                                    .type = ArgType::kBlock,
                                                                    .token = "FULL",
                                                                    .arguments = kXinfoStreamFull})};
constexpr HistoryEntry kXinfoStreamHistory[] = {
    {"6.0.0", "The option `FULL`."},
    {"7.0.0",
     "The fields `max-deleted-entry-id`, `entries-added`, `recorded-first-entry-id`, `entries-read` and `lag`."}};
constexpr CommandSpec kXinfoStream{
    .name = "STREAM",
    .summary = "Describes a stream.",
    .complexity = "O(1); with FULL O(N), N being the number of entries returned",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(3),
    .flags = flag::kReadOnly,
    .acl_also = category::kStream,
    .keys = {key_at(2, key_use::kReadOnly | key_use::kAccess)},
    .args = kXinfoStreamArgs,
    .history = kXinfoStreamHistory,
    .handler = xinfo_stream,
};

constexpr CommandSpec kXinfoHelp = help_spec("5.0.0", Group::kStream, category::kStream);

constexpr const CommandSpec* kXinfoSubcommands[] = {&kXinfoConsumers, &kXinfoGroups, &kXinfoHelp,
                                                    &kXinfoStream};
constexpr CommandSpec kXinfo{
    .name = "XINFO",
    .summary = "Describes streams, their groups and consumers.",
    .complexity = "Depends on the subcommand.",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(2),
    .subcommands = kXinfoSubcommands,
};

}  // namespace

SpecList stream_info_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kXinfo};
  return kSpecs;
}

}  // namespace skein
