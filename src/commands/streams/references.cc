#include "references.h"

#include <algorithm>

#include <skein/command/handling/effect_unit.h>

namespace skein {

namespace {

// Returns the lowest last-delivered ID of all consumer groups.
StreamId delivered_to_all(const Stream& stream) {
  StreamId least = kLastStreamId;
  for (const auto& [name, group] : stream.groups()) least = std::min(least, group.last_id);
  return least;
}

void propagate_with_ids(Call& call, std::initializer_list<std::string_view> head,
                        std::span<const StreamId> ids) {
  constexpr std::size_t kIdsPerCommand = 1000;
  while (!ids.empty()) {
    const auto part = ids.first(std::min(ids.size(), kIdsPerCommand));
    const std::vector<StreamIdText> texts(part.begin(), part.end());
    std::vector<std::string_view> args(head);
    args.insert(args.end(), texts.begin(), texts.end());
    call.propagate(args);
    ids = ids.subspan(part.size());
  }
}

}  // namespace

std::optional<References> references_at(const Call& call, std::size_t position) {
  if (call.is_word(position, "keepref")) return References::kKeep;
  if (call.is_word(position, "delref")) return References::kDrop;
  if (call.is_word(position, "acked")) return References::kAcked;
  return std::nullopt;
}

bool EntryRemoval::is_referenced(StreamId id) {
  return std::ranges::any_of(stream_.groups(), [&](auto& named) {
    return id > named.second.last_id || named.second.find_pending(id) != nullptr;
  });
}

bool EntryRemoval::acknowledge(std::string_view name, StreamGroup& group, StreamId id) {
  if (!group.acknowledge(id)) return false;
  acknowledged_[name].push_back(id);
  ++acknowledgements_;
  return true;
}

void EntryRemoval::drop_references(StreamId id) {
  for (auto& [name, group] : stream_.groups()) acknowledge(name, group, id);
}

EntryRemoval::Outcome EntryRemoval::erase(StreamId id) {
  if (references_ == References::kAcked && is_referenced(id)) return Outcome::kStillReferenced;
  if (references_ == References::kDrop) drop_references(id);
  if (!stream_.erase(id, &hint_)) return Outcome::kMissing;
  deleted_.push_back(id);
  return Outcome::kDeleted;
}

void EntryRemoval::trim(const Stream::Trim& trim) {
  // With KEEPREF, or for an exact trim of a stream without consumer groups, Stream::trim() is sufficient. An
  // approximate (~) trim with DELREF or ACKED always needs the loop below, because it also removes entries
  // from the listpack node in which it stops.
  if (references_ == References::kKeep || (stream_.groups().empty() && !trim.whole_nodes)) {
    trimmed_ = stream_.trim(trim);
    return;
  }
  const bool spares_referenced = references_ == References::kAcked;
  const StreamId end = spares_referenced ? delivered_to_all(stream_) : kLastStreamId;
  bool has_spared = false;
  bool is_done = false;
  StreamId from;
  for (std::size_t node = 0; node < stream_.nodes() && !is_done && from <= end; ++node) {
    const auto [last, live] = stream_.summarize_node(node);
    if (trim.limit != 0 && removed() + live > trim.limit) break;
    const std::size_t left = stream_.size() - removed();
    const bool is_wholly_due = left - std::min(left, trim.length) >= live || last < trim.before;
    stream_.walk(from, std::min(last, end), [&](const Stream::Entry& entry) {
      is_done = stream_.size() - removed() <= trim.length && entry.id() >= trim.before;
      if (is_done) return false;
      if (!spares_referenced) drop_references(entry.id());
      if (spares_referenced && is_referenced(entry.id())) {
        has_spared = true;
      } else {
        has_spared ? deleted_.push_back(entry.id()) : void(++trimmed_);
      }
      return true;
    });
    // As in Redis 8, stop at the listpack node that contains the threshold, even if ACKED has kept some
    // entries.
    if (!is_wholly_due) break;
    from = std::max(from, next_of(last).value_or(kLastStreamId));
  }
  stream_.trim({.length = stream_.size() - trimmed_});
  // Erasing entries advances max-deleted-entry-id, but a trim in Redis 8 does not. So if this trim came from
  // a Redis primary, restore the old value. A Skein primary keeps the new value to match its replicas, which
  // receive these deletions as XDEL.
  const StreamId max_deleted = stream_.max_deleted_id();
  for (const StreamId id : deleted_) stream_.erase(id, &hint_);
  if (call_.origin == CallOrigin::kPrimary) stream_.set_max_deleted_id(max_deleted);
}

void EntryRemoval::propagate() {
  if (acknowledged_.empty() && removed() == 0) return;
  if (call_.effects == nullptr) return call_.propagate_nothing();
  const EffectUnit unit(call_);
  const std::string_view key = call_.arg(1);
  for (const auto& [group, ids] : acknowledged_) propagate_with_ids(call_, {"XACK", key, group}, ids);
  if (trimmed_ != 0)
    call_.propagate(
        {"XTRIM", key, "MAXLEN", Digits(static_cast<std::int64_t>(stream_.size() + deleted_.size()))});
  propagate_with_ids(call_, {"XDEL", key}, deleted_);
}

}  // namespace skein
