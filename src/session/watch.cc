#include <skein/session/watch.h>

#include <algorithm>

#include <skein/base/checksums.h>

namespace skein {

DbKeyView WatchTable::place_of(int db, std::string_view key) const {
  return {db, key, hash_key(key, keyspace_.context().rules.hash_seed)};
}

void WatchTable::watch(Session& session, int db, const KeyRef& key) {
  // By the key and not by the session: who watches a million keys must not look at all of them for each.
  Watchers& watchers = watchers_[{db, std::string(key.bytes), key.hash}];
  const auto is_session = [&](const Watcher& watcher) { return watcher.session == &session; };
  if (!session.watched.empty() && std::any_of(watchers.begin(), watchers.end(), is_session)) return;
  const Entry* entry = keyspace_.db(db).peek(key);
  session.watched.push_back({db, std::string(key.bytes)});
  session.watched_memory += sizeof(WatchedKey) + key.bytes.size();
  watchers.push_back({&session, entry != nullptr && entry->expired_at(keyspace_.context().now)});
  session.watch_table = this;
  if (watchers_.size() == 1) keyspace_.context().events.listen(*this, KeyEvents::kAll & ~kEventsAside);
}

void WatchTable::unwatch_all(Session& session) {
  if (session.watched.empty()) return;
  for (const auto& watched : session.watched) {
    const auto at = watchers_.find(place_of(watched.db, watched.key));
    if (at == watchers_.end()) continue;
    Watchers& watchers = at->second;
    *std::find_if(watchers.rbegin(), watchers.rend(),
                  [&](const Watcher& watcher) { return watcher.session == &session; }) = watchers.back();
    watchers.pop_back();
    if (watchers.empty()) watchers_.erase(at);
  }
  session.watched.clear();
  session.watched_memory = 0;
  session.dirty_watch = false;
  session.watch_is_spent = false;
  if (watchers_.empty()) keyspace_.context().events.stop(*this);
}

bool WatchTable::is_broken(const Session& session) const {
  if (session.dirty_watch) return true;
  return std::any_of(session.watched.begin(), session.watched.end(), [&](const WatchedKey& watched) {
    const Database& db = keyspace_.db(watched.db);
    const Entry* entry = db.peek(db.ref(watched.key));
    if (entry == nullptr || !entry->expired_at(keyspace_.context().now)) return false;
    const Watchers& watchers = watchers_.find(place_of(watched.db, watched.key))->second;
    return std::any_of(watchers.begin(), watchers.end(), [&](const Watcher& watcher) {
      return watcher.session == &session && !watcher.was_expired;
    });
  });
}

void WatchTable::on_changed(const KeyChange& change) {
  const auto at = watchers_.find(DbKeyView{change.db, change.key.bytes, change.key.hash});
  if (at == watchers_.end()) return;
  for (const Watcher& watcher : at->second) {
    if (change.event == KeyEvent::kExpired && watcher.was_expired) continue;
    watcher.session->dirty_watch = true;
    watcher.session->watch_is_spent = true;
  }
}

void WatchTable::on_flushed(int db) {
  for (const auto& [place, watchers] : watchers_) {
    if (db >= 0 && place.db != db) continue;
    const Database& database = keyspace_.db(place.db);
    const Entry* entry = database.peek(database.ref(place.key));
    if (entry == nullptr) continue;
    const bool expired = entry->expired_at(keyspace_.context().now);
    for (const Watcher& watcher : watchers) {
      if (!expired || !watcher.was_expired) watcher.session->dirty_watch = true;
    }
  }
}

void WatchTable::on_slots_left(std::span<const Slot> slots) {
  std::vector<bool> has_left(kSlotCount);
  for (const Slot slot : slots) has_left[slot.value] = true;
  for (const auto& [place, watchers] : watchers_) {
    if (!has_left[slot_of_key(place.key).value]) continue;
    for (const Watcher& watcher : watchers) watcher.session->dirty_watch = true;
  }
}

void WatchTable::on_swapped(int a, int b) {
  for (auto& [place, watchers] : watchers_) {
    if (place.db != a && place.db != b) continue;
    const auto entry_in = [this, &key = place.key](int db) {
      const Database& database = keyspace_.db(db);
      return database.peek(database.ref(key));
    };
    const Entry* now = entry_in(place.db);
    const bool was_there = entry_in(place.db == a ? b : a) != nullptr;
    const bool is_expired = now != nullptr && now->expired_at(keyspace_.context().now);
    for (Watcher& watcher : watchers) {
      // A key whose time was over is as good as none: that it goes, or comes, is no change.
      const bool was_nothing = watcher.was_expired || !was_there;
      const bool is_nothing = now == nullptr || is_expired;
      if (!was_nothing || !is_nothing) watcher.session->dirty_watch = true;
      watcher.was_expired = is_expired;
    }
  }
}

}  // namespace skein
