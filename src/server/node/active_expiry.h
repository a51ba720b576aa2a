// Looks for keys that have expired without a client asking for them, a share of each round of the cron.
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

  // DEBUG SET-ACTIVE-EXPIRE.
  void set_on(bool on) { is_on_ = on; }
  // One round of `hz` a second: how long it took, or nothing where no key may go by time.
  std::optional<microseconds> sweep(int hz);

  [[nodiscard]] microseconds time_spent() const { return time_spent_; }
  // How often a round has ended for lack of time.
  [[nodiscard]] std::uint64_t cut_short() const { return cut_short_; }
  void reset_statistics() {
    time_spent_ = {};
    cut_short_ = 0;
  }

 private:
  Parts parts_;
  ReplicaExpiry on_replica_;
  bool is_on_ = true;
  microseconds time_spent_{};
  std::uint64_t cut_short_ = 0;
};

}  // namespace skein
