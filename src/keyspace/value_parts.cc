#include <skein/keyspace/value_parts.h>

#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/packed_entry.h>
#include <skein/keyspace/set_entry.h>
#include <skein/keyspace/values/list_piece.h>
#include <skein/keyspace/zset_entry.h>

namespace skein {

void visit_parts(const Entry& entry, VisitPart visit) {
  if (const ValueObject* const object = entry.object()) return object->visit_parts(visit);
  if (entry.type() == ValueType::kHash) {
    HashView(entry).each_with_expiry(
        [&](std::string_view field, std::string_view value, std::optional<UnixMillis> expiry) {
          visit({.name = field, .bytes = value, .expiry = expiry});
        });
  } else if (entry.type() == ValueType::kSet) {
    SetView(entry).each([&](std::string_view member) { visit({.name = member}); });
  } else if (entry.type() == ValueType::kZset) {
    ZsetView(entry).each(
        [&](std::string_view member, double score) { visit({.name = member, .score = score}); });
  } else if (entry.type() == ValueType::kList) {
    const ListPiece piece = ListPiece::of(packed_bytes(entry));
    visit({.bytes = piece.elements, .count = piece.count});
  }
}

}  // namespace skein
