// DEBUG OBJECT and DEBUG POPULATE: looking into the keyspace, and filling it.
#include "debug_commands.h"

#include <skein/base/text.h>
#include <skein/command/handling/object_facts.h>
#include <skein/command/handling/room.h>
#include <skein/command/handling/typed_key.h>
#include <skein/keyspace/list_entry.h>
#include <skein/keyspace/strings.h>
#include <skein/persist/dump_payload.h>
#include <skein/services/services.h>

namespace skein {

namespace {

// The bytes that the value alone takes in a snapshot: those of a payload without its type, version and
// checksum.
std::size_t serialized_length(const Entry& entry, bool compress) {
  constexpr std::size_t kAround = 1 + 2 + 8;
  return ValueDumper(compress).dump(entry).size() - kAround;
}

// As redis calls it: how many nodes of a quicklist there are, and how large.
std::string list_figures(const Entry& entry, const Settings& settings) {
  const auto* list = static_cast<const List*>(entry.object());
  std::size_t bytes = list == nullptr ? packed_bytes(entry).size() : 0;
  if (list != nullptr) list->each_piece([&](const List::Piece& piece) { bytes += piece.elements.size(); });
  const std::size_t nodes = list == nullptr ? 1 : list->pieces();
  return fmt::format(
      " ql_nodes:{} ql_avg_node:{:.2f} ql_listpack_max:{} ql_compressed:{} ql_uncompressed_size:{}", nodes,
      static_cast<double>(ListView(entry).size()) / static_cast<double>(nodes),
      settings.list_max_listpack_size, list != nullptr && list->compresses() ? 1 : 0, bytes);
}

}  // namespace

void debug_object(Call& call) {
  const Entry* entry = call.db().peek(call.key(2));
  if (entry == nullptr) {
    call.reply.error(errors::kNoSuchKey);
    return;
  }
  if (!has_room_for_payload(call, dump_memory(*entry))) return;
  const std::string_view encoding = encoding_name(*entry, call.db().value_rules(), call.compat());
  call.reply.status(
      fmt::format("Value at:{} refcount:{} encoding:{} serializedlength:{} lru:{} lru_seconds_idle:{}{}",
                  fmt::ptr(entry), reference_count(*entry, call.node.settings), encoding,
                  serialized_length(*entry, call.node.settings.rdbcompression), entry->access_clock().value,
                  call.db().idle_time(*entry).count(),
                  encoding == "quicklist" ? list_figures(*entry, call.node.settings) : ""));
}

void debug_populate(Call& call) {
  constexpr std::size_t kMost = std::size_t{1} << 32;
  const auto count = read_count(call, 2);
  if (!count) return;
  if (*count > kMost) {
    call.reply.error(errors::kValueOutOfRange);
    return;
  }
  const std::string_view prefix = call.size() > 3 ? call.arg(3) : "key";
  std::size_t size = 0;
  if (call.size() == 5) {
    const auto given = read_count(call, 4);
    if (!given) return;
    size = *given;
  }
  if (size > call.node.settings.proto_max_bulk_len) {
    call.reply.error(errors::kStringTooLong);
    return;
  }
  call.propagate_nothing();
  Database& db = call.db();
  for (std::size_t i = 0; i < *count; ++i) {
    const std::string name = fmt::format("{}:{}", prefix, i);
    const KeyRef key = db.ref(name);
    if (db.find(key, Use::kCheck) != nullptr) continue;
    std::string value = fmt::format("value:{}", i);
    if (size != 0) value.resize(size, '\0');
    set_string(db, key, value);
  }
  call.reply.ok();
}

}  // namespace skein
