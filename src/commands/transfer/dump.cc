// Values as bytes: DUMP gives one out, RESTORE takes it in. The payload itself is
// skein/persist/dump_payload.h.
#include <algorithm>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/command/handling/effect_unit.h>
#include <skein/command/handling/expiry_options.h>
#include <skein/command/handling/peer_limits.h>
#include <skein/command/handling/room.h>
#include <skein/command/table/grammar.h>
#include <skein/commands/transfer/specs.h>
#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/stream_entry.h>
#include <skein/persist/dump_payload.h>
#include <skein/services/process_actions.h>
#include <skein/services/replication_actions.h>
#include <skein/services/services.h>

namespace skein {

namespace {

void dump(Call& call) {
  const Entry* entry = call.db().find(call.key(1), Use::kRead);
  if (entry == nullptr) {
    call.reply.null();
  } else if (has_room_for_payload(call, dump_memory(*entry))) {
    const Settings& settings = call.node.settings;
    call.reply.bulk(ValueDumper(settings.rdbcompression, settings.rdb_audience()).dump(*entry));
  }
}

struct RestoreOptions {
  bool replace = false;
  bool absolute = false;
  KnownUse use;
};

// Nothing after a refusal was written. The two kinds of use exclude each other.
std::optional<RestoreOptions> parse_restore_options(Call& call) {
  RestoreOptions options;
  for (std::size_t i = 4; i < call.size(); ++i) {
    const bool more = i + 1 < call.size();
    if (call.is_word(i, "replace")) {
      options.replace = true;
    } else if (call.is_word(i, "absttl")) {
      options.absolute = true;
    } else if (call.is_word(i, "idletime") && more && !options.use.frequency) {
      const auto idle = call.integer(++i);
      if (!idle) return std::nullopt;
      if (*idle < 0) {
        call.reply.error(errors::kBadIdleTime);
        return std::nullopt;
      }
      options.use.idle = seconds{*idle};
    } else if (call.is_word(i, "freq") && more && !options.use.idle) {
      const auto frequency = call.integer(++i);
      if (!frequency) return std::nullopt;
      if (*frequency < 0 || *frequency > UINT8_MAX) {
        call.reply.error(errors::kBadFrequency);
        return std::nullopt;
      }
      options.use.frequency = static_cast<std::uint8_t>(*frequency);
    } else {
      call.reply.error(errors::kSyntax);
      return std::nullopt;
    }
  }
  return options;
}

// When the key shall expire: 0 as an argument means never. A time to live that 64 bits cannot hold
// comes out in the past, as with redis.
std::optional<UnixMillis> expiry_of(const Call& call, std::int64_t ttl, bool absolute) {
  if (ttl == 0) return std::nullopt;
  if (absolute) return UnixMillis{ttl};
  return UnixMillis{static_cast<std::int64_t>(static_cast<std::uint64_t>(ttl) +
                                              static_cast<std::uint64_t>(call.now.wall.value))};
}

// Each command for replicas repeats the key, so fields share one as far as they can.
constexpr std::size_t kFieldsInEffect = 1000;
// A key up to this length adds little to the words around each field.
constexpr std::size_t kUsualKey = 256;

// All replicas get the same stream, so a value is sent as commands if no payload suits every server.
bool needs_commands(const Entry& entry, bool has_ambiguous_backlen) {
  return entry.has_expiring_fields() || (has_ambiguous_backlen && entry.type() == ValueType::kStream);
}

// Commands can be much larger than the payload: each repeats the key, and each XADD also the field names.
std::size_t repeated_bytes(const Entry& entry) {
  const std::size_t key = entry.key().size();
  if (entry.type() == ValueType::kHash) return key <= kUsualKey ? 0 : key * HashView(entry).size();
  std::size_t bytes = 0;
  stream_of(entry).walk({}, kLastStreamId, [&](const Stream::Entry& each) {
    bytes += key;
    each.each([&](const packed::Element& field, const packed::Element&) { bytes += field.text.size(); });
    return true;
  });
  return bytes;
}

// Replies with an error if there is not enough memory.
bool has_room_for_commands(Call& call, const Entry& entry) {
  const std::size_t bytes = call.effects != nullptr ? repeated_bytes(entry) : 0;
  return bytes == 0 || has_room(call, bytes, bytes);
}

void propagate_fields(Call& call, const Entry& entry) {
  std::vector<std::string> pairs;  // copies: a packed number is spelt out for one visit only
  const auto send = [&] {
    std::vector<std::string_view> effect{"HSET", entry.key()};
    effect.insert(effect.end(), pairs.begin(), pairs.end());
    call.propagate(effect);
    pairs.clear();
  };
  HashView(entry).each([&](std::string_view field, std::string_view value) {
    if (pairs.size() == 2 * kFieldsInEffect) send();
    pairs.emplace_back(field);
    pairs.emplace_back(value);
  });
  send();
}

void propagate_field_expiries(Call& call, const Entry& entry) {
  std::vector<std::pair<UnixMillis, std::string>> fields;
  HashView(entry).each_with_expiry(
      [&](std::string_view field, std::string_view, std::optional<UnixMillis> expiry) {
        if (expiry) fields.emplace_back(*expiry, field);
      });
  std::ranges::sort(fields);
  for (std::size_t first = 0, end = 0; first < fields.size(); first = end) {
    const UnixMillis expiry = fields[first].first;
    while (end < std::min(fields.size(), first + kFieldsInEffect) && fields[end].first == expiry) ++end;
    const Digits moment{expiry.value};
    const Digits count{static_cast<std::int64_t>(end - first)};
    std::vector<std::string_view> effect{"HPEXPIREAT", entry.key(), moment, "FIELDS", count};
    for (std::size_t i = first; i < end; ++i) effect.emplace_back(fields[i].second);
    call.propagate(effect);
  }
}

// Sends the consumer groups in the payload of an empty stream, because commands cannot recreate all of their
// state, and then the entries as XADD.
void propagate_stream(Call& call, const Entry& entry) {
  const Stream& stream = stream_of(entry);
  auto empty = std::make_unique<Stream>();
  empty->groups() = stream.groups();
  empty->set_entries_added(stream.entries_added());
  empty->set_max_deleted_id(stream.max_deleted_id());
  const OwnedEntry groups(Entry::create_object({}, Encoding::kStream, std::move(empty), std::nullopt));
  ValueDumper dumper(call.node.settings.rdbcompression, RdbAudience{peer_limit(call)});
  call.propagate({"RESTORE", entry.key(), "0", dumper.dump(*groups)});
  stream.walk({}, kLastStreamId, [&](const Stream::Entry& each) {
    const StreamIdText id(each.id());
    std::vector<std::string_view> effect{"XADD", entry.key(), id};
    std::vector<packed::Element::Scratch> digits(2 * each.pairs());
    auto scratch = digits.begin();
    each.each([&](const packed::Element& field, const packed::Element& value) {
      effect.push_back(field.bytes(*scratch++));
      effect.push_back(value.bytes(*scratch++));
    });
    call.propagate(effect);
    return true;
  });
  const auto added = std::clamp<std::uint64_t>(stream.entries_added(), stream.size(), INT64_MAX);
  call.propagate({"XSETID", entry.key(), StreamIdText(stream.last_id()), "ENTRIESADDED",
                  Digits{static_cast<std::int64_t>(added)}});
}

void propagate_as_commands(Call& call, const Entry& entry) {
  const EffectUnit unit(call);
  call.propagate({"DEL", entry.key()});
  if (entry.type() == ValueType::kStream) {
    propagate_stream(call, entry);
  } else {
    propagate_fields(call, entry);
    propagate_field_expiries(call, entry);
  }
  if (entry.has_expiry()) call.propagate({"PEXPIREAT", entry.key(), Digits{entry.expiry().value}});
}

// Replicas are told the moment, and nothing of the time that has passed on the way; and a payload that each
// of them reads.
void propagate_restore(Call& call, const Entry& entry, bool is_absolute, bool has_ambiguous_backlen) {
  if (call.effects == nullptr) return;
  if (needs_commands(entry, has_ambiguous_backlen)) return propagate_as_commands(call, entry);
  const bool is_relative = entry.has_expiry() && !is_absolute;
  const bool suits = !has_ambiguous_backlen && is_payload_for_all(call.arg(3), peer_limit(call));
  if (suits && !is_relative) return;
  std::vector<std::string_view> effect(call.arguments.begin(), call.arguments.end());
  const Digits moment{is_relative ? entry.expiry().value : 0};
  if (is_relative) {
    effect[2] = moment;
    effect.emplace_back("ABSTTL");
  }
  std::optional<ValueDumper> dumper;
  if (!suits)
    effect[3] = dumper.emplace(call.node.settings.rdbcompression, RdbAudience{peer_limit(call)}).dump(entry);
  call.propagate(effect);
}

void restore(Call& call) {
  const auto options = parse_restore_options(call);
  if (!options) return;
  const KeyRef key = call.key(1);
  if (!options->replace && call.db().find(key, Use::kChange) != nullptr) {
    call.reply.error(errors::kBusyKey);
    return;
  }
  const auto ttl = call.integer(2);
  if (!ttl) return;
  if (*ttl < 0) {
    call.reply.error(errors::kBadTtl);
    return;
  }
  // What a primary or the append-only file brings has been taken once. A client's payload has to show that it
  // is whole.
  const bool is_vouched_for = call.session.is_primary_link && is_unsummed_payload(call.arg(3));
  if (!is_vouched_for && !is_dump_payload(call.arg(3), !services_of(call).process.skips_payload_sums)) {
    call.reply.error(errors::kBadPayload);
    return;
  }
  const std::size_t unpacked = unpacked_size(call.arg(3));
  // The unpacked bytes and the loader's memory are needed at the same time.
  const std::size_t peak = 2 * unpacked;
  if (unpacked > call.arg(3).size() && !has_room(call, unpacked, peak)) return;
  const auto expiry = expiry_of(call, *ttl, options->absolute);
  const auto log_remark = [&](std::string_view remark) {
    services_of(call).process.log_outsider("partially restored payloads",
                                           fmt::format("RESTORE of {}", remark));
  };
  bool has_ambiguous_backlen = false;
  auto entry = restore_value(call.arg(3), key.bytes, expiry, call.db().value_rules(), log_remark,
                             &has_ambiguous_backlen);
  if (!entry) {
    services_of(call).process.log_outsider("rejected payloads",
                                           fmt::format("RESTORE: the payload's integrity check failed: {}",
                                                       entry.error().message()));
    call.reply.error(errors::kBadValue);
    return;
  }
  if (expiry && is_over(call, *expiry)) {
    if (options->replace && call.db().erase(key)) {
      call.propagate({"DEL", key.bytes});
    } else {
      call.propagate_nothing();
    }
  } else {
    if ((*entry)->has_expiring_fields() && !may_expire_fields(call)) return;
    if (!may_create(call, (*entry)->type())) return;
    if (needs_commands(**entry, has_ambiguous_backlen) && !has_room_for_commands(call, **entry)) return;
    (*entry)->set_access_clock(call.db().access_clock(options->use));
    const Entry& restored = **entry;
    call.db().adopt(key, std::move(*entry), KeyEvent::kRestore);
    propagate_restore(call, restored, options->absolute, has_ambiguous_backlen);
  }
  call.reply.ok();
}

// A node that brings keys here deletes its own copies once it hears that they have arrived: they must not get
// lost with this node.
void restore_asking(Call& call) {
  if (call.origin == CallOrigin::kClient) services_of(call).replication.hold_replies(call.session);
  restore(call);
}

constexpr ArgSpec kDumpArgs[] = {key_arg()};
constexpr CommandSpec kDump{
    .name = "DUMP",
    .summary = "Serializes a key's value for RESTORE.",
    .complexity = "O(N), N being the size of the value",
    .since = "2.6.0",
    .group = Group::kGeneric,
    .arity = exactly(2),
    .flags = flag::kReadOnly,
    .acl_also = category::kKeyspace,
    .keys = {key_at(1, key_use::kReadOnly | key_use::kAccess)},
    .args = kDumpArgs,
    .tips = {"nondeterministic_output"},
    .handler = dump,
};

constexpr ArgSpec kRestoreArgs[] = {key_arg(),
                                    int_arg("ttl"),
                                    text_arg("serialized-value"),
                                    since("3.0.0", optional(word_arg("replace", "REPLACE"))),
                                    since("5.0.0", optional(word_arg("absttl", "ABSTTL"))),
                                    since("5.0.0", optional(int_arg("seconds", "IDLETIME"))),
                                    since("5.0.0", optional(int_arg("frequency", "FREQ")))};
constexpr HistoryEntry kRestoreHistory[] = {{"3.0.0", "REPLACE overwrites a key that is there."},
                                            {"5.0.0", "ABSTTL takes the time to live as a moment."},
                                            {"5.0.0", "IDLETIME and FREQ say how the key has been used."}};
constexpr CommandSpec kRestore{
    .name = "RESTORE",
    .summary = "Creates a key from a DUMP payload.",
    .complexity = "O(N), N being the size of the value",
    .since = "2.6.0",
    .group = Group::kGeneric,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kDenyOom,
    .acl_also = category::kKeyspace | category::kDangerous,
    .keys = {key_at(1, key_use::kOverwrite | key_use::kUpdate)},
    .args = kRestoreArgs,
    .history = kRestoreHistory,
    .handler = restore,
};

constexpr CommandSpec kRestoreAsking{
    .name = "RESTORE-ASKING",
    .summary = "RESTORE into a slot that is being imported, as MIGRATE sends it.",
    .complexity = "O(N), N being the size of the value",
    .since = "3.0.0",
    .group = Group::kServer,
    .arity = at_least(4),
    .flags = flag::kWrite | flag::kDenyOom | flag::kAsking,
    .acl_also = category::kKeyspace | category::kDangerous,
    .keys = {key_at(1, key_use::kOverwrite | key_use::kUpdate)},
    .args = kRestoreArgs,
    .history = kRestoreHistory,
    .doc_flags = doc_flag::kSysCmd,
    .handler = restore_asking,
};

}  // namespace

SpecList dump_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kDump, &kRestore, &kRestoreAsking};
  return kSpecs;
}

}  // namespace skein
