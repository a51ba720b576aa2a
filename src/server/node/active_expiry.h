// Implements the active expire cycle, which uses part of each cron tick to delete expired keys that no client
// accesses.
#pragma once

#include <cstdint>
#include <optional>

#include <skein/base/time.h>

#include "replica_expiry.h"

namespace skein {

class Config;
class Keyspace;

class ActiveExpiry {
 public:
  struct Parts {
    const Config& config;
    Keyspace& keyspace;
  };
  explicit ActiveExpiry(Parts parts) : parts_(parts), on_replica_(parts.keyspace) {}

  [[nodiscard]] ReplicaExpiry& on_replica() { return on_replica_; }

  // Implements DEBUG SET-ACTIVE-EXPIRE.
  void set_on(bool on) { is_on_ = on; }
  // Runs one cycle with a time budget derived from `hz`. Returns its duration, or nullopt if expired keys may
  // not be deleted now.
  std::optional<microseconds> sweep(int hz);

  [[nodiscard]] microseconds time_spent() const { return time_spent_; }
  // Returns how often a cycle has stopped because it reached its time limit.
  [[nodiscard]] std::uint64_t time_cap_hits() const { return time_cap_hits_; }
  void reset_statistics() {
    time_spent_ = {};
    time_cap_hits_ = 0;
  }

 private:
  Parts parts_;
  ReplicaExpiry on_replica_;
  bool is_on_ = true;
  microseconds time_spent_{};
  std::uint64_t time_cap_hits_ = 0;
};

}  // namespace skein
