// Defragments a stream: first its nodes, and then each group's PEL followed by the group's consumers.
#include <skein/keyspace/values/stream.h>

namespace skein {

namespace {

// Moving a stream's ring or a consumer takes time for each of its nodes or pending entries. With more than
// this many it stays in place, because it is then a small share of the stream's memory.
constexpr std::size_t kMaxItemsToRelink = 128;

}  // namespace

void StreamNode::defragment(Relocator& relocator) {
  if (auto* own = std::get_if<std::string>(&bytes_)) return relocator.relocate(*own);
  // A small shared block is freed when all of its nodes have left it.
  const SharedRange& range = std::get<SharedRange>(bytes_);
  relocator.relocate_with(range.block.get(), range.size, [this] { bytes_ = std::string(bytes()); });
}

ValueObject* Stream::relocate(Relocator& relocator) {
  std::unique_ptr<Stream> stream(this);
  relocator.relocate(stream);
  return stream.release();
}

bool Stream::defragment_step(DefragCursor& cursor, Relocator& relocator) {
  if (cursor.part == DefragCursor::Part::kEntries) {
    if (cursor.position == 0 && nodes_.size() <= kMaxItemsToRelink) nodes_.defragment(relocator);
    if (cursor.position < nodes_.size()) {
      const NodeEdit edit(*this, nodes_[cursor.position]);
      nodes_[cursor.position++].defragment(relocator);
      return true;
    }
    cursor = {.part = DefragCursor::Part::kGroup};
  }
  auto group = groups_.lower_bound(cursor.group);
  if (group == groups_.end()) return false;
  if (group->second.defragment_step(cursor, relocator)) return true;
  relocator.relocate_node(groups_, group);
  if (++group == groups_.end()) return false;
  cursor = {.part = DefragCursor::Part::kGroup, .group = group->first};
  return true;
}

bool StreamGroup::defragment_step(DefragCursor& cursor, Relocator& relocator) {
  if (cursor.part == DefragCursor::Part::kGroup) {
    if (defragment_pending(cursor.position++, relocator)) return true;
    cursor.part = DefragCursor::Part::kConsumer;
    cursor.position = 0;
  }
  auto consumer = consumers_.lower_bound(cursor.consumer);
  if (consumer == consumers_.end()) return false;
  if (!consumer->second.pending.defragment(cursor.position++, relocator).empty()) return true;
  relocate_consumer(consumer, relocator);
  if (++consumer == consumers_.end()) return false;
  cursor.consumer = consumer->first;
  cursor.position = 0;
  return true;
}

bool StreamGroup::defragment_pending(std::size_t run, Relocator& relocator) {
  if (run == 0) relocator.relocate(by_delivery_);
  const bool has_releases = !releases_.defragment(run, relocator).empty();
  const auto entries = pending_.defragment(run, relocator);
  if (by_delivery_ != nullptr) {
    for (const PendingEntry& entry : entries) {
      auto indexed = by_delivery_->find(index_key(entry));
      if (indexed != by_delivery_->end()) relocator.relocate_node(*by_delivery_, indexed);
    }
  }
  return has_releases || !entries.empty();
}

void StreamGroup::relocate_consumer(Consumers::iterator& at, Relocator& relocator) {
  relocator.relocate(at->second.name);
  if (at->second.pending.size() > kMaxItemsToRelink || !relocator.relocate_node(consumers_, at)) return;
  at->second.pending.each(
      [&](const StreamConsumer::PendingId& own) { pending_.find(own.id)->consumer = &at->second; });
}

}  // namespace skein
