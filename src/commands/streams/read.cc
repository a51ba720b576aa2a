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
constexpr std::size_t kDefaultCountAfterBlock = 1000;

struct XreadOptions {
  std::size_t first_key = 0;
  std::size_t streams = 0;
  std::size_t count = 0;          // The maximum number of entries per stream, or 0 for no limit.
  std::optional<MonoTime> until;  // The deadline of the BLOCK option.
  std::size_t group_at = 0;       // The argument index of the group name, or 0 for XREAD.
  bool no_ack = false;
  std::optional<std::int64_t> claim_idle;  // The CLAIM option's minimum idle time, in milliseconds.
};

// The state of one stream that XREAD or XREADGROUP reads.
struct StreamQuery {
  std::string_view key;
  const Entry* entry = nullptr;
  const StreamGroup* group = nullptr;
  StreamId after;
  bool reads_new = false;           // True if XREADGROUP reads undelivered entries (the ID ">").
  bool reads_history = false;       // True if XREADGROUP rereads the consumer's pending entries.
  std::vector<StreamId> claimed{};  // The idle entries that CLAIM takes.

  [[nodiscard]] const Stream& stream() const { return stream_of(*entry); }
};

std::optional<XreadOptions> read_xread_options(Call& call, bool is_group) {
  const auto refuse = [&](std::string_view error) {
    call.reply.error(error);
    return std::nullopt;
  };
  XreadOptions options;
  for (std::size_t i = 1; i < call.size() && options.first_key == 0; ++i) {
    const std::size_t more = call.size() - i - 1;
    if (more >= 1 && call.is_word(i, "block")) {
      options.until = read_timeout_millis(call, ++i);
      if (!options.until) return std::nullopt;
    } else if (more >= 1 && call.is_word(i, "count")) {
      const auto count = call.integer(++i);
      if (!count) return std::nullopt;
      options.count = static_cast<std::size_t>(std::max<std::int64_t>(*count, 0));
    } else if (more >= 1 && call.is_word(i, "streams")) {
      if (more % 2 != 0)
        return refuse(fmt::format(fmt::runtime(call.compat().unbalanced_streams), call.command.name,
                                  is_group ? '>' : '$'));
      options.first_key = i + 1;
      options.streams = more / 2;
    } else if (more >= 2 && call.is_word(i, "group")) {
      if (!is_group)
        return refuse("ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead.");
      options.group_at = i + 1;
      i += 2;
    } else if (more >= 1 && call.is_word(i, "claim")) {
      if (!is_group)
        return refuse("ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead.");
      options.claim_idle = call.integer(++i, "ERR min-idle-time is not an integer or out of range");
      if (!options.claim_idle) return std::nullopt;
      if (*options.claim_idle < 0) return refuse("ERR min-idle-time must be a positive integer");
    } else if (call.is_word(i, "noack")) {
      if (!is_group)
        return refuse("ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead.");
      options.no_ack = true;
    } else {
      return refuse(errors::kSyntax);
    }
  }
  if (options.first_key == 0) return refuse(errors::kSyntax);
  if (is_group && options.group_at == 0) return refuse("ERR Missing GROUP option for XREADGROUP");
  return options;
}

// Returns whether the command is being retried after blocking and must read only the stream that woke it.
// With some values of `redis-compat-version`, a retried command reads all its streams instead.
bool serves_ready_key(const Call& call) {
  return call.ready_key != nullptr && !call.compat().blocked_read_restarts;
}

// Looks up the stream and, for XREADGROUP, its consumer group. Returns false after replying with an error.
bool look_up_stream(Call& call, const XreadOptions& options, StreamQuery& query) {
  const bool has_waited = serves_ready_key(call);
  query.entry = call.db().find(call.db().ref(query.key), Use::kRead);
  if (has_waited && (query.entry == nullptr || query.entry->type() != ValueType::kStream)) {
    query.entry = nullptr;
    if (options.group_at != 0) call.reply.error("UNBLOCKED the stream key no longer exists");
    return options.group_at == 0;
  }
  if (query.entry != nullptr && !is_of_type(call, *query.entry, ValueType::kStream)) return false;
  if (options.group_at == 0) return true;
  const std::string_view name = call.arg(options.group_at);
  if (query.entry != nullptr) {
    const auto at = query.stream().groups().find(name);
    if (at != query.stream().groups().end()) query.group = &at->second;
  }
  if (query.group != nullptr) return true;
  call.reply.error(
      has_waited
          ? std::string("NOGROUP the consumer group this client was blocked on no longer exists")
          : fmt::format("NOGROUP No such key '{}' or consumer group '{}' in XREADGROUP with GROUP option",
                        errors::shown(query.key), errors::shown(name)));
  return false;
}

