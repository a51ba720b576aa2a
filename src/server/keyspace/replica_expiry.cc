#include "replica_expiry.h"

#include <optional>

#include <skein/keyspace/hash_entry.h>
#include <skein/keyspace/keyspace.h>

namespace skein {

namespace {

constexpr KeyEvents::Mask kKeyArrives =
    KeyEvents::only(KeyEvent::kRenameTo) | KeyEvents::only(KeyEvent::kCopyTo) |
    KeyEvents::only(KeyEvent::kMoveTo) | KeyEvents::only(KeyEvent::kRestore);
constexpr KeyEvents::Mask kKeyLeaves =
    KeyEvents::only(KeyEvent::kDel) | KeyEvents::only(KeyEvent::kRenameFrom) |
    KeyEvents::only(KeyEvent::kMoveFrom) | KeyEvents::only(KeyEvent::kEvicted);

std::optional<UnixMillis> stored_deadline(const Database& db, std::string_view key, bool of_fields) {
  const Entry* const entry = db.peek(db.ref(key));
  if (entry == nullptr || !(of_fields ? entry->has_expiring_fields() : entry->has_expiry()))
    return std::nullopt;
  if (of_fields) return HashView(*entry).earliest_expiry();
  return entry->expiry();
}

}  // namespace

ReplicaExpiry::~ReplicaExpiry() { set_role(false, false); }

void ReplicaExpiry::set_role(bool is_replica, bool is_writable) {
  const bool listens = is_replica && (is_writable || !deadlines_.empty());
  if (std::exchange(is_listening_, listens) == listens) return;
  KeyEvents& events = keyspace_.context().events;
  if (listens) return events.listen(*this);
  events.stop(*this);
  by_deadline_.clear();
  deadlines_.clear();
}

void ReplicaExpiry::on_changed(const KeyChange& change) {
  const bool is_local = !keyspace_.context().rules.expired_live_on;
  if (!is_local && deadlines_.empty()) return;
  const KeyEvents::Mask event = KeyEvents::only(change.event);
  for (const bool of_fields : {false, true}) {
    Ttl ttl{change.db, std::string(change.key.bytes), of_fields};
    const bool is_set =
        (event & kKeyArrives) != 0 || change.event == (of_fields ? KeyEvent::kHexpire : KeyEvent::kExpire);
    if ((event & kKeyLeaves) != 0 || (is_set && !is_local)) {
      forget(ttl);
    } else if (is_set || deadlines_.contains(ttl)) {
      track(std::move(ttl));
    }
  }
}

void ReplicaExpiry::on_flushed(int db) {
  std::erase_if(by_deadline_, [db](const auto& one) { return db < 0 || one.second->db == db; });
  std::erase_if(deadlines_, [db](const auto& one) { return db < 0 || one.first.db == db; });
}

void ReplicaExpiry::track(Ttl ttl) {
  forget(ttl);
  if (const auto deadline = stored_deadline(keyspace_.db(ttl.db), ttl.key, ttl.of_fields))
    by_deadline_.emplace(*deadline, &deadlines_.emplace(std::move(ttl), *deadline).first->first);
}

void ReplicaExpiry::forget(const Ttl& ttl) {
  const auto found = deadlines_.find(ttl);
  if (found == deadlines_.end()) return;
  by_deadline_.erase({found->second, &found->first});
  deadlines_.erase(found);
}

bool ReplicaExpiry::expire_next() {
  KeyspaceContext& context = keyspace_.context();
  if (by_deadline_.empty() || by_deadline_.begin()->first >= context.now) return false;
  const UnixMillis deadline = by_deadline_.begin()->first;
  const Ttl ttl = *by_deadline_.begin()->second;
  forget(ttl);
  // If the key is no longer in the database where its TTL was recorded, search the other databases, because
  // SWAPDB moves keys without a key event.
  for (int i = 0; i < keyspace_.count(); ++i) {
    Database& db = keyspace_.db((ttl.db + i) % keyspace_.count());
    if (stored_deadline(db, ttl.key, ttl.of_fields) != deadline) continue;
    const KeyRef key = db.ref(ttl.key);
    // Skip the expired fields if the key itself has expired. The lookup below would delete the whole key,
    // although the key's TTL may have come from the primary.
    if (ttl.of_fields && db.peek(key)->expired_at(context.now)) break;
    const bool before = std::exchange(context.rules.delete_expired, true);
    (void)db.find(key, Use::kCheck);
    context.rules.delete_expired = before;
    if (ttl.of_fields) track({db.index(), ttl.key, true});
    break;
  }
  return true;
}

}  // namespace skein
