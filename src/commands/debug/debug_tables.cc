// Implements DEBUG HTSTATS, HTSTATS-KEY, LISTPACK and QUICKLIST-PACKED-THRESHOLD.
#include "debug_commands.h"

#include <skein/base/text.h>
#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/packed_entry.h>
#include <skein/keyspace/set_entry.h>
#include <skein/services/process_actions.h>
#include <skein/services/services.h>

namespace skein {

namespace {

// Formats the first lines of Redis's hash table statistics. The chain statistics are omitted, because Skein's
// tables use open addressing.
std::string table_lines(std::size_t capacity, std::size_t elements) {
  if (elements == 0)
    return "Hash table 0 stats (main hash table):\nNo stats available for empty dictionaries\n";
  return fmt::format("Hash table 0 stats (main hash table):\n table size: {}\n number of elements: {}\n",
                     capacity, elements);
}

constexpr std::size_t kBucketCapacity = Bucket::kSlots;

bool is_in_table(const Entry& entry) { return name_of(entry.encoding()) == "hashtable"; }

}  // namespace

void debug_htstats(Call& call) {
  const auto index = call.integer(2);
  if (!index) return;
  if (*index < 0 || *index >= call.keyspace.count()) return call.reply.error("ERR Out of range database");
  const Database& db = call.keyspace.db(static_cast<int>(*index));
  // Expiry times are stored with the keys, so the expires table is reported as empty.
  call.reply.verbatim("txt", fmt::format("[Dictionary HT]\n{}[Expires HT]\n{}",
                                         table_lines(db.bucket_count() * kBucketCapacity, db.size()),
                                         table_lines(0, 0)));
}

void debug_htstats_key(Call& call) {
  const Entry* entry = call.db().peek(call.key(2));
  if (entry == nullptr) return call.reply.error(errors::kNoSuchKey);
  if (!is_in_table(*entry))
    return call.reply.error(
        "ERR The value stored at the specified key is not represented using an hash table");
  const auto* table = static_cast<const FieldTable*>(entry->object());
  const std::size_t size =
      entry->type() == ValueType::kHash ? HashView(*entry).size() : SetView(*entry).size();
  call.reply.verbatim("txt", table_lines(table != nullptr ? table->buckets() * kBucketCapacity : size, size));
}

void debug_listpack(Call& call) {
  const Entry* entry = call.db().peek(call.key(2));
  if (entry == nullptr) return call.reply.error(errors::kNoSuchKey);
  if (!is_listpack(entry->encoding())) return call.reply.error("ERR Not a listpack encoded object.");
  std::string storage;
  const packed::Listpack list(plain_listpack(*entry, storage));
  std::string line = fmt::format("Listpack of {} bytes:", list.bytes().size());
  packed::Element::Scratch scratch;
  for (std::size_t at = list.begin(); at != list.end(); at = list.next(at))
    line += fmt::format(" {}", quote(list.at(at).bytes(scratch)));
  services_of(call).process.log_notice(line);
  call.reply.status("Listpack structure printed on stdout");
}

void debug_packed_threshold(Call& call) {
  // For compatibility with Redis, check that the argument is a memory size below 4 GB. The value has no
  // effect.
  const std::string_view text = call.arg(2);
  const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  constexpr std::pair<std::string_view, std::int64_t> kUnits[] = {
      {"", 1},          {"b", 1},        {"k", 1000},          {"kb", 1 << 10},
      {"m", 1'000'000}, {"mb", 1 << 20}, {"g", 1'000'000'000}, {"gb", 1 << 30},
  };
  const auto number = parse_int64(text.substr(0, digits));
  std::int64_t size = -1;
  for (const auto& [unit, bytes] : kUnits) {
    if (number && equals_ignore_case(text.substr(digits), unit) &&
        __builtin_mul_overflow(*number, bytes, &size))
      size = -1;
  }
  constexpr std::int64_t kMaxSize = std::int64_t{1} << 32;
  if (size < 0 || size >= kMaxSize)
    return call.reply.error("ERR argument must be a memory value bigger than 1 and smaller than 4gb");
  call.reply.ok();
}

}  // namespace skein
