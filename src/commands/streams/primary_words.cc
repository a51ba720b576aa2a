// The commands on streams that Redis 8 hands on and that clients do not have here: XDELEX, XACKDEL, XNACK,
// XCFGSET, XIDMPRECORD.
//
// Nobody reads their replies, so these say no more than whether the call was understood.
#include "family.h"

#include <skein/command/handling/options.h>
#include <skein/command/handling/typed_key.h>

#include "ids.h"
#include "references.h"

namespace skein {

namespace {

// "IDS <count> <id> ..." from `at` on, which goes on to the last id. False once it was refused.
bool read_counted_ids(Call& call, std::size_t& at, std::vector<StreamId>& ids) {
  const auto count = at + 1 < call.size() ? parse_int64(call.arg(at + 1)) : std::nullopt;
  if (!call.is_word(at, "ids") || !count || *count < 1 ||
      static_cast<std::size_t>(*count) > call.size() - at - 2) {
    call.reply.error(errors::kSyntax);
    return false;
  }
  ids.clear();
  for (++at; ids.size() < static_cast<std::size_t>(*count);) {
    const auto id = read_stream_id(call, ++at);
    if (!id) return false;
    ids.push_back(*id);
  }
  return true;
}

struct Deletion {
  References references = References::kKeep;
  std::vector<StreamId> ids;
};

std::optional<Deletion> read_deletion(Call& call, std::size_t first) {
  Deletion deletion;
  for (std::size_t at = first; at < call.size(); ++at) {
    if (const auto references = references_at(call, at)) {
      deletion.references = *references;
    } else if (!read_counted_ids(call, at, deletion.ids)) {
      return std::nullopt;
    }
  }
  return deletion;
}

// The stream is there.
void delete_entries(Call& call, const Deletion& deletion) {
  edit_typed<StreamEditor>(call, call.key(1), ValueType::kStream, KeyEvent::kXdel, [&](StreamEditor& editor) {
    std::size_t gone = 0;
    for (const StreamId id : deletion.ids)
      gone += erase_entry(*editor.stream(), id, deletion.references) ? 1 : 0;
    return gone;
  });
  call.reply.ok();
}

// False once it was refused.
bool has_stream(Call& call) {
  const Entry* entry = call.db().find(call.key(1), Use::kChange);
  if (entry == nullptr) call.reply.error(errors::kNoSuchKey);
  return entry != nullptr && is_of_type(call, *entry, ValueType::kStream);
}

void xdelex(Call& call) {
  const auto deletion = read_deletion(call, 2);
  if (deletion && has_stream(call)) delete_entries(call, *deletion);
}

// Only what was pending in this group is deleted.
void xackdel(Call& call) {
  auto deletion = read_deletion(call, 3);
  const auto at = deletion ? need_group(call, 1, 2) : std::nullopt;
  if (!at) return;
  std::erase_if(deletion->ids, [&](StreamId id) { return !at->group->acknowledge(id); });
  call.db().count_changes(deletion->ids.size());
  delete_entries(call, *deletion);
}

struct Release {
  enum class Mode : std::uint8_t { kSilent, kFail, kFatal };
  Mode mode = Mode::kFail;
  std::vector<StreamId> ids;
  std::optional<std::size_t> deliveries;  // RETRYCOUNT
  bool makes = false;                     // FORCE: also what was not pending

  [[nodiscard]] std::uint64_t deliveries_after(std::uint64_t before) const {
    if (deliveries) return *deliveries;
    if (mode == Mode::kFatal) return INT64_MAX;
    return mode == Mode::kSilent && before > 0 ? before - 1 : before;
  }
};

std::optional<Release> read_release(Call& call) {
  Release release;
  if (call.is_word(3, "silent")) {
    release.mode = Release::Mode::kSilent;
  } else if (call.is_word(3, "fatal")) {
    release.mode = Release::Mode::kFatal;
  } else if (!call.is_word(3, "fail")) {
    call.reply.error(errors::kSyntax);
    return std::nullopt;
  }
  for (std::size_t at = 4; at < call.size(); ++at) {
    if (call.is_word(at, "force")) {
      release.makes = true;
    } else if (call.is_word(at, "retrycount") && at + 1 < call.size()) {
      release.deliveries = read_count(call, ++at);
      if (!release.deliveries) return std::nullopt;
    } else if (!read_counted_ids(call, at, release.ids)) {
      return std::nullopt;
    }
  }
  return release;
}

// A pending entry always has a consumer here. One that was given back has the consumer without a name, as
// Redis shows it, and has been idle since 1970: the next claim takes it.
void xnack(Call& call) {
  const auto release = read_release(call);
  const auto at = release ? need_group(call, 1, 2) : std::nullopt;
  if (!at) return;
  StreamGroup& group = *at->group;
  for (const StreamId id : release->ids) {
    const bool is_pending = group.find_pending(id) != nullptr;
    if (!is_pending && !(release->makes && at->stream().has(id))) continue;
    group.add_consumer("", call.now.wall);
    StreamConsumer& nobody = *group.find_consumer("");
    if (!is_pending) group.add_pending({.id = id, .consumer = &nobody, .deliveries = 0});
    PendingEntry& entry = *group.find_pending(id);
    group.hand_over(entry, nobody);
    entry.delivered = {};
    entry.deliveries = release->deliveries_after(entry.deliveries);
    call.db().count_changes(1);
  }
  call.reply.ok();
}

// The ids by which a primary knows a producer's duplicates are not kept, nor are its limits for them: no
// client here can name a producer.
constexpr ArgSpec kXcfgsetWords[] = {int_arg("seconds", "IDMP-DURATION"), int_arg("count", "IDMP-MAXSIZE")};
constexpr OptionTable kXcfgsetOptions(kXcfgsetWords);

void xcfgset(Call& call) {
  Options given(call, kXcfgsetOptions, 2);
  while (given.next()) {
    if (!call.integer(given.value())) return;
  }
  if (!given.is_refused() && has_stream(call)) call.reply.ok();
}

void xidmprecord(Call& call) {
  if (read_stream_id(call, 4) && has_stream(call)) call.reply.ok();
}

constexpr CommandSpec stream_word(std::string_view name, int arity, Handler handler) {
  return {.name = name,
          .group = Group::kStream,
          .arity = arity,
          .flags = flag::kWrite | flag::kFast,
          .traits = {.said_by_primaries = true},
          .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
          .handler = handler};
}

constexpr CommandSpec kXdelex = stream_word("XDELEX", at_least(5), xdelex);
constexpr CommandSpec kXackdel = stream_word("XACKDEL", at_least(6), xackdel);
constexpr CommandSpec kXnack = stream_word("XNACK", at_least(7), xnack);
constexpr CommandSpec kXcfgset = stream_word("XCFGSET", at_least(2), xcfgset);
constexpr CommandSpec kXidmprecord = stream_word("XIDMPRECORD", exactly(5), xidmprecord);

}  // namespace

SpecList stream_words_of_primaries() {
  static constexpr const CommandSpec* kSpecs[] = {&kXdelex, &kXackdel, &kXnack, &kXcfgset, &kXidmprecord};
  return kSpecs;
}

}  // namespace skein
