// Decides whether a replica can take over from its primary, and names the obstacle if it cannot. The shutdown
// handover, failback, the replica exchange, elections, DOCTOR and the dashboard all use this answer.
// See src/replication/README.md#checking-successors.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace skein {

// The values are sent on the cluster bus.
enum class Obstacle : std::uint8_t {
  kNone,
  kUnchecked,  // The primary's first check has not ended.
  kNotInSync,
  kForbidden,  // The replica has replica-priority 0 or cluster-replica-no-failover.
  // The remaining ones are flaws.
  kClientPort,
  kTls,
  kLogin,
  kStorage,
  kMaxmemory,
  kNoRestart,
};

// A flawed replica would be promoted after a failure, but could not serve as its primary does. It gets no
// voluntary handover, and ranks last among replicas with equally new data.
[[nodiscard]] constexpr bool is_flaw(Obstacle obstacle) { return obstacle >= Obstacle::kClientPort; }

// A known flaw stands until a check has had a result, because a primary checks only connected replicas.
[[nodiscard]] constexpr Obstacle update_obstacle(Obstacle known, Obstacle found) {
  return is_flaw(known) && (found == Obstacle::kUnchecked || found == Obstacle::kNotInSync) ? known : found;
}

// What a replica says about itself when its primary checks it.
struct SuccessorReport {
  std::uint64_t maxmemory = 0;
  std::uint64_t used_memory = 0;  // As it counts against maxmemory.
  bool can_write = true;          // The replica can write its files.
  bool is_forbidden = false;
  bool would_restart = true;  // Its configuration would start it again, with its data.

  [[nodiscard]] std::string encode() const;
  // Ignores extra fields.
  [[nodiscard]] static std::optional<SuccessorReport> parse(std::string_view text);
};

// A replica may announce a port that belongs to another service, which must not get the primary's password.
// Each replica therefore sends a random key on its replication link. Before the primary logs in, the listener
// must return this function's result for a nonce.
[[nodiscard]] std::string prove_listener(std::string_view key, std::string_view nonce);
inline constexpr std::size_t kListenerKeyDigits = 32;  // Nonces have the same length.

struct SuccessorFacts {
  // The result of the primary's attempt to log in to the replica, as it would have to after a failover.
  enum class Contact : std::uint8_t { kPending, kPossible, kNoConnection, kNoHandshake, kRefused };

  bool is_in_sync = false;
  Contact contact = Contact::kPending;
  std::optional<SuccessorReport> report{};  // A replica that reports nothing counts as able.
  std::uint64_t primary_maxmemory = 0;
};

[[nodiscard]] Obstacle check_successor(const SuccessorFacts& facts);

struct ObstacleText {
  std::string_view name;   // The word in INFO.
  std::string_view cause;  // It completes "the replica cannot take over, because".
  std::string_view fix;
};
[[nodiscard]] ObstacleText describe(Obstacle obstacle);
// These return kNone for a value of a later release.
[[nodiscard]] Obstacle parse_obstacle(std::string_view name);
[[nodiscard]] Obstacle decode_obstacle(std::uint64_t value);

// A replica with a flaw, for INFO and DOCTOR.
struct FlawedReplica {
  std::string ip;
  std::uint16_t port = 0;
  Obstacle obstacle = Obstacle::kNone;
};

// Returns DOCTOR's text for a flawed replica.
[[nodiscard]] std::string describe_flaw(std::string_view replica, Obstacle obstacle);
// Returns DOCTOR's text for a primary that may not be promoted, and has one replica that may.
[[nodiscard]] std::string describe_forbidden_primary(std::string_view primary);

}  // namespace skein