// Parses the ID after which to start reading, including "$", "+" and ">". Returns false after replying with
// an error.
bool read_start(Call& call, const XreadOptions& options, std::size_t position, StreamQuery& query) {
  const std::string_view given = errors::shown(call.arg(position));
  if (given == "$" || given == "+") {
    if (options.group_at != 0) {
      call.reply.error(fmt::format(
          "ERR The {0} ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer "
          "by specifying a proper ID, or use the > ID to get new messages. The {0} ID would just return an empty result "
          "set.",
          given));
      return false;
    }
    if (query.entry == nullptr) return true;
    const Stream& stream = query.stream();
    query.after = given == "+" && stream.size() != 0 ? previous_of(stream.newest_id()).value_or(StreamId{})
                                                     : stream.last_id();
    return true;
  }
  if (given == ">") {
    if (options.group_at == 0) {
      call.reply.error(
          "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.");
      return false;
    }
    return query.reads_new = true;
  }
  const auto id = read_stream_id(call, position);
  if (id) query.after = *id;
  // XREADGROUP treats the maximum ID like ">".
  query.reads_new = options.group_at != 0 && id == kLastStreamId;
  query.reads_history = options.group_at != 0 && !query.reads_new;
  return id.has_value();
}

bool has_entries_after(const Stream& stream, StreamId id) {
  return id < stream.last_id() && (id < stream.first_id() || id < stream.newest_id());
}

// Returns up to `limit` pending entries that still exist and have been idle for `idle` milliseconds. Entries
// released by XNACK qualify, because their delivery time is 0.
std::vector<StreamId> find_claimable(const Stream& stream, const StreamGroup& group, UnixMillis now,
                                     std::int64_t idle, std::size_t limit) {
  Stream::Hint hint;
  return group.find_idle({now.value - idle}, limit,
                         [&](StreamId id) { return stream.find(id, &hint).has_value(); });
}

// Returns whether this stream belongs in the reply. It must be called just before serving the stream, because
// a command that lists a key twice may already have consumed the new entries.
bool has_reply(Call& call, const XreadOptions& options, StreamQuery& query) {
  // Count a second keyspace miss, because Redis looks up the key twice.
  if (query.entry == nullptr) call.db().miss(call.db().ref(query.key));
  if (query.reads_new) query.after = query.group->last_id;
  if (query.reads_new && options.claim_idle) {
    query.claimed = find_claimable(query.stream(), *query.group, call.now.wall, *options.claim_idle,
                                   options.count != 0 ? options.count : SIZE_MAX);
  }
  if (query.reads_history || !query.claimed.empty()) return true;
  return query.entry != nullptr && has_entries_after(query.stream(), query.after);
}

// The reply for one stream. A pending entry that was deleted from the stream has only its ID.
struct StreamReply {
  struct Part {
    StreamId id;
    std::optional<Stream::Entry> entry;
    // XREADGROUP CLAIM also reports each entry's idle time and its number of earlier deliveries.
    std::int64_t idle = 0;
    std::uint64_t deliveries = 0;
  };
  const StreamQuery* query;
  std::vector<Part> parts;  // Used only by XREADGROUP. XREAD replies directly from the stream.
};

std::vector<StreamReply::Part> read_new(const XreadOptions& options, const StreamQuery& query) {
  std::vector<StreamReply::Part> parts;
  const std::size_t limit = options.count != 0 ? options.count - query.claimed.size() : SIZE_MAX;
  if (limit == 0 || query.after >= query.stream().last_id()) return parts;
  query.stream().walk(next_of(query.after).value_or(kLastStreamId), kLastStreamId,
                      [&](const Stream::Entry& entry) {
                        parts.push_back({entry.id(), entry});
                        return parts.size() != limit;
                      });
  return parts;
}

