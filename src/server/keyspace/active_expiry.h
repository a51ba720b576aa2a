// Implements the active expire cycle, which deletes expired keys and hash fields that no client accesses.
// Each cron tick starts a cycle, which runs in short slices until it finds little to delete.
#pragma once

#include <cstdint>

#include <skein/base/time.h>

#include "replica_expiry.h"
#include "slice_timer.h"

namespace skein {

class CommandStats;
class Config;
class Database;
class Keyspace;
class Loading;

class ActiveExpiry {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Keyspace& keyspace;
    CommandStats& stats;
    Turn& turn;
    const Loading& loading;
  };
  explicit ActiveExpiry(Parts parts)
      : parts_(parts),
        on_replica_(parts.keyspace),
        slices_(parts.loop, parts.turn, [this] { run_slice(); }) {}

  [[nodiscard]] ReplicaExpiry& on_replica() { return on_replica_; }

  // Implements DEBUG SET-ACTIVE-EXPIRE.
  void set_on(bool on) { is_on_ = on; }
  // Starts a cycle and runs its first slice. `hz` is how often this is called per second. Returns false if
  // expired keys may not be deleted now.
  bool sweep(int hz);
  // Runs one time slice of the current expire cycle. If work remains, schedules another slice and returns
  // true.
  bool run_slice();

  [[nodiscard]] microseconds time_spent() const { return time_spent_; }
  // Returns how often a cycle was still unfinished at the next cron tick.
  [[nodiscard]] std::uint64_t time_cap_hits() const { return time_cap_hits_; }
  void reset_statistics() {
    time_spent_ = {};
    time_cap_hits_ = 0;
  }

 private:
  struct Cycle {
    int hz = 0;
    int databases_left = 0;
    microseconds took{};
    // The number of buckets scanned in the current database, and its expiry_rounds() when the scan began.
    std::size_t scanned = 0;
    std::uint64_t rounds_before = 0;
  };

  // Scans the next few buckets of `db`, and deletes expired keys and hash fields. Returns false when the
  // expire cycle should move on to the next database.
  bool step(Database& db);
  void go_to_next_database();

  Parts parts_;
  ReplicaExpiry on_replica_;
  SliceTimer slices_;
  Cycle cycle_;
  int db_ = 0;
  bool is_on_ = true;
  microseconds time_spent_{};
  std::uint64_t time_cap_hits_ = 0;
};

}  // namespace skein
