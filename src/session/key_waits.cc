#include <skein/session/key_waits.h>

#include <skein/session/session.h>

namespace skein {

void KeyWaits::enter(SuspendedCall& wait) {
  const WantedKeys& wanted = *wait.wanted_keys;
  // Deliveries and acknowledgements give a blocked client nothing new to read.
  constexpr KeyEvents::Mask kEvents = KeyEvents::kAll & ~KeyEvents::only(KeyEvent::kGroupChanged);
  if (waits_.empty()) wanted.keyspace.context().events.listen(*this, kEvents);
  for (const DbKey& db_key : wanted.keys) {
    Waits& waits = waits_[db_key];
    const bool is_new = waits.by_arrival.emplace(wait.arrival, &wait).second;
    if (is_new && wanted.loss == KeyLoss::kEndsWait) keys_needed_ += ++waits.needed_by == 1 ? 1 : 0;
  }
  if (wanted.is_polled) polled_.insert(&wait);
}

void KeyWaits::poll(SuspendedCall& wait) {
  wait.wanted_keys->is_polled = true;
  polled_.insert(&wait);
}

void KeyWaits::leave(const SuspendedCall& wait) {
  const WantedKeys& wanted = *wait.wanted_keys;
  for (const DbKey& db_key : wanted.keys) {
    const auto at = waits_.find(db_key);
    // The entry may already be gone if the command listed the same key twice.
    if (at == waits_.end()) continue;
    if (at->second.by_arrival.erase(wait.arrival) != 0 && wanted.loss == KeyLoss::kEndsWait)
      keys_needed_ -= --at->second.needed_by == 0 ? 1 : 0;
    if (at->second.by_arrival.empty()) waits_.erase(at);
  }
  if (waits_.empty()) wanted.keyspace.context().events.stop(*this);
  polled_.erase(&wait);
}

void KeyWaits::wake_polled() {
  for (const SuspendedCall* wait : polled_) {
    for (const DbKey& db_key : wait->wanted_keys->keys) mark_ready(db_key, waits_.at(db_key));
  }
}

void KeyWaits::mark_ready(const DbKey& db_key, Waits& waits) {
  if (!std::exchange(waits.is_ready, true)) ready_.push_back(db_key);
}

void KeyWaits::on_changed(const KeyChange& change) {
  const auto at = waits_.find(DbKeyView{change.db, change.key.bytes, change.key.hash});
  if (at != waits_.end()) mark_ready(at->first, at->second);
}

void KeyWaits::on_flushed(int db) {
  for (auto& [db_key, waits] : waits_) {
    if (db < 0 || db_key.db == db) mark_ready(db_key, waits);
  }
}

void KeyWaits::on_swapped(int a, int b) {
  for (auto& [db_key, waits] : waits_) {
    if (db_key.db == a || db_key.db == b) mark_ready(db_key, waits);
  }
}

SuspendedCall* KeyWaits::next(const DbKey& db_key, std::uint64_t& served) {
  const auto at = waits_.find(db_key);
  if (at == waits_.end()) return nullptr;
  // Clear the flag now, so that a further change to the key puts it back in the ready queue.
  at->second.is_ready = false;
  const auto& waits = at->second.by_arrival;
  auto wait = waits.upper_bound(served);
  if (wait == waits.end()) return nullptr;
  const Database& db = wait->second->wanted_keys->keyspace.db(db_key.db);
  const Entry* const entry = db.peek(db.ref(db_key.key));
  for (; wait != waits.end(); ++wait) {
    const WantedKeys& wanted = *wait->second->wanted_keys;
    const bool is_there = entry != nullptr && entry->type() == wanted.type;
    served = wait->first;
    if (is_there ? !wanted.has_some || wanted.has_some(*entry) : wanted.loss == KeyLoss::kEndsWait)
      return wait->second;
  }
  return nullptr;
}

}  // namespace skein
