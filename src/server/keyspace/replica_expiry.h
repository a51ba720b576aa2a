// Deletes expired keys and hash fields whose TTL was set by a client of a writable replica.
//
// A replica normally waits for its primary's DEL, but the primary does not know these TTLs. A TTL that came
// from the primary is left alone, because a command that extends it may still be on its way.
#pragma once

#include <compare>
#include <map>
#include <set>
#include <string>
#include <utility>

#include <skein/base/time.h>
#include <skein/keyspace/key_events.h>

namespace skein {

class Keyspace;

class ReplicaExpiry final : public KeyListener {
 public:
  explicit ReplicaExpiry(Keyspace& keyspace) : keyspace_(keyspace) {}
  ReplicaExpiry(const ReplicaExpiry&) = delete;
  ReplicaExpiry& operator=(const ReplicaExpiry&) = delete;
  ~ReplicaExpiry() override;

  // Starts or stops tracking TTLs. Call it after the role or replica-read-only has changed, before the next
  // command runs.
  void set_role(bool is_replica, bool is_writable);
  // Expires the tracked key or hash fields with the earliest deadline. Returns false if no deadline has
  // passed.
  bool expire_next();

  void on_changed(const KeyChange& change) override;
  void on_flushed(int db) override;

 private:
  // Identifies a tracked TTL: the key's own or, if `of_fields` is set, the earliest among its hash fields.
  // The expiry time itself is in `deadlines_`.
  struct Ttl {
    int db;
    std::string key;
    bool of_fields;
    auto operator<=>(const Ttl&) const = default;
  };
  void track(Ttl ttl);
  void forget(const Ttl& ttl);

  Keyspace& keyspace_;
  std::map<Ttl, UnixMillis> deadlines_;
  std::set<std::pair<UnixMillis, const Ttl*>> by_deadline_;  // The pointers refer to keys of `deadlines_`.
  bool is_listening_ = false;
};

}  // namespace skein
