// The state that a Sentinel keeps about a manually promoted replica and its primary. The decisions are in
// conflict.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <skein/base/time.h>

namespace skein::sentinel {

enum class Conflict : std::uint8_t {
  kNone,    // There is no manual promotion to protect, so the server may be made a replica.
  kHasAll,  // The replica was promoted manually and has all of the primary's writes.
  // The replica was promoted manually and each server has writes that the other lacks. The operator must
  // decide.
  kDiverged,
};

// The roles that this Sentinel has seen a server in.
struct RoleHistory {
  // When the server last reported the replica role. A restart of the server clears this field.
  std::optional<MonoTime> followed_until;
  bool was_replaced = false;  // The server was the primary until a Sentinel failover replaced it.
  // The replaced primary's last known replication ID. It is saved in the config file, so that a restarted
  // Sentinel can set `was_replaced` again if the server still reports this ID. If it is the server's previous
  // ID, the server has restarted. Any other ID may mean that an operator has promoted the server since.
  std::string replaced_id;
  // The server was promoted manually and has not been a replica since.
  bool promoted_manually = false;
};

// The progress of an elected Sentinel in demoting the primary in favour of a manually promoted replica.
struct Demotion {
  enum class Phase : std::uint8_t {
    kNone,
    kPausing,    // CLIENT PAUSE WRITE has been sent to the primary.
    kComparing,  // INFO has been sent to both servers, to compare their offsets again.
    kFollowing,  // SLAVEOF has been sent to the primary.
  };
  Phase phase = Phase::kNone;
  bool primary_has_answered = false;
  bool replica_has_answered = false;
  // The current failover was started for this demotion, not because the primary is down.
  bool is_active = false;
  std::optional<MonoTime> not_before;  // The earliest time for the next attempt.
  std::string refusal;                 // The reason why the last attempt failed.

  [[nodiscard]] bool pauses_writes() const { return phase == Phase::kPausing || phase == Phase::kComparing; }
};

}  // namespace skein::sentinel
