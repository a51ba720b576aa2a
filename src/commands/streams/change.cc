// Implements XADD, XDEL, XTRIM and XSETID.
#include "family.h"

#include <skein/command/handling/effect_unit.h>
#include <skein/command/handling/options.h>
#include <skein/command/handling/typed_key.h>
#include <skein/command/table/spec_list.h>
#include <skein/commands/streams/specs.h>
#include <skein/resp/key_errors.h>

#include "ids.h"
#include "references.h"

namespace skein {

namespace {

// The trimming options of XADD and XTRIM.
struct TrimOptions {
  bool is_enabled = false;
  bool by_id = false;
  std::size_t threshold_at = 0;  // The argument index of the MAXLEN or MINID value.
  Stream::Trim trim;
  std::optional<References> references;
};

struct XaddOptions {
  std::optional<StreamId> id;  // The explicit entry ID, or nullopt for "*".
  bool has_seq = true;         // False for "<ms>-*", where the sequence number is generated.
  bool may_create = true;      // False with NOMKSTREAM.
  bool is_idempotent = false;  // True with IDMP or IDMPAUTO, which only a primary may send.
};

constexpr std::int64_t kMaxTrimLimit = 1'000'000;

// Returns the default LIMIT of an approximate (~) trim, which bounds the command's latency.
std::size_t default_trim_limit(const ValueRules& rules) {
  const auto nodes =
      static_cast<std::int64_t>(std::min<std::size_t>(rules.stream_entries, kMaxTrimLimit)) * 100;
  return static_cast<std::size_t>(nodes == 0 ? 10'000 : std::min(nodes, kMaxTrimLimit));
}

class TrimOptionParser {
 public:
  // The parser stores the trimming options in `trim`, and XADD's other options in `add`. For XTRIM, `add` is
  // null.
  TrimOptionParser(Call& call, TrimOptions& trim, XaddOptions* add) : call_(call), trim_(trim), add_(add) {}

  // Parses the options. Returns the index of XADD's ID argument, or the argument count if there is none.
  // Replies with an error and returns nullopt on invalid input.
  std::optional<std::size_t> read() {
    std::size_t at = 2;
    for (bool is_id = false; at < call_.size() && !is_id; at += is_id ? 0 : 1) {
      const bool has_more = at + 1 < call_.size();
      if (add_ != nullptr && call_.arg(at) == "*") {
        is_id = true;
      } else if (has_more && (call_.is_word(at, "maxlen") || call_.is_word(at, "minid"))) {
        if (!read_threshold(at)) return std::nullopt;
      } else if (has_more && call_.is_word(at, "limit")) {
        if (!read_limit(++at)) return std::nullopt;
      } else if (add_ != nullptr && call_.is_word(at, "nomkstream")) {
        add_->may_create = false;
      } else if (const auto references = references_at(call_, at); references && !trim_.references) {
        trim_.references = references;
      } else if (const std::size_t values = producer_values(at); values != 0) {
        add_->is_idempotent = true;
        at += values;
      } else if (add_ != nullptr) {
        if (!read_id(at)) return std::nullopt;
        is_id = true;
      } else {
        return refuse(errors::kSyntax);
      }
    }
    return validate() ? std::optional(at) : std::nullopt;
  }

 private:
  std::nullopt_t refuse(std::string_view error) {
    call_.reply.error(error);
    return std::nullopt;
  }

  // Returns how many values follow an IDMP or IDMPAUTO option at `at`, or 0 if there is no such option. Only
  // an XADD from the primary or the AOF may have one.
  [[nodiscard]] std::size_t producer_values(std::size_t at) const {
    if (add_ == nullptr || call_.origin != CallOrigin::kPrimary) return 0;
    return call_.is_word(at, "idmp") ? 2 : call_.is_word(at, "idmpauto") ? 1 : 0;
  }

  // Parses "MAXLEN|MINID [=|~] threshold", and advances `at` to the threshold.
  bool read_threshold(std::size_t& at) {
    if (trim_.is_enabled) {
      refuse("ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
      return false;
    }
    trim_.is_enabled = true;
    trim_.by_id = call_.is_word(at, "minid");
    if (at + 2 < call_.size() && (call_.arg(at + 1) == "~" || call_.arg(at + 1) == "=")) {
      trim_.trim.whole_nodes = call_.arg(at + 1) == "~";
      ++at;
    }
    trim_.threshold_at = ++at;
    if (trim_.by_id) {
      const auto id = read_stream_id(call_, at);
      if (id) trim_.trim.before = *id;
      return id.has_value();
    }
    const auto length = call_.integer(at);
    if (!length) return false;
    if (*length < 0) {
      refuse("ERR The MAXLEN argument must be >= 0.");
      return false;
    }
    trim_.trim.length = static_cast<std::size_t>(*length);
    return true;
  }

  bool read_limit(std::size_t at) {
    const auto limit = call_.integer(at);
    if (!limit) return false;
    if (*limit < 0) {
      refuse("ERR The LIMIT argument must be >= 0.");
      return false;
    }
    limit_ = static_cast<std::size_t>(*limit);
    return true;
  }

  bool read_id(std::size_t at) {
    if (const auto ms = parse_stream_ms(call_.arg(at))) {
      add_->id = StreamId{*ms, 0};
      add_->has_seq = false;
      return true;
    }
    add_->id = read_stream_id(call_, at);
    return add_->id.has_value();
  }

  bool validate() {
    if (limit_.value_or(0) != 0 && !trim_.is_enabled) {
      refuse("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
      return false;
    }
    if (add_ == nullptr && !trim_.is_enabled) {
      refuse("ERR syntax error, XTRIM must be called with a trimming strategy");
      return false;
    }
    // If the command comes from the primary or the AOF, ignore LIMIT. The command must trim the same entries
    // as when it was first executed.
    if (call_.origin == CallOrigin::kPrimary) return true;
    if (limit_ && !trim_.trim.whole_nodes) {
      refuse("ERR syntax error, LIMIT cannot be used without the special ~ option");
      return false;
    }
    if (trim_.trim.whole_nodes)
      trim_.trim.limit = limit_.value_or(default_trim_limit(call_.db().value_rules()));
    return true;
  }

  Call& call_;
  TrimOptions& trim_;
  XaddOptions* add_;
  std::optional<std::size_t> limit_;
};

// Propagates XADD or XTRIM in a deterministic form: with the generated ID, and with an exact threshold in
// place of an approximate one.
void propagate_exact(Call& call, const Stream& stream, const TrimOptions& trim, std::size_t id_at) {
  if (call.effects == nullptr) return call.propagate_nothing();
  std::vector<std::string_view> args(call.arguments.begin(), call.arguments.end());
  const StreamIdText id(stream.last_id());
  if (id_at < args.size()) args[id_at] = id;
  if (!trim.trim.whole_nodes) return call.propagate(args);
  // If the trim emptied the stream, use the maximum ID as MINID, so that replicas also remove every entry.
  const StreamIdText first(stream.size() != 0 ? stream.first_id() : kLastStreamId);
  const Digits length(static_cast<std::int64_t>(stream.size()));
  args[trim.threshold_at - 1] = "=";
  args[trim.threshold_at] = trim.by_id ? std::string_view(first) : std::string_view(length);
  call.propagate(args);
}

struct Trimmed {
  std::size_t entries = 0;
  std::size_t acknowledgements = 0;  // DELREF also removes the entries from the groups' PELs.
};

// Trims with KEEPREF, DELREF or ACKED.
Trimmed trim_with_references(Call& call, Stream& stream, const TrimOptions& trim) {
  EntryRemoval removal(call, stream, *trim.references);
  removal.trim(trim.trim);
  removal.propagate();
  return {removal.removed(), removal.acknowledgements()};
}

// Finishes an XADD that has KEEPREF, DELREF or ACKED: propagates a plain XADD, then trims the stream and
// propagates that separately.
Trimmed trim_after_add(Call& call, Stream& stream, const TrimOptions& trim,
                       std::span<const std::string_view> pairs) {
  const EffectUnit unit(call);
  const StreamIdText id(stream.last_id());
  std::vector<std::string_view> args{"XADD", call.arg(1), id};
  args.insert(args.end(), pairs.begin(), pairs.end());
  call.propagate(args);
  return trim.is_enabled ? trim_with_references(call, stream, trim) : Trimmed{};
}

// Returns the ID for the new entry, or nullopt if it would not be greater than the stream's last ID.
std::optional<StreamId> next_id(const Call& call, const Stream& stream, const XaddOptions& options) {
  const StreamId last = stream.last_id();
  StreamId id;
  if (!options.id) {
    const auto ms = static_cast<std::uint64_t>(call.now.wall.value);
    return ms > last.ms ? StreamId{ms, 0} : next_of(last);
  }
  id = *options.id;
  if (!options.has_seq && id.ms == last.ms) {
    if (last.seq == UINT64_MAX) return std::nullopt;
    id.seq = last.seq + 1;
  }
  return id > last ? std::optional(id) : std::nullopt;
}

void xadd(Call& call) {
  TrimOptions trim;
  XaddOptions options;
  const auto id_at = TrimOptionParser(call, trim, &options).read();
  if (!id_at) return;
  const auto pairs = call.arguments.subspan(std::min(*id_at + 1, call.size()));
  if (pairs.size() < 2 || pairs.size() % 2 != 0)
    return call.reply.error(errors::wrong_arity(call.command.name));
  if (options.has_seq && options.id == StreamId{})
    return call.reply.error("ERR The ID specified in XADD must be greater than 0-0");
  // A Redis primary propagates an idempotent (IDMP) XADD with the ID that it generated. If the ID is still
  // "*", the entry was a duplicate and must not be added.
  if (options.is_idempotent && !options.id) return call.reply.null();
  std::size_t bytes = 0;
  for (const std::string_view part : pairs) bytes += part.size();

  std::size_t trimmed = 0;
  edit_typed<StreamEditor>(call, call.key(1), ValueType::kStream, KeyEvent::kXadd,
                           [&](StreamEditor& editor) -> std::size_t {
                             if (editor.stream() == nullptr && !options.may_create) {
                               call.reply.null();
                               return 0U;
                             }
                             const auto refuse = [&](std::string_view error) {
                               call.reply.error(error);
                               return 0U;
                             };
                             static const Stream kNone;
                             const Stream& before = editor.stream() != nullptr ? *editor.stream() : kNone;
                             if (before.last_id() == kLastStreamId) return refuse(errors::kStreamExhausted);
                             const auto id = next_id(call, before, options);
                             if (!id) return refuse(errors::kAddedIdTooSmall);
                             if (bytes > packed::kMaxListpackBytes)
                               return refuse("ERR Elements are too large to be stored");
                             Stream& stream = editor.make();
                             stream.append(*id, pairs, editor.limits());
                             call.reply.bulk(StreamIdText(*id));
                             if (trim.references) {
                               const Trimmed done = trim_after_add(call, stream, trim, pairs);
                               trimmed = done.entries;
                               return 1 + done.acknowledgements;
                             }
                             if (trim.is_enabled) trimmed = stream.trim(trim.trim);
                             if (!options.id || !options.has_seq || trim.trim.whole_nodes)
                               propagate_exact(call, stream, trim, *id_at);
                             return 1U;
                           });
  if (trimmed != 0) call.db().tell(call.key(1), KeyEvent::kXtrim);
}

constexpr ArgSpec kXaddTrimStrategy[] = {word_arg("maxlen", "MAXLEN"),
                                         since("6.2.0", word_arg("minid", "MINID"))};
constexpr ArgSpec kXaddTrimOperator[] = {word_arg("equal", "="), word_arg("approximately", "~")};
constexpr ArgSpec kXaddTrim[] = {one_of("strategy", kXaddTrimStrategy),
                                 optional(one_of("operator", kXaddTrimOperator)), text_arg("threshold"),
                                 optional(since("6.2.0", int_arg("count", "LIMIT")))};
constexpr ArgSpec kXaddIdOrAuto[] = {word_arg("auto_id", "*"), text_arg("id")};
constexpr ArgSpec kXaddFieldValue[] = {text_arg("field"), text_arg("value")};
constexpr ArgSpec kXaddArgs[] = {key_arg(),
                                 optional(since("6.2.0", word_arg("nomkstream", "NOMKSTREAM"))),
                                 kReferencesArg,
                                 optional(block_arg("trim", kXaddTrim)),
                                 one_of("id_or_auto", kXaddIdOrAuto),
                                 multiple(block_arg("field_value", kXaddFieldValue))};
constexpr HistoryEntry kXaddHistory[] = {{"6.2.0", "The options `NOMKSTREAM`, `MINID` and `LIMIT`."},
                                         {"7.0.0", "An id may be of the form `<ms>-*`."}};
constexpr CommandSpec kXadd{
    .name = "XADD",
    .summary = "Adds an entry to a stream.",
    .complexity = "O(1); O(N) when entries are trimmed, N being how many",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(5),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kStream,
    .keys = {KeySpec{.use = key_use::kReadWrite | key_use::kUpdate,
                     .index = 1,
                     .last = 0,
                     .step = 1,
                     .notes = "Not only inserts: entries may be trimmed"}},
    .args = kXaddArgs,
    .tips = {"nondeterministic_output"},
    .history = kXaddHistory,
    .handler = xadd,
};

void xtrim(Call& call) {
  TrimOptions trim;
  if (!TrimOptionParser(call, trim, nullptr).read()) return;
  std::size_t removed = 0;
  const bool done = edit_typed<StreamEditor>(call, call.key(1), ValueType::kStream, KeyEvent::kXtrim,
                                             [&](StreamEditor& editor) {
                                               if (editor.stream() == nullptr) return removed;
                                               if (trim.references) {
                                                 const Trimmed trimmed =
                                                     trim_with_references(call, *editor.stream(), trim);
                                                 removed = trimmed.entries;
                                                 return removed + trimmed.acknowledgements;
                                               }
                                               removed = editor.stream()->trim(trim.trim);
                                               if (removed != 0 && trim.trim.whole_nodes)
                                                 propagate_exact(call, *editor.stream(), trim, call.size());
                                               return removed;
                                             });
  if (done) call.reply.integer(static_cast<std::int64_t>(removed));
}

constexpr ArgSpec kXtrimArgs[] = {key_arg(), block_arg("trim", kXaddTrim), kReferencesArg};
constexpr HistoryEntry kXtrimHistory[] = {{"6.2.0", "The options `MINID` and `LIMIT`."}};
constexpr CommandSpec kXtrim{
    .name = "XTRIM",
    .summary = "Removes the oldest entries of a stream.",
    .complexity = "O(N), N being the number of entries removed",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(4),
    .flags = flag::kWrite,
    .acl_also = category::kStream,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kDelete)},
    .args = kXtrimArgs,
    .tips = {"nondeterministic_output"},
    .history = kXtrimHistory,
    .handler = xtrim,
};

void xdel(Call& call) {
  const Entry* entry = call.db().find(call.key(1), Use::kChange);
  if (entry == nullptr) return call.reply.integer(0);
  std::vector<StreamId> ids;
  if (!is_of_type(call, *entry, ValueType::kStream) || !read_stream_ids(call, 2, ids)) return;
  std::size_t removed = 0;
  edit_typed<StreamEditor>(call, call.key(1), ValueType::kStream, KeyEvent::kXdel, [&](StreamEditor& editor) {
    Stream::Hint hint;
    for (const StreamId id : ids) removed += editor.stream()->erase(id, &hint) ? 1 : 0;
    return removed;
  });
  call.reply.integer(static_cast<std::int64_t>(removed));
}

constexpr ArgSpec kXdelArgs[] = {key_arg(), multiple(text_arg("id"))};
constexpr CommandSpec kXdel{
    .name = "XDEL",
    .summary = "Removes entries from a stream.",
    .complexity = "O(N), N being the number of ids given",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kFast,
    .acl_also = category::kStream,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kDelete)},
    .args = kXdelArgs,
    .handler = xdel,
};

constexpr ArgSpec kXsetidArgs[] = {key_arg(), text_arg("last-id"),
                                   optional(since("7.0.0", int_arg("entries_added", "ENTRIESADDED"))),
                                   optional(
                                       since("7.0.0", text_arg("max_deleted_entry_id", "MAXDELETEDID")))};
constexpr OptionTable kXsetidOptions(kXsetidArgs);

void xsetid(Call& call) {
  const auto id = read_stream_id(call, 2);
  if (!id) return;
  std::optional<std::int64_t> added;
  StreamId deleted;
  Options given(call, kXsetidOptions, 3);
  while (given.next()) {
    if (given.option() == kXsetidOptions["ENTRIESADDED"]) {
      added = call.integer(given.value());
      if (!added) return;
      if (*added < 0) return call.reply.error("ERR entries_added must be positive");
    } else {
      const auto given_id = read_stream_id(call, given.value());
      if (!given_id) return;
      deleted = *given_id;
      if (*id < deleted)
        return call.reply.error(
            "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
    }
  }
  if (given.is_refused()) return;
  const KeyRef key = call.key(1);
  auto change = call.db().before_change(key);
  if (change.entry() == nullptr) return call.reply.error(errors::kNoSuchKey);
  if (!is_of_type(call, *change.entry(), ValueType::kStream)) return;
  auto& stream = change.as<Stream>();
  if (call.compat().refuses_setid_below_deleted && *id < stream.max_deleted_id())
    return call.reply.error("ERR The ID specified in XSETID is smaller than current max_deleted_entry_id");
  if (stream.size() != 0) {
    if (*id < stream.newest_id()) return call.reply.error(errors::kLastIdTooSmall);
    if (added && stream.size() > static_cast<std::size_t>(*added))
      return call.reply.error(errors::kAddedCountTooSmall);
  }
  stream.set_last_id(*id);
  if (added) stream.set_entries_added(static_cast<std::uint64_t>(*added));
  if (deleted != StreamId{}) stream.set_max_deleted_id(deleted);
  change.count(1, KeyEvent::kXsetid);
  call.reply.ok();
}

constexpr HistoryEntry kXsetidHistory[] = {{"7.0.0", "The options `ENTRIESADDED` and `MAXDELETEDID`."}};
constexpr CommandSpec kXsetid{
    .name = "XSETID",
    .summary = "Sets a stream's last ID; used in replication.",
    .complexity = "O(1)",
    .since = "5.0.0",
    .group = Group::kStream,
    .arity = at_least(3),
    .flags = flag::kWrite | flag::kDenyOom | flag::kFast,
    .acl_also = category::kStream,
    .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
    .args = kXsetidArgs,
    .history = kXsetidHistory,
    .handler = xsetid,
};

}  // namespace

SpecList stream_change_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kXadd, &kXdel, &kXtrim, &kXsetid};
  return kSpecs;
}

SpecList stream_commands() {
  static const auto all = joined({stream_change_commands(), stream_range_commands(), stream_read_commands(),
                                  stream_claim_commands(), stream_group_commands(), stream_info_commands(),
                                  stream_acknowledge_commands(), stream_replication_commands()});
  return all;
}

}  // namespace skein
