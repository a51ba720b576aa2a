// Implements Redis 8's XDELEX, XACKDEL and XNACK. The first two delete stream entries, with options for
// entries that consumer groups still reference. XNACK releases pending entries for other consumers to claim.
#include <skein/command/handling/effect_unit.h>
#include <skein/command/handling/typed_key.h>
#include <skein/session/waiting_room.h>

#include "family.h"
#include "ids.h"
#include "references.h"

namespace skein {

namespace {

// The arguments of "IDS <count> <id> ...".
struct IdList {
  std::size_t first = 0;
  std::size_t count = 0;
};

// Parses the count that follows the word IDS at `at`, and moves `at` to the last ID.
std::optional<IdList> parse_id_list(Call& call, std::size_t& at, std::int64_t most,
                                    std::string_view bad_count, std::string_view too_few) {
  const auto count = parse_int64(call.arg(at + 1));
  const bool is_positive = count && *count > 0 && *count <= most;
  if (!is_positive || static_cast<std::size_t>(*count) > call.size() - at - 2) {
    call.reply.error(is_positive ? too_few : bad_count);
    return std::nullopt;
  }
  const IdList list{at + 2, static_cast<std::size_t>(*count)};
  at += 1 + list.count;
  return list;
}

std::optional<std::vector<StreamId>> parse_ids(Call& call, IdList list) {
  std::vector<StreamId> ids;
  for (std::size_t i = 0; i < list.count; ++i) {
    const auto id = read_stream_id(call, list.first + i);
    if (!id) return std::nullopt;
    ids.push_back(*id);
  }
  return ids;
}

struct DeleteRequest {
  std::optional<References> references;
  std::optional<IdList> ids;
};

std::optional<DeleteRequest> parse_delete_request(Call& call, std::size_t first) {
  DeleteRequest request;
  for (std::size_t at = first; at < call.size(); ++at) {
    if (const auto references = references_at(call, at); references && !request.references) {
      request.references = references;
    } else if (call.is_word(at, "ids") && at + 1 < call.size()) {
      request.ids = parse_id_list(call, at, INT64_MAX, "ERR Number of IDs must be a positive integer",
                                  "ERR The `numids` parameter must match the number of arguments");
      if (!request.ids) return std::nullopt;
    } else {
      call.reply.error(errors::kSyntax);
      return std::nullopt;
    }
  }
  if (request.ids) return request;
  call.reply.error("ERR IDS option is required");
  return std::nullopt;
}

// Implements XDELEX and, with `has_group`, XACKDEL. XACKDEL affects only entries that are pending in the
// group.
void delete_listed_entries(Call& call, bool has_group) {
  using Outcome = EntryRemoval::Outcome;
  const KeyRef key = call.key(1);
  const Entry* entry = call.db().find(key, has_group ? Use::kRead : Use::kChange);
  if (entry != nullptr && !is_of_type(call, *entry, ValueType::kStream)) return;
  const auto request = parse_delete_request(call, has_group ? 3 : 2);
  if (!request) return;
  if (entry == nullptr || (has_group && !stream_of(*entry).groups().contains(call.arg(2)))) {
    call.reply.array(request->ids->count);
    for (std::size_t i = 0; i < request->ids->count; ++i)
      call.reply.integer(static_cast<int>(Outcome::kMissing));
    return;
  }
  const auto ids = parse_ids(call, *request->ids);
  if (!ids) return;

  auto change = call.db().before_change(key, *entry);
  auto& stream = change.as<Stream>();
  StreamGroup* const group = has_group ? &stream.groups().find(call.arg(2))->second : nullptr;
  EntryRemoval removal(call, stream, request->references.value_or(References::kKeep));
  call.reply.array(ids->size());
  for (const StreamId id : *ids) {
    Outcome outcome = Outcome::kMissing;
    if (group == nullptr) {
      outcome = removal.erase(id);
    } else if (removal.acknowledge(call.arg(2), *group, id)) {
      outcome = std::max(removal.erase(id), Outcome::kDeleted);
    }
    call.reply.integer(static_cast<int>(outcome));
  }
  change.count(removal.acknowledgements(), KeyEvent::kGroupChanged);
  change.count(removal.removed() != 0 ? 1 : 0, KeyEvent::kXdel);
  removal.propagate();
}

void xdelex(Call& call) { delete_listed_entries(call, false); }
void xackdel(Call& call) { delete_listed_entries(call, true); }

constexpr ArgSpec kCountedIds[] = {int_arg("numids"), multiple(text_arg("id"))};
constexpr ArgSpec kIdsArg{.name = "ids", .type = ArgType::kBlock, .token = "IDS", .arguments = kCountedIds};
constexpr ArgSpec kXdelexArgs[] = {key_arg(), kReferencesArg, kIdsArg};
constexpr CommandSpec kXdelex{
    .name = "XDELEX",
    .summary =
        "Deletes stream entries, optionally with their pending references or only if they are acknowledged.",
    .complexity = "O(N*G), where N is the number of IDs and G the number of groups",
    .since = "8.2.0",
    .group = Group::kStream,
    .arity = at_least(5),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kStream,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kDelete)},
    .args = kXdelexArgs,
    .handler = xdelex,
};

