// Implements CLIENT TRACKING: records which clients may have cached a key, and sends invalidation messages.
//
// By default, a client gets one invalidation for a key that it has read, and no more until it reads the key
// again. With BCAST, it gets all changed keys that match its prefixes, batched per event loop iteration. As
// in Redis, tracking ignores the database number.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/random.h>
#include <skein/command/call_listener.h>
#include <skein/command/table/flags.h>
#include <skein/keyspace/key_events.h>
#include <skein/keyspace/keyspace.h>
#include <skein/pubsub/tracked_keys.h>
#include <skein/session/session_registry.h>
#include <skein/session/tracking_session.h>

namespace skein {

struct Settings;

class Tracking final : public KeyListener, public CallListener {
 public:
  // All arguments must outlive this object.
  Tracking(Keyspace& keyspace, const SessionRegistry& sessions, CallListeners& calls,
           const Settings& settings)
      : keyspace_(keyspace),
        sessions_(sessions),
        calls_(calls),
        settings_(settings),
        random_(keyspace.context().rules.hash_seed),
        readers_(keyspace.context().rules.hash_seed) {}

  // Enables tracking for a client. The options replace any earlier ones, except that BCAST prefixes
  // accumulate.
  void start(Session& session, TrackingSession options);
  void stop(Session& session);
  // Sets tracking-table-max-keys, where 0 means no limit. A key evicted from the table is invalidated as if
  // it had changed.
  void set_limit(std::size_t keys) {
    limit_ = keys == 0 ? SIZE_MAX : keys;
    trim_table();
  }

  // Records the keys that the command read, if its client has tracking enabled.
  void on_called(const Call& call) override;
  void on_changed(const KeyChange& change) override;
  void on_flushed(int db) override;
  // Sends the pending BCAST invalidations. Called at the end of each event loop iteration.
  void send_broadcasts();
  [[nodiscard]] bool has_broadcasts() const { return !pending_prefixes_.empty(); }
  // Evicts keys above tracking-table-max-keys, and frees the entries of discarded tracking tables. Each call
  // does a bounded amount of work, so the server calls this function periodically.
  void trim_table() { trim_table(kTrimBatch); }

  struct Stats {
    std::size_t clients = 0;
    std::size_t keys = 0;
    std::size_t items = 0;  // The number of tracked (client, key) pairs.
    std::size_t prefixes = 0;
  };
  [[nodiscard]] Stats stats() const {
    return {clients_, readers_.size(), readers_.items(), prefixes_.size()};
  }

 private:
  struct Prefix {
    std::vector<std::uint64_t> sessions;
    // Maps each key changed since the last broadcast to the ID of the client that changed it, for NOLOOP. The
    // ID is 0 if no client or several clients changed the key.
    std::map<std::string, std::uint64_t, std::less<>> changed;
  };

  void remember_keys(const Call& call);
  void remember(std::uint64_t session, const KeyRef& key);
  static constexpr std::size_t kTrimBatch = 1000;
  void trim_table(std::size_t most);
  void discard_table();
  void queue_broadcasts(std::string_view key, std::uint64_t by);
  // Notifies the clients that read a key. `by` is the writer's client ID.
  void invalidate_readers(const TrackedKeys::Record& record, std::uint64_t by);
  // Sends an invalidation message. An empty `keys` invalidates the client's whole cache.
  void send_invalidation(Session& session, std::span<const std::string_view> keys);
  void listen_if_used();

  Keyspace& keyspace_;
  const SessionRegistry& sessions_;
  CallListeners& calls_;
  const Settings& settings_;
  Random random_;
  std::size_t limit_ = 1'000'000;
  std::size_t clients_ = 0;
  TrackedKeys readers_;
  std::vector<TrackedKeys> discarded_;  // These are freed incrementally to avoid latency spikes.
  std::map<std::string, Prefix, std::less<>> prefixes_;
  std::map<std::string_view, Prefix*>
      pending_prefixes_;         // The BCAST prefixes that have pending invalidations.
  std::vector<FoundKey> found_;  // A buffer for key extraction, reused to avoid allocations.
};

}  // namespace skein
