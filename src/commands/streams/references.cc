#include "references.h"

#include <algorithm>
#include <vector>

namespace skein {

namespace {

// Entries behind it have not been delivered to some group.
StreamId delivered_to_all(const Stream& stream) {
  StreamId least = kLastStreamId;
  for (const auto& [name, group] : stream.groups()) least = std::min(least, group.last_id);
  return least;
}

bool is_pending_anywhere(Stream& stream, StreamId id) {
  return std::ranges::any_of(stream.groups(),
                             [&](auto& named) { return named.second.find_pending(id) != nullptr; });
}

void drop_references(Stream& stream, StreamId id) {
  for (auto& [name, group] : stream.groups()) group.acknowledge(id);
}

}  // namespace

std::optional<References> references_at(const Call& call, std::size_t position) {
  if (call.origin != CallOrigin::kPrimary) return std::nullopt;
  if (call.is_word(position, "keepref")) return References::kKeep;
  if (call.is_word(position, "delref")) return References::kDrop;
  if (call.is_word(position, "acked")) return References::kAcked;
  return std::nullopt;
}

bool erase_entry(Stream& stream, StreamId id, References references) {
  if (references == References::kAcked && (id > delivered_to_all(stream) || is_pending_anywhere(stream, id)))
    return false;
  if (references == References::kDrop) drop_references(stream, id);
  return stream.erase(id);
}

std::size_t trim_entries(Stream& stream, const Stream::Trim& trim, References references) {
  if (references == References::kKeep) return stream.trim(trim);
  const bool spares_pending = references == References::kAcked;
  std::vector<StreamId> going;
  stream.walk({}, spares_pending ? delivered_to_all(stream) : kLastStreamId, [&](const Stream::Entry& entry) {
    if (stream.size() - going.size() <= trim.length && entry.id() >= trim.before) return false;
    if (!spares_pending || !is_pending_anywhere(stream, entry.id())) going.push_back(entry.id());
    return true;
  });
  if (!spares_pending) {
    for (const StreamId id : going) drop_references(stream, id);
    return stream.trim({.length = stream.size() - going.size()});
  }
  // What is trimmed does not count as deleted.
  const StreamId deleted = stream.max_deleted_id();
  for (const StreamId id : going) stream.erase(id);
  stream.set_max_deleted_id(deleted);
  return going.size();
}

}  // namespace skein
