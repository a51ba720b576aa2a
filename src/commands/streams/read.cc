// Implements XREAD and XREADGROUP. A blocked command is executed again when one of its streams changes.
#include <skein/command/handling/blocking.h>
#include <skein/command/handling/typed_key.h>
#include <skein/command/node_facts.h>
#include <skein/session/waiting_room.h>

#include "family.h"

#include "ids.h"

namespace skein {

namespace {

// The default COUNT for a client that is served after blocking, as in Redis 7.0.
constexpr std::size_t kMostAfterWait = 1000;

struct XreadOptions {
  std::size_t first_key = 0;
  std::size_t streams = 0;
  std::size_t count = 0;          // The maximum number of entries per stream, or 0 for no limit.
  std::optional<MonoTime> until;  // The deadline of the BLOCK option.
  std::size_t group_at = 0;       // The argument index of the group name, or 0 for XREAD.
  bool acknowledges = false;
  std::optional<std::int64_t> claim_idle;  // The CLAIM option's minimum idle time, in milliseconds.
};

// The state of one stream that XREAD or XREADGROUP reads.
struct Asked {
  std::string_view key;
  const Entry* entry = nullptr;
  StreamGroup* group = nullptr;
  StreamId after;
  bool takes_new = false;           // True if XREADGROUP reads undelivered entries (the ID ">").
  bool has_history = false;         // True if XREADGROUP rereads the consumer's pending entries.
  std::vector<StreamId> claimed{};  // The idle entries that CLAIM takes.