// Redelivers the consumer's pending entries, and updates their delivery times and counts.
std::vector<StreamReply::Part> read_history(Call& call, const XreadOptions& options, const StreamQuery& query,
                                            GroupChange& change, const StreamConsumer& consumer) {
  std::vector<StreamReply::Part> parts;
  const auto from = next_of(query.after);
  if (!from) return parts;
  consumer.pending.walk(*from, [&](const StreamConsumer::PendingId& own) {
    parts.push_back({own.id, std::nullopt});
    return parts.size() != options.count;
  });
  ClaimPropagator claims(call, change);
  Stream::Hint hint;
  for (StreamReply::Part& part : parts) {
    part.entry = query.stream().find(part.id, &hint);
    if (!part.entry) continue;
    PendingEntry& pending = *change.group().find_pending(part.id);
    change.group().set_delivered(pending, call.now.wall);
    pending.deliveries = one_more_delivery(pending);
    claims.add(pending);
  }
  claims.finish();
  return parts;
}

std::vector<StreamReply::Part> claim_idle_entries(Call& call, const StreamQuery& query, GroupChange& change,
                                                  StreamConsumer& consumer) {
  StreamGroup& group = change.group();
  ClaimPropagator claims(call, change);
  std::vector<StreamReply::Part> parts;
  Stream::Hint hint;
  for (const StreamId id : query.claimed) {
    PendingEntry& pending = *group.find_pending(id);
    parts.push_back({id, query.stream().find(id, &hint), call.now.wall.value - pending.delivered.value,
                     pending.deliveries});
    group.reassign(pending, consumer);
    group.set_delivered(pending, call.now.wall);
    pending.deliveries = one_more_delivery(pending);
    claims.add(pending);
    consumer.active = call.now.wall;
  }
  claims.finish();
  return parts;
}

void deliver(Call& call, const XreadOptions& options, GroupChange& change, StreamConsumer& consumer,
             const std::vector<StreamReply::Part>& parts) {
  StreamGroup& group = change.group();
  ClaimPropagator claims(call, change);
  for (const StreamReply::Part& part : parts) {
    change.stream().advance(group, part.id, call.compat().recounts_entries_read);
    if (options.no_ack) continue;
    const PendingEntry fresh{.id = part.id, .consumer = &consumer, .delivered = call.now.wall};
    // The entry may already be pending if XGROUP SETID has moved the group backwards.
    if (PendingEntry* old = group.find_pending(part.id)) {
      group.reassign(*old, consumer);
      group.set_delivered(*old, fresh.delivered);
      old->deliveries = fresh.deliveries;
    } else {
      group.add_pending(fresh);
    }
    claims.add(fresh);
    consumer.active = call.now.wall;
  }
  claims.finish();
  if (!parts.empty()) propagate_group_position(call, change.key(), change.name(), group);
}

StreamReply serve_stream(Call& call, const XreadOptions& options, const StreamQuery& query) {
  if (query.group == nullptr) return {&query, {}};
  bool is_new = false;
  const std::string_view name = call.arg(options.group_at + 1);
  GroupChange change(call, call.db().ref(query.key), *query.entry, call.arg(options.group_at));
  StreamConsumer& consumer = change.touch_consumer(name, is_new);
  // Propagate the new consumer explicitly if no XCLAIM will create it on the replicas.
  if (is_new && (query.reads_history || options.no_ack))
    propagate_new_consumer(call, query.key, call.arg(options.group_at), name);
  change.count(1);
  if (query.reads_history) return {&query, read_history(call, options, query, change, consumer)};
  const auto claimed = claim_idle_entries(call, query, change, consumer);
  auto parts = read_new(options, query);
  deliver(call, options, change, consumer, parts);
  parts.insert(parts.begin(), claimed.begin(), claimed.end());
  return {&query, std::move(parts)};
}

