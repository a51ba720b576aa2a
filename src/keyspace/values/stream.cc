#include <skein/keyspace/values/stream.h>

#include <algorithm>
#include <utility>

#include <skein/base/memory.h>

#include "frozen_stream.h"

namespace skein {

using packed::Listpack;

namespace {

constexpr std::int64_t kDeleted = 1;
constexpr std::int64_t kSameFields = 2;

// These functions read the counts of live and deleted entries from a node's master entry.
std::size_t live_of(const Listpack& list) { return static_cast<std::size_t>(list.at(list.begin()).number); }
std::size_t deleted_of(const Listpack& list) {
  return static_cast<std::size_t>(list.at(list.next(list.begin())).number);
}

// Decodes the element at `at`, and advances past it. Most flags, deltas and counts take two bytes. A branch
// with that constant size lets the CPU read ahead, instead of waiting for each element's size.
[[gnu::always_inline]] inline packed::Element take_stream_element(const Listpack& list, std::size_t& at) {
  if (const auto first = static_cast<std::uint8_t>(list.bytes()[at]); first < 0x80) [[likely]] {
    at += 2;
    return {.number = first, .is_number = true};
  }
  return list.at(std::exchange(at, list.next(at)));
}

void replace_number(std::string& bytes, std::size_t offset, std::int64_t number) {
  // Integers up to 127 are encoded in one byte, so they can be overwritten in place.
  constexpr std::int64_t kOneByte = 127;
  if (number <= kOneByte && static_cast<std::uint8_t>(bytes[offset]) <= kOneByte) {
    bytes[offset] = static_cast<char>(number);
    return;
  }
  std::string element;
  packed::append_element(element, number);
  packed::splice(bytes,
                 {.at = offset, .removed = packed::size_at(bytes.data() + offset), .inserted = element});
}

// Grows the node by half if `size` more bytes do not fit, but not beyond the size at which it is full. The
// string itself would double, and so take up to twice the node size limit.
void reserve_in_node(std::string& bytes, std::size_t size, std::size_t limit) {
  // The string has a terminator, and the count of entries may need another byte.
  const std::size_t needed = bytes.size() + size + 2;
  if (needed - 1 <= bytes.capacity()) return;
  std::string larger;
  larger.reserve(allocation_size(std::max(needed, std::min(needed + bytes.size() / 2, limit))) - 1);
  larger.append(bytes).swap(bytes);
}

// Calls `write`, which appends this many elements to the node, and restores the node's header and end marker.
template <typename Write>
void extend_node(std::string& bytes, std::int64_t elements, const Write& write) {
  const char end = bytes.back();
  bytes.pop_back();
  write();
  bytes.push_back(end);
  packed::splice(bytes, {.at = bytes.size() - 1, .elements = static_cast<int>(elements)});
}

// Returns a node with only a master entry, and with capacity for the entry that has these pairs.
std::string make_node_for(std::span<const std::string_view> pairs) {
  constexpr std::size_t kNumberBytes =
      16;  // Both entries have four numbers, which usually take two bytes each.
  std::size_t size = kNumberBytes;
  for (const std::string_view part : pairs) size += packed::element_size(part);
  std::string bytes = packed::empty_listpack();
  reserve_in_node(bytes, size, 0);
  const auto fields = static_cast<std::int64_t>(pairs.size() / 2);
  extend_node(bytes, fields + 4, [&] {
    packed::append_element(bytes, std::int64_t{0});
    packed::append_element(bytes, std::int64_t{0});
    packed::append_element(bytes, fields);
    for (std::size_t i = 0; i < pairs.size(); i += 2) packed::append_element(bytes, pairs[i]);
    packed::append_element(bytes, std::int64_t{0});
  });
  return bytes;
}

void count(std::string& bytes, std::int64_t live, std::int64_t deleted) {
  const Listpack list(bytes);
  const std::int64_t now_live = list.at(list.begin()).number + live;
  const std::int64_t now_deleted = list.at(list.next(list.begin())).number + deleted;
  // Update the deleted count first, because resizing the live count would shift its offset.
  if (deleted != 0) replace_number(bytes, list.next(list.begin()), now_deleted);
  replace_number(bytes, packed::kListpackHeader, now_live);
}

// Guesses whether `id` is in the second half of the entries from `first` to `last`. Requires first <= id.
bool is_in_second_half(StreamId id, StreamId first, StreamId last) {
  if (id >= last) return true;
  if (first.ms == last.ms) return id.seq - first.seq > last.seq - id.seq;
  return id.ms - first.ms > last.ms - id.ms;
}

}  // namespace

Stream::Cursor::Cursor(StreamId first, std::string_view listpack) : list_(listpack), first_(first) {
  const std::size_t fields = list_.next(list_.next(list_.begin()));
  master_pairs_ = static_cast<std::size_t>(list_.at(fields).number);
  master_fields_ = begin_ = list_.next(fields);
  // Skip the master entry's field names and its 0 terminator.
  for (std::size_t i = 0; i <= master_pairs_; ++i) begin_ = list_.next(begin_);
  next_ = begin_;
}

[[gnu::flatten]] bool Stream::Cursor::next() {
  if (next_ == list_.end()) return false;
  read(next_);
  // Skip the entry's data and its trailing element count, which is used for backward traversal.
  std::size_t at = entry_.value_;
  const std::size_t elements = entry_.field_ == entry_.value_ ? 2 * entry_.pairs_ : entry_.pairs_;
  for (std::size_t i = 0; i <= elements; ++i) at = list_.next(at);
  next_ = at;
  return true;
}

[[gnu::flatten]] bool Stream::Cursor::previous() {
  if (next_ == begin_) return false;
  std::size_t at = list_.previous(next_);
  for (std::int64_t left = list_.at(at).number; left > 0; --left) at = list_.previous(at);
  read(at);
  next_ = at;
  return true;
}

void Stream::Cursor::read(std::size_t at) {
  at_ = at;
  const std::int64_t flags = take_stream_element(list_, at).number;
  entry_.list_ = list_;
  entry_.id_.ms = first_.ms + static_cast<std::uint64_t>(take_stream_element(list_, at).number);
  entry_.id_.seq = first_.seq + static_cast<std::uint64_t>(take_stream_element(list_, at).number);
  if ((flags & kSameFields) != 0) {
    entry_.pairs_ = master_pairs_;
    entry_.field_ = master_fields_;
  } else {
    entry_.pairs_ = static_cast<std::size_t>(list_.at(at).number);
    entry_.field_ = at = list_.next(at);
  }
  entry_.value_ = at;
}

bool Stream::Cursor::is_deleted() const { return (list_.bytes()[at_] & kDeleted) != 0; }

void Stream::update_first_id() {
  first_id_ = {};
  if (nodes_.empty()) return;
  Cursor cursor = seek(0, {});
  while (cursor.next() && cursor.is_deleted()) first_position_ = cursor.position();
  first_id_ = cursor.entry().id();
}

Stream::Cursor Stream::seek(std::size_t node, StreamId id, Hint* hint) const {
  const Node& searched = nodes_[node];
  Cursor cursor(searched);
  if (node == 0) cursor.move_to(first_position_);
  StreamId start = node == 0 ? first_id_ : searched.first;
  if (id <= start) return cursor;
  if (hint != nullptr && hint->node_ == searched.first && start < hint->id_ && hint->id_ < id) {
    cursor.move_to(hint->position_);
    start = hint->id_;
  }
  // The IDs of deleted entries are ignored, because they can be out of order (see add_node).
  std::size_t position = cursor.position();
  if (is_in_second_half(id, start, node + 1 < nodes_.size() ? nodes_[node + 1].first : last_id_)) {
    cursor.to_end();
    position = cursor.position();
    while (cursor.previous()) {
      if (cursor.is_deleted()) continue;
      if (cursor.entry().id() >= id) position = cursor.position();
      if (cursor.entry().id() <= id) break;
    }
  } else {
    while (cursor.next() && (cursor.entry().id() < id || cursor.is_deleted())) position = cursor.position();
  }
  cursor.move_to(position);
  if (hint != nullptr) {
    hint->node_ = searched.first;
    hint->id_ = id;
    hint->position_ = cursor.position();
  }
  return cursor;
}

StreamId Stream::newest_id() const {
  StreamId newest;
  walk_back({}, kLastStreamId, [&](const Entry& entry) {
    newest = entry.id();
    return false;
  });
  return newest;
}

std::optional<Stream::Entry> Stream::find(StreamId id, Hint* hint) const {
  if (nodes_.empty()) return std::nullopt;
  Cursor cursor = seek(node_of(id), id, hint);
  if (!cursor.next() || cursor.entry().id() != id || cursor.is_deleted()) return std::nullopt;
  return cursor.entry();
}

std::optional<std::uint64_t> Stream::count_up_to(StreamId id) const {
  if (entries_added_ == 0) return 0;
  if (id == last_id_ || (size_ == 0 && id < last_id_)) return entries_added_;
  if (id > last_id_) return std::nullopt;
  const StreamId first = first_id();
  // If there are no XDEL gaps after the first entry, all removed entries precede it.
  if (max_deleted_id_ == StreamId{} || max_deleted_id_ < first) {
    if (id < first) return entries_added_ - size_;
    if (id == first) return entries_added_ - size_ + 1;
  }
  return std::nullopt;
}

void Stream::advance(StreamGroup& group, StreamId id, bool recounts) const {
  const bool has_gap =
      recounts ? group.last_id < first_id() || has_gap_from(group.last_id) : has_gap_from(id);
  if (group.entries_read && !has_gap) {
    ++*group.entries_read;
  } else if (entries_added_ != 0) {
    group.entries_read = count_up_to(id);
  }
  // Clamp the count, because it is propagated as a signed integer and a client can set the counters to
  // INT64_MAX.
  if (group.entries_read) group.entries_read = std::min<std::uint64_t>(*group.entries_read, INT64_MAX);
  group.last_id = id;
}

// Counts the undelivered entries instead of deriving the lag from `entries_read`. That counter omits entries
// that were removed before delivery, and so do the counters in RDB files written by Redis.
std::size_t Stream::lag_of(const StreamGroup& group) const {
  if (nodes_.empty() || group.last_id >= last_id_) return 0;
  const std::size_t node = node_of(group.last_id);
  std::size_t read_here = 0;
  for (Cursor cursor(nodes_[node]);
       cursor.next() && (cursor.is_deleted() || cursor.entry().id() <= group.last_id);)
    read_here += cursor.is_deleted() ? 0 : 1;
  const auto live_in = [&](std::size_t from, std::size_t until) {
    std::size_t live = 0;
    for (std::size_t i = from; i < until; ++i) live += live_of(Listpack(nodes_[i].bytes()));
    return live;
  };
  if (const std::size_t last = nodes_.size() - 1; node < last && erased_rank_ <= nodes_[node].rank) {
    const std::size_t between = nodes_[last].rank - nodes_[node + 1].rank;
    return live_in(node, node + 1) - read_here + between + live_in(last, last + 1);
  }
  const bool is_near_front = node < nodes_.size() / 2;
  return (is_near_front ? size_ - live_in(0, node) : live_in(node, nodes_.size())) - read_here;
}

std::size_t Stream::node_of(StreamId id) const {
  if (!nodes_.empty() && id >= nodes_.back().first) return nodes_.size() - 1;
  const auto nodes = nodes_.items();
  const auto after = std::ranges::upper_bound(nodes, id, std::less<>(), &Node::first);
  return after == nodes.begin() ? 0 : static_cast<std::size_t>(after - nodes.begin()) - 1;
}

void Stream::append(StreamId id, std::span<const std::string_view> pairs, const Limits& limits) {
  std::size_t size = 0;
  for (const std::string_view part : pairs) size += part.size();
  const auto is_full = [&](const Node& node) {
    if (node.bytes().size() + size >= packed::kMaxListpackBytes) return true;
    if (limits.bytes != 0 && node.bytes().size() + size >= limits.bytes) return true;
    const Listpack list(node.bytes());
    return limits.entries != 0 && live_of(list) + deleted_of(list) >= limits.entries;
  };
  const auto fields = static_cast<std::int64_t>(pairs.size() / 2);
  if (nodes_.empty() || is_full(nodes_.back())) {
    if (!nodes_.empty() && !nodes_.back().is_in_shared_block()) {
      const NodeEdit edit(*this, nodes_.back());
      std::string& full = nodes_.back().edit();
      if (fits_smaller_allocation(full.size() + 1, full.capacity() + 1)) full.shrink_to_fit();
    }
    push_node(id, make_node_for(pairs));
  }
  Node& node = nodes_.back();
  const NodeEdit edit(*this, node);
  std::string& bytes = node.edit();
  const Listpack list(bytes);
  const std::size_t master = list.next(list.next(list.begin()));
  bool same = list.at(master).number == fields;
  std::size_t field = list.next(master);
  for (std::size_t i = 0; same && i < pairs.size(); i += 2, field = list.next(field)) {
    same = packed::SearchValue(pairs[i]).is(list.at(field));
  }

  // The pairs may be large, so they are written directly into the node.
  std::string numbers;
  packed::append_element(numbers, same ? kSameFields : 0);
  packed::append_element(numbers, static_cast<std::int64_t>(id.ms - node.first.ms));
  packed::append_element(numbers, static_cast<std::int64_t>(id.seq - node.first.seq));
  if (!same) packed::append_element(numbers, fields);
  const std::size_t leading = numbers.size();
  const std::int64_t elements = 3 + fields + (same ? 0 : 1 + fields);
  packed::append_element(numbers, elements);
  const std::size_t step = same ? 2 : 1;
  std::size_t added = numbers.size();
  for (std::size_t i = step - 1; i < pairs.size(); i += step) added += packed::element_size(pairs[i]);
  // Most streams with one node stay small, so that node gets no spare capacity.
  reserve_in_node(bytes, added, nodes_.size() > 1 ? limits.bytes : 0);
  extend_node(bytes, elements + 1, [&] {
    bytes.append(numbers, 0, leading);
    for (std::size_t i = step - 1; i < pairs.size(); i += step) packed::append_element(bytes, pairs[i]);
    bytes.append(numbers, leading);
  });
  count(bytes, 1, 0);
  if (++size_ == 1) first_id_ = id;
  ++entries_added_;
  last_id_ = id;
}

void Stream::push_node(StreamId first, std::string bytes) {
  if (frozen() != nullptr) static_cast<Frozen*>(frozen())->on_node_added(first);
  Node::pack_last_nodes(nodes_, node_memory_);
  Node node(first, std::move(bytes));
  if (!nodes_.empty()) node.rank = nodes_.back().rank + live_of(Listpack(nodes_.back().bytes()));
  node_memory_ += node.memory();
  nodes_.push_back(std::move(node));
}

void Stream::drop(std::size_t node) {
  node_memory_ -= nodes_[node].memory();
  size_ -= live_of(Listpack(nodes_[node].bytes()));
  if (auto* const reader = static_cast<Frozen*>(frozen()); reader != nullptr && reader->needs(nodes_[node]))
    reader->save(std::move(nodes_[node]));
  nodes_.erase(node, 1);
  if (node != 0) return;
  if (nodes_.empty()) erased_rank_ = 0;
  first_position_ = 0;
  update_first_id();
}

void Stream::save_for_snapshot(const Node& node) {
  if (auto& reader = *static_cast<Frozen*>(frozen()); reader.needs(node)) reader.save(node);
}

void Stream::visit_parts(VisitPart visit) const {
  each_node([&](StreamId first, std::string_view bytes) { visit({.bytes = bytes, .first_id = first}); });
}

std::unique_ptr<FrozenValue> Stream::freeze(std::size_t& memory) {
  return std::make_unique<Frozen>(*this, memory);
}

void Stream::mark_deleted(std::size_t node, std::size_t offset) {
  if (node != 0) erased_rank_ = std::max(erased_rank_, nodes_[node].rank);
  if (live_of(Listpack(nodes_[node].bytes())) == 1) return drop(node);
  const NodeEdit edit(*this, nodes_[node]);
  std::string& bytes = nodes_[node].edit();
  replace_number(bytes, offset, Listpack(bytes).at(offset).number | kDeleted);
  count(bytes, -1, 1);
  --size_;
  if (node == 0) update_first_id();
}

bool Stream::erase(StreamId id, Hint* hint) {
  if (nodes_.empty()) return false;
  const std::size_t node = node_of(id);
  Cursor cursor = seek(node, id, hint);
  if (!cursor.next() || cursor.entry().id() != id || cursor.is_deleted()) return false;
  mark_deleted(node, cursor.offset());
  max_deleted_id_ = std::max(max_deleted_id_, id);
  return true;
}

Stream::NodeSummary Stream::summarize_node(std::size_t node) const {
  Cursor last(nodes_[node]);
  last.to_end();
  last.previous();
  return {last.entry().id(), live_of(Listpack(nodes_[node].bytes()))};
}

std::size_t Stream::trim(const Trim& trim) {
  std::size_t removed = 0;
  while (!nodes_.empty() && (size_ > trim.length || first_id_ < trim.before)) {
    const std::size_t live = live_of(Listpack(nodes_.front().bytes()));
    if (trim.limit != 0 && removed + live > trim.limit) break;
    if (size_ - std::min(size_, trim.length) >= live ||
        (first_id_ < trim.before && summarize_node(0).last < trim.before)) {
      drop(0);
      removed += live;
      continue;
    }
    if (trim.whole_nodes) break;
    const std::size_t trimmed = trim_first_node(trim);
    if (trimmed == live) drop(0);
    return removed + trimmed;
  }
  return removed;
}

std::size_t Stream::trim_first_node(const Trim& trim) {
  const NodeEdit edit(*this, nodes_.front());
  std::string& bytes = nodes_.front().edit();
  std::size_t removed = 0;
  for (Cursor cursor = seek(0, {}); cursor.next(); first_position_ = cursor.position()) {
    if (cursor.is_deleted()) continue;
    first_id_ = cursor.entry().id();
    if (size_ - removed <= trim.length && cursor.entry().id() >= trim.before) break;
    // The flags always take one byte, so they can be changed in place.
    bytes[cursor.offset()] = static_cast<char>(bytes[cursor.offset()] | kDeleted);
    ++removed;
  }
  count(bytes, -static_cast<std::int64_t>(removed), static_cast<std::int64_t>(removed));
  size_ -= removed;
  return removed;
}

namespace {

// Validates a node's listpack, structure and integer elements in one pass, because Cursor reads them without
// checks. Returns an error message or null.
[[gnu::flatten]] const char* check_stream_node(StreamId first, std::string_view bytes) {
  constexpr const char* kMalformed = "a stream has a malformed listpack";
  packed::ListpackChecker list(bytes);
  const auto number = [&]() -> std::optional<std::int64_t> {
    const char* const at = list.next();
    if (at == nullptr) return std::nullopt;
    if (const auto small = static_cast<std::uint8_t>(*at); small < 0x80) [[likely]]
      return small;
    const packed::Element element = packed::read_element(at);
    if (!element.is_number) return std::nullopt;
    return element.number;
  };
  const auto pass = [&](std::int64_t elements) {
    while (elements > 0 && list.next() != nullptr) --elements;
    return elements == 0;
  };
  const auto live = number();
  const auto deleted = live ? number() : std::nullopt;
  const auto master = deleted ? number() : std::nullopt;
  if (!master || *live <= 0 || *deleted < 0 || *master <= 0 || !pass(*master) || number() != 0)
    return kMalformed;
  std::int64_t alive = 0;
  std::int64_t marked = 0;
  StreamId before{};
  while (!list.is_done()) {
    // Deletions overwrite the flags in place, so they must have the one-byte encoding.
    const auto* const flags = reinterpret_cast<const std::uint8_t*>(list.next());
    if (flags == nullptr || *flags > (kDeleted | kSameFields)) return kMalformed;
    const auto ms = number();
    const auto seq = ms ? number() : std::nullopt;
    if (!seq) return kMalformed;
    const bool same = (*flags & kSameFields) != 0;
    const auto fields = same ? master : number();
    if (!fields || *fields <= 0 || *fields > INT32_MAX || !pass(same ? *fields : 2 * *fields))
      return kMalformed;
    if (number() != 3 + *fields + (same ? 0 : 1 + *fields)) return kMalformed;
    const StreamId id{first.ms + static_cast<std::uint64_t>(*ms),
                      first.seq + static_cast<std::uint64_t>(*seq)};
    if (id < first || (alive != 0 && id <= before)) return "a stream whose entries are not in order";
    // After XSETID has lowered the last ID, a deleted entry can be followed by entries with lower IDs.
    if ((*flags & kDeleted) == 0) before = id;
    ((*flags & kDeleted) != 0 ? marked : alive) += 1;
  }
  return alive != *live || marked != *deleted ? kMalformed : list.finish();
}

}  // namespace

const char* Stream::add_node(StreamId first, std::string_view bytes) {
  if (const char* problem = check_stream_node(first, bytes)) {
    const char* const cause = packed::check_listpack(bytes);
    return cause != nullptr ? cause : problem;
  }
  if (!nodes_.empty() && first <= newest_id()) return "a stream whose listpacks are not in order";
  push_node(first, std::string(bytes));
  size_ += live_of(Listpack(bytes));
  if (nodes_.size() == 1) update_first_id();
  return nullptr;
}

std::unique_ptr<ValueObject> Stream::copy() const {
  auto other = std::make_unique<Stream>();
  for (const Node& node : nodes_.items()) {
    other->nodes_.push_back(node);
    other->node_memory_ += other->nodes_.back().memory();
  }
  other->erased_rank_ = erased_rank_;
  other->size_ = size_;
  other->last_id_ = last_id_;
  other->max_deleted_id_ = max_deleted_id_;
  other->entries_added_ = entries_added_;
  other->groups_ = groups_;
  other->first_id_ = first_id_;
  other->first_position_ = first_position_;
  return other;
}

std::size_t Stream::memory() const {
  std::size_t bytes = allocation_size(sizeof(Stream)) + nodes_.memory() + node_memory_;
  for (const auto& [name, group] : groups_) bytes += allocation_size(sizeof(group)) + group.memory();
  return bytes;
}

std::size_t Stream::allocations() const {
  std::size_t count = nodes_.size();
  for (const auto& [name, group] : groups_) count += 1 + group.allocations();
  return count;
}

}  // namespace skein