constexpr ArgSpec kXackdelArgs[] = {key_arg(), text_arg("group"), kReferencesArg, kIdsArg};
constexpr CommandSpec kXackdel{
    .name = "XACKDEL",
    .summary = "Acknowledges stream entries for one group, and deletes them.",
    .complexity = "O(N*G), where N is the number of IDs and G the number of groups",
    .since = "8.2.0",
    .group = Group::kStream,
    .arity = at_least(6),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kStream,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate | key_use::kDelete)},
    .args = kXackdelArgs,
    .handler = xackdel,
};

struct NackRequest {
  enum class Mode : std::uint8_t { kSilent, kFail, kFatal };
  Mode mode = Mode::kFail;
  std::vector<StreamId> ids;
  std::optional<std::int64_t> retry_count;
  bool force = false;  // With FORCE, XNACK also adds entries that are not yet in the PEL.

  [[nodiscard]] std::uint64_t deliveries_after(std::uint64_t before) const {
    if (retry_count) return static_cast<std::uint64_t>(*retry_count);
    if (mode == Mode::kFatal) return INT64_MAX;
    return mode == Mode::kSilent && before > 0 ? before - 1 : before;
  }
};

std::optional<NackRequest> parse_nack(Call& call) {
  const auto refuse = [&](std::string_view error) {
    call.reply.error(error);
    return std::nullopt;
  };
  NackRequest request;
  if (call.is_word(3, "silent")) {
    request.mode = NackRequest::Mode::kSilent;
  } else if (call.is_word(3, "fatal")) {
    request.mode = NackRequest::Mode::kFatal;
  } else if (!call.is_word(3, "fail")) {
    return refuse("ERR mode must be SILENT, FAIL, or FATAL");
  }
  std::optional<IdList> list;
  for (std::size_t at = 4; at < call.size(); ++at) {
    const bool has_value = at + 1 < call.size();
    if (call.is_word(at, "force")) {
      request.force = true;
    } else if (has_value && call.is_word(at, "retrycount")) {
      request.retry_count = call.integer(++at);
      if (!request.retry_count) return std::nullopt;
      if (*request.retry_count < 0) return refuse("ERR Invalid RETRYCOUNT value, must be >= 0");
    } else if (has_value && call.is_word(at, "ids")) {
      list = parse_id_list(call, at, INT32_MAX, "ERR numids must be a positive integer",
                           "ERR number of IDs doesn't match numids");
      if (!list) return std::nullopt;
    } else {
      return refuse(fmt::format("ERR Unrecognized XNACK option '{}'", errors::shown(call.arg(at), 128)));
    }
  }
  if (!list) return refuse("ERR syntax error, expected IDS keyword");
  auto ids = parse_ids(call, *list);
  if (!ids) return std::nullopt;
  request.ids = std::move(*ids);
  return request;
}

// XNACK keeps each entry in the PEL, but assigns it to an unnamed placeholder consumer with a delivery time
// of 0, so that it can be claimed immediately. It is propagated as an equivalent XCLAIM.
void xnack(Call& call) {
  const auto at = require_group(call, 1, 2, Use::kChange);
  const auto request = at ? parse_nack(call) : std::nullopt;
  if (!request) return;
  GroupChange change(call, call.key(1), *at->entry, call.arg(2));
  StreamGroup& group = change.group();
  const EffectUnit unit(call);
  ClaimPropagator claims(call, change);
  std::int64_t released = 0;
  for (const StreamId id : request->ids) {
    const bool is_pending = group.find_pending(id) != nullptr;
    const bool exists = at->stream().has(id);
    if (!is_pending && !(request->force && exists)) continue;
    ++released;
    // If the entry was deleted from the stream, leave its PEL record unchanged. The entry cannot be delivered
    // again, and propagating an XCLAIM would remove it from the replicas' PEL.
    if (!exists && call.origin != CallOrigin::kPrimary) continue;
    if (!is_pending) group.add_pending({.id = id, .consumer = &group.placeholder(), .deliveries = 0});
    PendingEntry& entry = *group.find_pending(id);
    group.reassign(entry, group.placeholder());
    group.set_delivered(entry, {});
    entry.deliveries = request->deliveries_after(entry.deliveries);
    claims.add(entry);
    change.count(1);
  }
  claims.finish();
  // Wake the clients that are blocked in XREADGROUP CLAIM, because they can now claim the released entries.
  call.node.waiting.keys().on_changed({call.session.db, call.key(1), KeyEvent::kRecounted});
  call.reply.integer(released);
}

constexpr ArgSpec kXnackModes[] = {word_arg("silent", "SILENT"), word_arg("fail", "FAIL"),
                                   word_arg("fatal", "FATAL")};
constexpr ArgSpec kXnackArgs[] = {key_arg(),
                                  text_arg("group"),
                                  one_of("mode", kXnackModes),
                                  kIdsArg,
                                  optional(int_arg("count", "RETRYCOUNT")),
                                  optional(word_arg("force", "FORCE"))};
constexpr CommandSpec kXnack{
    .name = "XNACK",
    .summary = "Releases pending entries, so that another consumer can claim them at once.",
    .complexity = "O(log N) for each ID, where N is the number of pending entries",
    .since = "8.8.0",
    .group = Group::kStream,
    .arity = at_least(7),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kStream,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
    .args = kXnackArgs,
    .handler = xnack,
};

}  // namespace

SpecList stream_acknowledge_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kXdelex, &kXackdel, &kXnack};
  return kSpecs;
}

}  // namespace skein