  [[nodiscard]] Stream& stream() const { return stream_of(*entry); }
};

std::optional<XreadOptions> read_wish(Call& call, bool is_group) {
  const auto refuse = [&](std::string_view error) {
    call.reply.error(error);
    return std::nullopt;
  };
  XreadOptions wish;
  for (std::size_t i = 1; i < call.size() && wish.first_key == 0; ++i) {
    const std::size_t more = call.size() - i - 1;
    if (more >= 1 && call.is_word(i, "block")) {
      wish.until = read_timeout_millis(call, ++i);
      if (!wish.until) return std::nullopt;
    } else if (more >= 1 && call.is_word(i, "count")) {
      const auto count = call.integer(++i);
      if (!count) return std::nullopt;
      wish.count = static_cast<std::size_t>(std::max<std::int64_t>(*count, 0));
    } else if (more >= 1 && call.is_word(i, "streams")) {
      if (more % 2 != 0)
        return refuse(fmt::format(fmt::runtime(call.compat().unbalanced_streams), call.command.name,
                                  is_group ? '>' : '$'));
      wish.first_key = i + 1;
      wish.streams = more / 2;
    } else if (more >= 2 && call.is_word(i, "group")) {
      if (!is_group)
        return refuse("ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.");
      wish.group_at = i + 1;
      i += 2;
    } else if (more >= 1 && call.is_word(i, "claim")) {
      if (!is_group)
        return refuse("ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.");
      wish.claim_idle = call.integer(++i, "ERR min-idle-time is not an integer or out of range");
      if (!wish.claim_idle) return std::nullopt;
      if (*wish.claim_idle < 0) return refuse("ERR min-idle-time must be a positive integer");
    } else if (call.is_word(i, "noack")) {
      if (!is_group)
        return refuse("ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.");
      wish.acknowledges = true;
    } else {
      return refuse(errors::kSyntax);
    }
  }
  if (wish.first_key == 0) return refuse(errors::kSyntax);
  if (is_group && wish.group_at == 0) return refuse("ERR Missing GROUP option for XREADGROUP");
  return wish;
}

// Returns whether the command was blocked, and now reads only the stream that woke it.
bool serves_ready_key(const Call& call) {
  return call.ready_key != nullptr && !call.compat().blocked_read_restarts;
}

// Looks up the stream and, for XREADGROUP, its consumer group. Returns false after replying with an error.
bool find(Call& call, const XreadOptions& wish, Asked& asked) {
  const bool has_waited = serves_ready_key(call);
  asked.entry = call.db().find(call.db().ref(asked.key), Use::kRead);
  if (has_waited && (asked.entry == nullptr || asked.entry->type() != ValueType::kStream)) {
    asked.entry = nullptr;
    if (wish.group_at != 0) call.reply.error("UNBLOCKED the stream key no longer exists");
    return wish.group_at == 0;
  }
  if (asked.entry != nullptr && !is_of_type(call, *asked.entry, ValueType::kStream)) return false;
  if (wish.group_at == 0) return true;
  const std::string_view name = call.arg(wish.group_at);
  if (asked.entry != nullptr) {
    const auto at = asked.stream().groups().find(name);
    if (at != asked.stream().groups().end()) asked.group = &at->second;
  }
  if (asked.group != nullptr) return true;
  call.reply.error(
      has_waited
          ? std::string("NOGROUP the consumer group this client was blocked on no longer exists")
          : fmt::format("NOGROUP No such key '{}' or consumer group '{}' in XREADGROUP with GROUP option",
                        errors::shown(asked.key), errors::shown(name)));
  return false;
}

// Parses the ID after which to start reading, including "$", "+" and ">". Returns false after replying with
// an error.
bool read_start(Call& call, const XreadOptions& wish, std::size_t position, Asked& asked) {
  const std::string_view given = errors::shown(call.arg(position));
  if (given == "$" || given == "+") {
    if (wish.group_at != 0) {
      call.reply.error(fmt::format(
          "ERR The {0} ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer "
          "by specifying a proper ID, or use the > ID to get new messages. The {0} ID would just return an empty result "
          "set.",
          given));
      return false;
    }
    if (asked.entry == nullptr) return true;
    const Stream& stream = asked.stream();
    asked.after = given == "+" && stream.size() != 0 ? previous_of(stream.newest_id()).value_or(StreamId{})
                                                     : stream.last_id();
    return true;
  }
  if (given == ">") {
    if (wish.group_at == 0) {
      call.reply.error(
          "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.");
      return false;
    }
    return asked.takes_new = true;
  }
  const auto id = read_stream_id(call, position);
  if (id) asked.after = *id;
  // XREADGROUP treats the maximum ID like ">".
  asked.takes_new = wish.group_at != 0 && id == kLastStreamId;
  asked.has_history = wish.group_at != 0 && !asked.takes_new;
  return id.has_value();
}

bool has_behind(const Stream& stream, StreamId id) { return stream.size() != 0 && stream.newest_id() > id; }

// Returns up to `most` pending entries that still exist and have been idle for `idle` milliseconds. Entries
// released by XNACK qualify, because their delivery time is 0.
std::vector<StreamId> find_claimable(const Stream& stream, StreamGroup& group, UnixMillis now,
                                     std::int64_t idle, std::size_t most) {
  return group.find_idle({now.value - idle}, most, [&](StreamId id) { return stream.has(id); });
}

// Returns whether this stream belongs in the reply. It must be called just before serving the stream, because
// a command that lists a key twice may already have consumed the new entries.
bool has_something(Call& call, const XreadOptions& wish, Asked& asked) {
  // Count a second keyspace miss, because Redis looks up the key twice.
  if (asked.entry == nullptr) call.db().miss(call.db().ref(asked.key));
  if (asked.takes_new) asked.after = asked.group->last_id;
  if (asked.takes_new && wish.claim_idle) {
    asked.claimed = find_claimable(asked.stream(), *asked.group, call.now.wall, *wish.claim_idle,
                                   wish.count != 0 ? wish.count : SIZE_MAX);
  }
  if (asked.has_history || !asked.claimed.empty()) return true;
  return asked.entry != nullptr && has_behind(asked.stream(), asked.after);
}

// The reply for one stream. A pending entry that was deleted from the stream has only its ID.
struct Answer {
  struct Part {
    StreamId id;
    std::optional<Stream::Entry> entry;
    // For CLAIM: the idle time and the number of deliveries before this one.
    std::int64_t idle = 0;
    std::uint64_t deliveries = 0;
  };
  const Asked* asked;
  std::vector<Part> parts;  // Used only by XREADGROUP. XREAD replies directly from the stream.
};

std::vector<Answer::Part> read_new(const XreadOptions& wish, const Asked& asked) {
  std::vector<Answer::Part> parts;
  const std::size_t most = wish.count != 0 ? wish.count - asked.claimed.size() : SIZE_MAX;
  if (most == 0 || !has_behind(asked.stream(), asked.after)) return parts;
  asked.stream().walk(next_of(asked.after).value_or(kLastStreamId), kLastStreamId,
                      [&](const Stream::Entry& entry) {
                        parts.push_back({entry.id(), entry});
                        return parts.size() != most;
                      });
  return parts;
}

// Redelivers the consumer's pending entries, and updates their delivery times and counts.
std::vector<Answer::Part> read_history(Call& call, const XreadOptions& wish, const Asked& asked,
                                       const StreamConsumer& consumer) {
  std::vector<Answer::Part> parts;
  const auto from = next_of(asked.after);
  if (!from) return parts;
  consumer.pending.walk(*from, [&](const StreamConsumer::Own& own) {
    parts.push_back({own.id, std::nullopt});
    return parts.size() != wish.count;
  });
  ClaimPropagator claims(call, asked.key, call.arg(wish.group_at), *asked.group);
  for (Answer::Part& part : parts) {
    asked.stream().walk(part.id, part.id, [&](const Stream::Entry& entry) {
      part.entry = entry;
      return false;
    });
    if (!part.entry) continue;
    PendingEntry& pending = *asked.group->find_pending(part.id);
    asked.group->set_delivered(pending, call.now.wall);
    pending.deliveries = one_more_delivery(pending);
    claims.add(pending);
  }
  claims.finish();
  return parts;
}

std::vector<Answer::Part> claim_idle_entries(Call& call, const XreadOptions& wish, const Asked& asked,
                                             StreamConsumer& consumer) {
  StreamGroup& group = *asked.group;
  ClaimPropagator claims(call, asked.key, call.arg(wish.group_at), group);
  std::vector<Answer::Part> parts;
  for (const StreamId id : asked.claimed) {
    PendingEntry& pending = *group.find_pending(id);
    asked.stream().walk(id, id, [&](const Stream::Entry& entry) {
      parts.push_back({id, entry, call.now.wall.value - pending.delivered.value, pending.deliveries});
      return false;
    });
    group.hand_over(pending, consumer);
    group.set_delivered(pending, call.now.wall);
    pending.deliveries = one_more_delivery(pending);
    claims.add(pending);
    consumer.active = call.now.wall;
  }
  claims.finish();
  return parts;
}

void deliver(Call& call, const XreadOptions& wish, const Asked& asked, StreamConsumer& consumer,
             const std::vector<Answer::Part>& parts) {
  StreamGroup& group = *asked.group;
  const std::string_view name = call.arg(wish.group_at);
  ClaimPropagator claims(call, asked.key, name, group);
  for (const Answer::Part& part : parts) {
    asked.stream().advance(group, part.id, call.compat().recounts_entries_read);
    if (wish.acknowledges) continue;
    const PendingEntry fresh{.id = part.id, .consumer = &consumer, .delivered = call.now.wall};
    // The entry may already be pending if XGROUP SETID has moved the group backwards.
    if (PendingEntry* old = group.find_pending(part.id)) {
      group.hand_over(*old, consumer);
      group.set_delivered(*old, fresh.delivered);
      old->deliveries = fresh.deliveries;
    } else {
      group.add_pending(fresh);
    }
    claims.add(fresh);
    consumer.active = call.now.wall;
  }
  claims.finish();
  if (!parts.empty()) tell_progress(call, asked.key, name, group);
}

Answer answer_of(Call& call, const XreadOptions& wish, const Asked& asked) {
  if (asked.group == nullptr) return {&asked, {}};
  bool is_new = false;
  const std::string_view name = call.arg(wish.group_at + 1);
  StreamConsumer& consumer = consumer_of(call, asked.key, *asked.group, name, is_new);
  // Propagate the new consumer explicitly if no XCLAIM will create it on the replicas.
  if (is_new && (asked.has_history || wish.acknowledges))
    tell_new_consumer(call, asked.key, call.arg(wish.group_at), name);
  call.db().count_changes(1);
  if (asked.has_history) return {&asked, read_history(call, wish, asked, consumer)};
  const auto claimed = claim_idle_entries(call, wish, asked, consumer);
  auto parts = read_new(wish, asked);
  deliver(call, wish, asked, consumer, parts);
  parts.insert(parts.begin(), claimed.begin(), claimed.end());
  return {&asked, std::move(parts)};
}

void reply_parts(ReplyWriter& reply, const std::vector<Answer::Part>& parts, bool with_claim_data) {
  reply.array(parts.size());
  for (const Answer::Part& part : parts) {
    if (part.entry) {
      reply_entry(reply, *part.entry, with_claim_data ? 2 : 0);
      if (!with_claim_data) continue;
      reply.integer(part.idle);
      reply.integer(static_cast<std::int64_t>(part.deliveries));
      continue;
    }
    reply.array(2);
    reply.bulk(StreamIdText(part.id));
    reply.null_array();
  }
}

void reply_answers(Call& call, const XreadOptions& wish, std::span<const Answer> answers) {
  const bool is_flat = call.reply.protocol() == 2;
  is_flat ? call.reply.array(answers.size()) : call.reply.map(answers.size());
  for (const Answer& answer : answers) {
    const Asked& asked = *answer.asked;
    if (is_flat) call.reply.array(2);
    call.reply.bulk(asked.key);
    if (asked.group != nullptr) {
      reply_parts(call.reply, answer.parts, asked.takes_new && wish.claim_idle);
    } else {
      reply_range(call, asked.stream(), next_of(asked.after).value_or(kLastStreamId), kLastStreamId,
                  wish.count);
    }
  }
}

// Returns whether to wake a blocked XREADGROUP: its group has new or claimable entries, or has been
// destroyed.
bool has_some_for(Stream& stream, std::string_view name, UnixMillis now,
                  std::optional<std::int64_t> claim_idle) {
  const auto group = stream.groups().find(name);
  return group == stream.groups().end() || has_behind(stream, group->second.last_id) ||
         (claim_idle && !find_claimable(stream, group->second, now, *claim_idle, 1).empty());
}

// Blocks the client. "$" and "+" are replaced with the stream's current last ID, so that the command finds
// the new entries when it runs again.
void wait(Call& call, const XreadOptions& wish, std::span<const Asked> all) {
  const auto loss = wish.group_at != 0 ? KeyLoss::kEndsWait : KeyLoss::kWaitsOn;
  SuspendedCall* const waiting =
      wait_for_keys(call, ValueType::kStream, call.arguments.subspan(wish.first_key, wish.streams),
                    *wish.until, loss);
  if (waiting == nullptr) return;
  if (wish.group_at != 0) {
    waiting->wanted_keys->has_some = [group = std::string(call.arg(wish.group_at)), idle = wish.claim_idle,
                                      &facts = call.node.facts](const Entry& entry) {
      return has_some_for(stream_of(entry), group, facts.now.wall, idle);
    };
    if (wish.claim_idle) call.node.waiting.keys().poll(*waiting);
    return;
  }
  for (std::size_t i = 0; i < all.size(); ++i) {
    std::string& id = waiting->call.arguments[wish.first_key + wish.streams + i];
    if (id == "$" || id == "+") id = std::string_view(StreamIdText(all[i].after));
  }
}

void read(Call& call, bool is_group) {
  auto wish = read_wish(call, is_group);
  if (!wish) return;
  const bool only_ready_key = serves_ready_key(call);
  if (only_ready_key && wish->count == 0) wish->count = kMostAfterWait;
  std::vector<Asked> all;
  for (std::size_t i = 0; i < wish->streams; ++i) {
    const std::size_t at = wish->first_key + i;
    if (only_ready_key && !concerns(call, call.arg(at))) continue;
    // If a blocked command lists the same stream twice, serve it only once.
    if (only_ready_key && !all.empty()) break;
    Asked& asked = all.emplace_back(Asked{.key = call.arg(at)});
    if (!find(call, *wish, asked) || !read_start(call, *wish, at + wish->streams, asked)) return;
  }
  std::vector<Answer> answers;
  for (Asked& asked : all) {
    if (has_something(call, *wish, asked)) {
      answers.push_back(answer_of(call, *wish, asked));
    } else if (asked.group != nullptr) {
      touch_idle_consumer(call, asked.key, call.arg(wish->group_at), *asked.group,
                          call.arg(wish->group_at + 1));
    }
  }
  // XREADGROUP itself is not propagated, because its changes were already sent as XCLAIM and XGROUP commands.
  if (is_group) call.propagate_nothing();
  if (!answers.empty()) {
    reply_answers(call, *wish, answers);
  } else if (wish->until) {
    wait(call, *wish, all);
  } else {
    call.reply.null_array();
  }
}

// Returns the argument index of STREAMS, or 0 if an earlier option is unknown or the keys and IDs are
// unbalanced.
std::size_t find_streams(std::span<const std::string_view> arguments) {
  std::size_t at = 1;
  while (at < arguments.size() && !equals_ignore_case(arguments[at], "streams")) {
    const std::string_view option = arguments[at];
    if (equals_ignore_case(option, "block") || equals_ignore_case(option, "count") ||
        equals_ignore_case(option, "claim")) {
      at += 2;
    } else if (equals_ignore_case(option, "group")) {
      at += 3;
    } else if (equals_ignore_case(option, "noack")) {
      ++at;
    } else {
      return 0;
    }
  }
  return at + 1 >= arguments.size() || (arguments.size() - at - 1) % 2 != 0 ? 0 : at;
}

bool names_no_streams(std::span<const std::string_view> arguments) { return find_streams(arguments) == 0; }

// Finds XREADGROUP's keys by parsing its options. A plain keyword search would go wrong if a group or
// consumer is named STREAMS.
bool find_group_keys(std::span<const std::string_view> arguments, std::vector<FoundKey>& keys) {
  const std::size_t at = find_streams(arguments);
  if (at == 0) return false;
  for (std::size_t i = 0; i < (arguments.size() - at - 1) / 2; ++i)
    keys.push_back({at + 1 + i, key_use::kReadOnly | key_use::kAccess});
  return true;
}

void xread(Call& call) { read(call, false); }

constexpr ArgSpec kXreadStreams[] = {multiple(key_arg()), multiple(text_arg("id"))};
constexpr ArgSpec kXreadArgs[] = {
    optional(int_arg("count", "COUNT")), optional(int_arg("milliseconds", "BLOCK")),
    ArgSpec{.name = "streams", .type = ArgType::kBlock, .token = "STREAMS", .arguments = kXreadStreams}};
constexpr CommandSpec kXread{
    .name = "XREAD",
    .summary =
        "Returns the entries of several streams that are newer than given ids; blocks if there are none.",
    .complexity = "O(N), N being the number of entries returned",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(4),
    .flags = flag::kReadOnly | flag::kBlocking,
    .acl_also = category::kStream,
    .keys = {KeySpec{.use = key_use::kReadOnly | key_use::kAccess,
                     .search = KeySpec::Search::kKeyword,
                     .index = 1,
                     .keyword = "STREAMS",
                     .last = -1,
                     .step = 1,
                     .limit = 2}},
    .args = kXreadArgs,
    .handler = xread,
    .names_no_keys = names_no_streams,
    .unroutable = {},
};

void xreadgroup(Call& call) { read(call, true); }

constexpr ArgSpec kXreadgroupGroupConsumer[] = {text_arg("group"), text_arg("consumer")};
constexpr ArgSpec kXreadgroupArgs[] = {
    ArgSpec{.name = "group_consumer",
            .type = ArgType::kBlock,
            .token = "GROUP",
            .arguments = kXreadgroupGroupConsumer},
    optional(int_arg("count", "COUNT")),
    optional(int_arg("milliseconds", "BLOCK")),
    optional(since("8.4.0", int_arg("min-idle-time", "CLAIM"))),
    optional(word_arg("noack", "NOACK")),
    ArgSpec{.name = "streams", .type = ArgType::kBlock, .token = "STREAMS", .arguments = kXreadStreams}};
constexpr CommandSpec kXreadgroup{
    .name = "XREADGROUP",
    .summary = "Reads new or pending stream entries as a member of a consumer group.",
    .complexity = "O(N), N being the number of entries returned",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(7),
    .flags = flag::kWrite | flag::kBlocking,
    .acl_also = category::kStream,
    .keys = {KeySpec{.use = key_use::kReadOnly | key_use::kAccess,
                     .search = KeySpec::Search::kKeyword,
                     .index = 4,
                     .keyword = "STREAMS",
                     .last = -1,
                     .step = 1,
                     .limit = 2}},
    .args = kXreadgroupArgs,
    .handler = xreadgroup,
    .find_movable_keys = find_group_keys,
    .names_no_keys = names_no_streams,
    .unroutable = {},
};

}  // namespace

SpecList stream_read_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kXread, &kXreadgroup};
  return kSpecs;
}

}  // namespace skein
