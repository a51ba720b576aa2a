#include <skein/session/key_waits.h>

#include <algorithm>

#include <skein/session/session.h>

namespace skein {

void KeyWaits::enter(SuspendedCall& wait) {
  const WantedKeys& wanted = *wait.wanted_keys;
  if (waits_.empty()) wanted.keyspace.context().events.listen(*this);
  for (const DbKey& place : wanted.keys) waits_[place].by_arrival.emplace(wait.arrival, &wait);
  if (wanted.is_polled) polled_.insert(&wait);
}

void KeyWaits::poll(SuspendedCall& wait) {
  wait.wanted_keys->is_polled = true;
  polled_.insert(&wait);
}

void KeyWaits::leave(const SuspendedCall& wait) {
  const WantedKeys& wanted = *wait.wanted_keys;
  for (const DbKey& place : wanted.keys) {
    const auto at = waits_.find(place);
    // The entry may already be gone if the command listed the same key twice.
    if (at == waits_.end()) continue;
    at->second.by_arrival.erase(wait.arrival);
    if (at->second.by_arrival.empty()) waits_.erase(at);
  }
  if (waits_.empty()) wanted.keyspace.context().events.stop(*this);
  polled_.erase(&wait);
}

void KeyWaits::wake_polled() {
  for (const SuspendedCall* wait : polled_) {
    for (const DbKey& place : wait->wanted_keys->keys) note(place, waits_.at(place));
  }
}

std::size_t KeyWaits::count_keys_needed() const {
  return static_cast<std::size_t>(std::ranges::count_if(waits_, [](const auto& key) {
    return std::ranges::any_of(key.second.by_arrival, [](const auto& wait) {
      return wait.second->wanted_keys->loss == KeyLoss::kEndsWait;
    });
  }));
}

void KeyWaits::note(const DbKey& place, Waits& waits) {
  if (!std::exchange(waits.is_noted, true)) ready_.push_back(place);
}

void KeyWaits::on_changed(const KeyChange& change) {
  const auto at = waits_.find(DbKeyView{change.db, change.key.bytes, change.key.hash});
  if (at != waits_.end()) note(at->first, at->second);
}

void KeyWaits::on_flushed(int db) {
  for (auto& [place, waits] : waits_) {
    if (db < 0 || place.db == db) note(place, waits);
  }
}

void KeyWaits::on_swapped(int a, int b) {
  for (auto& [place, waits] : waits_) {
    if (place.db == a || place.db == b) note(place, waits);
  }
}

SuspendedCall* KeyWaits::next(const DbKey& place, std::uint64_t& served) {
  const auto at = waits_.find(place);
  if (at == waits_.end()) return nullptr;
  // Clear the flag now, so that a further change to the key puts it back in the ready queue.
  at->second.is_noted = false;
  const auto& waits = at->second.by_arrival;
  auto wait = waits.upper_bound(served);
  if (wait == waits.end()) return nullptr;
  const Database& db = wait->second->wanted_keys->keyspace.db(place.db);
  const Entry* const entry = db.peek(db.ref(place.key));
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
