// WATCH: which sessions must hear when a key changes.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/keyspace/db_key.h>
#include <skein/keyspace/keyspace.h>
#include <skein/session/session.h>

namespace skein {

class WatchTable : public KeyListener {
 public:
  // Listens to `keyspace` only while something is watched, so that nobody else pays.
  explicit WatchTable(Keyspace& keyspace) : keyspace_(keyspace) {}

  // Watching twice is watching once.
  void watch(Session& session, int db, const KeyRef& key);
  void unwatch_all(Session& session);
  [[nodiscard]] std::size_t watched_keys() const { return watchers_.size(); }
  // Whether the session's transaction must fail: a watched key changed, or has expired meanwhile.
  [[nodiscard]] bool is_broken(const Session& session) const;

  void on_changed(const KeyChange& change) override;
  void on_flushed(int db) override;
  // After SWAPDB: keys of either database that exist in one of them count as changed.
  void on_swapped(int a, int b);
  // The slots are another node's now: what their keys hold is no longer seen here.
  void on_slots_left(std::span<const Slot> slots);

 private:
  struct Watcher {
    Session* session;
    bool was_expired;  // on WATCH: the key was missing then, and that it goes is no change
  };
  using Watchers = std::vector<Watcher>;

  [[nodiscard]] DbKeyView place_of(int db, std::string_view key) const;

  Keyspace& keyspace_;
  DbKeyMap<Watchers> watchers_;
};

// Ends the session's transaction, and its watching.
inline void discard_transaction(Session& session) {
  session.end_transaction();
  if (session.watch_table != nullptr) session.watch_table->unwatch_all(session);
}

}  // namespace skein