void reply_parts(ReplyWriter& reply, const std::vector<StreamReply::Part>& parts, bool with_claim_data) {
  reply.array(parts.size());
  for (const StreamReply::Part& part : parts) {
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

void reply_answers(Call& call, const XreadOptions& options, std::span<const StreamReply> answers) {
  const bool is_flat = call.reply.protocol() == 2;
  is_flat ? call.reply.array(answers.size()) : call.reply.map(answers.size());
  for (const StreamReply& answer : answers) {
    const StreamQuery& query = *answer.query;
    if (is_flat) call.reply.array(2);
    call.reply.bulk(query.key);
    if (query.group != nullptr) {
      reply_parts(call.reply, answer.parts, query.reads_new && options.claim_idle);
    } else {
      reply_range(call, query.stream(), next_of(query.after).value_or(kLastStreamId), kLastStreamId,
                  options.count);
    }
  }
}

// Returns whether to wake a blocked XREADGROUP: its group has new or claimable entries, or has been
// destroyed.
bool is_group_ready(const Stream& stream, std::string_view name, UnixMillis now,
                    std::optional<std::int64_t> claim_idle) {
  const auto group = stream.groups().find(name);
  return group == stream.groups().end() || has_entries_after(stream, group->second.last_id) ||
         (claim_idle && !find_claimable(stream, group->second, now, *claim_idle, 1).empty());
}

// Blocks the client. "$" and "+" are replaced with the stream's current last ID, so that the command finds
// the new entries when it runs again.
void block_on_streams(Call& call, const XreadOptions& options, std::span<const StreamQuery> all) {
  const auto loss = options.group_at != 0 ? KeyLoss::kEndsWait : KeyLoss::kKeepsWaiting;
  SuspendedCall* const waiting =
      wait_for_keys(call, ValueType::kStream, call.arguments.subspan(options.first_key, options.streams),
                    *options.until, loss);
  if (waiting == nullptr) return;
  if (options.group_at != 0) {
    waiting->wanted_keys->has_some = [group = std::string(call.arg(options.group_at)),
                                      idle = options.claim_idle,
                                      &facts = call.node.facts](const Entry& entry) {
      return is_group_ready(stream_of(entry), group, facts.now.wall, idle);
    };
    if (options.claim_idle) call.node.waiting.keys().poll(*waiting);
    return;
  }
  for (std::size_t i = 0; i < all.size(); ++i) {
    std::string& id = waiting->call.arguments[options.first_key + options.streams + i];
    if (id == "$" || id == "+") id = std::string_view(StreamIdText(all[i].after));
  }
}

void read_streams(Call& call, bool is_group) {
  auto options = read_xread_options(call, is_group);
  if (!options) return;
  const bool only_ready_key = serves_ready_key(call);
  if (only_ready_key && options->count == 0) options->count = kDefaultCountAfterBlock;
  std::vector<StreamQuery> all;
  all.reserve(only_ready_key ? 1 : options->streams);
  for (std::size_t i = 0; i < options->streams; ++i) {
    const std::size_t at = options->first_key + i;
    if (only_ready_key && !concerns(call, call.arg(at))) continue;
    // If a blocked command lists the same stream twice, serve it only once.
    if (only_ready_key && !all.empty()) break;
    StreamQuery& query = all.emplace_back(StreamQuery{.key = call.arg(at)});
    if (!look_up_stream(call, *options, query) || !read_start(call, *options, at + options->streams, query))
      return;
  }
  std::vector<StreamReply> answers;
  for (StreamQuery& query : all) {
    if (has_reply(call, *options, query)) {
      answers.push_back(serve_stream(call, *options, query));
    } else if (query.group != nullptr) {
      GroupChange(call, call.db().ref(query.key), *query.entry, call.arg(options->group_at))
          .touch_idle_consumer(call.arg(options->group_at + 1));
    }
  }
  // XREADGROUP itself is not propagated, because its changes were already sent as XCLAIM and XGROUP commands.
  if (is_group) call.propagate_nothing();
  if (!answers.empty()) {
    reply_answers(call, *options, answers);
  } else if (options->until) {
    block_on_streams(call, *options, all);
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

void xread(Call& call) { read_streams(call, false); }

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

void xreadgroup(Call& call) { read_streams(call, true); }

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
