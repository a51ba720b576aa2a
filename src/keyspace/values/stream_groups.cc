#include <skein/keyspace/values/stream_groups.h>

#include <algorithm>
#include <vector>

namespace skein {

namespace {

// The overhead of a std::map node in bytes.
constexpr std::size_t kMapNode = 32;

}  // namespace

StreamGroup::StreamGroup(const StreamGroup& other)
    : last_id(other.last_id),
      entries_read(other.entries_read),
      pending_(other.pending_),
      releases_(other.releases_),
      next_rank_(other.next_rank_),
      consumers_(other.consumers_) {
  pending_.each(
      [&](PendingEntry& entry) { entry.consumer = &consumers_.find(entry.consumer->name)->second; });
}

StreamConsumer* StreamGroup::find_consumer(std::string_view name) {
  const auto at = consumers_.find(name);
  return at == consumers_.end() ? nullptr : &at->second;
}

std::size_t StreamGroup::count_consumers() const {
  return consumers_.size() - (!consumers_.empty() && consumers_.begin()->second.is_placeholder() ? 1 : 0);
}

StreamConsumer& StreamGroup::placeholder() { return consumers_[""]; }

StreamConsumer* StreamGroup::add_consumer(std::string_view name, UnixMillis now) {
  const auto [at, is_new] = consumers_.try_emplace(std::string(name));
  if (!is_new && !at->second.is_placeholder()) return nullptr;
  at->second.name = name;
  at->second.seen = now;
  return &at->second;
}

void StreamGroup::remove_consumer(StreamConsumer& consumer) {
  // Searching for one entry costs about as much as passing over this many.
  constexpr std::size_t kSearchCost = 32;
  if (consumer.pending.size() * kSearchCost > pending_.size()) {
    pending_.erase_if([&](const PendingEntry& entry) {
      if (entry.consumer == &consumer) remove_from_claim_order(entry);
      return entry.consumer == &consumer;
    });
  } else {
    consumer.pending.walk({}, [&](const StreamConsumer::PendingId& own) {
      remove_from_claim_order(*pending_.find(own.id));
      return pending_.erase(own.id);
    });
  }
  consumers_.erase(consumer.name);
}

void StreamGroup::add_pending(const PendingEntry& entry) {
  pending_.insert(entry);
  add_to_claim_order(entry);
  entry.consumer->pending.insert({entry.id});
}

void StreamGroup::assign(PendingEntry& entry, StreamConsumer& to) {
  entry.consumer = &to;
  add_to_claim_order(entry);
  to.pending.insert({entry.id});
}

void StreamGroup::reassign(PendingEntry& entry, StreamConsumer& to) {
  if (entry.consumer == &to) return;
  entry.consumer->pending.erase(entry.id);
  entry.consumer = &to;
  to.pending.insert({entry.id});
}

void StreamGroup::set_delivered(PendingEntry& entry, UnixMillis time) {
  remove_from_claim_order(entry);
  entry.delivered = time;
  add_to_claim_order(entry);
}

std::pair<std::int64_t, StreamId> StreamGroup::index_key(const PendingEntry& entry) const {
  const Release* const release = releases_.find(entry.id);
  return {release != nullptr ? release->rank : entry.delivered.value, entry.id};
}

void StreamGroup::add_to_claim_order(const PendingEntry& entry) {
  if (entry.is_released()) releases_.insert({entry.id, next_rank_++});
  if (by_delivery_ != nullptr) by_delivery_->insert(index_key(entry));
}

void StreamGroup::remove_from_claim_order(const PendingEntry& entry) {
  if (by_delivery_ != nullptr) by_delivery_->erase(index_key(entry));
  if (!releases_.empty()) releases_.erase(entry.id);
}

void StreamGroup::walk_in_restore_order(const std::function<bool(const PendingEntry&)>& visit) const {
  std::vector<std::pair<std::int64_t, const PendingEntry*>> released;
  bool continues = true;
  pending_.walk({}, [&](const PendingEntry& entry) {
    if (entry.is_released()) {
      released.emplace_back(index_key(entry).first, &entry);
    } else {
      continues = visit(entry);
    }
    return continues;
  });
  std::ranges::sort(released);
  for (const auto& [rank, entry] : released) continues = continues && visit(*entry);
}

std::vector<StreamId> StreamGroup::find_idle(UnixMillis time, std::size_t limit,
                                             const std::function<bool(StreamId)>& exists) const {
  if (time.value < 0) return {};
  if (by_delivery_ == nullptr) {
    by_delivery_ = std::make_unique<DeliveryIndex>();
    pending_.walk({}, [&](const PendingEntry& entry) {
      by_delivery_->insert(by_delivery_->end(), index_key(entry));
      return true;
    });
  }
  std::vector<StreamId> ids;
  for (auto at = by_delivery_->begin();
       at != by_delivery_->end() && at->first <= time.value && ids.size() < limit;) {
    if (exists(at->second)) {
      ids.push_back((at++)->second);
    } else {
      at = by_delivery_->erase(at);
    }
  }
  return ids;
}

bool StreamGroup::acknowledge(StreamId id) {
  const PendingEntry* entry = pending_.find(id);
  if (entry == nullptr) return false;
  entry->consumer->pending.erase(id);
  remove_from_claim_order(*entry);
  return pending_.erase(id);
}

std::size_t StreamGroup::memory() const {
  std::size_t bytes = pending_.memory() + releases_.memory();
  if (by_delivery_ != nullptr)
    bytes += by_delivery_->size() * allocation_size(kMapNode + sizeof(DeliveryIndex::value_type));
  for (const auto& [name, consumer] : consumers_)
    bytes += allocation_size(kMapNode + sizeof(std::string) + sizeof(consumer)) + consumer.pending.memory();
  return bytes;
}

std::size_t StreamGroup::allocations() const {
  std::size_t count =
      pending_.allocations() + releases_.allocations() + (by_delivery_ != nullptr ? by_delivery_->size() : 0);
  for (const auto& [name, consumer] : consumers_) count += 1 + consumer.pending.allocations();
  return count;
}

}  // namespace skein
