// Says in two sentences which failures a deployment survives, for DOCTOR, the dashboard and --check-config.
#pragma once

#include <cstdint>
#include <string>

#include <skein/base/successor_check.h>

namespace skein {

// Holds the settings of one node that decide which failures it survives.
struct Safeguards {
  enum class Kind : std::uint8_t { kStandalone, kCluster, kGroup };
  enum class Storage : std::uint8_t {
    kNone,
    kSnapshots,
    kAofWithoutFsync,
    kAofEverySecond,
    kAofAlways,
    kWitness
  };

  Kind kind = Kind::kStandalone;
  Storage storage = Storage::kNone;
  bool is_synchronous = false;  // sync-replication yes
  bool is_automatic = false;    // sync-replication auto
  bool prevents_sync = false;   // As a replica, this node would keep an automatic shard asynchronous.
  bool needs_replica = false;   // min-sync-replicas is at least 1.
  bool replicas_vote = false;
  bool is_cache = false;  // cluster-replace-by-hostname
};

// The worst result of losing one host of a cluster or group. Later values are worse.
enum class HostLoss : std::uint8_t {
  kUnknown,  // Only the configuration is known.
  kSurvived,
  kSurvivedWhileInSync,  // A primary may acknowledge writes that no other host has.
  kLosesWrites,
  kNoRestart,  // A node would not return after a restart.
  kTooFewReplicas,
  kNoQuorum,
  kObstacle,
  kNoCopy,
  kOneHost,
  kNodeAway,  // The loss would stop the deployment, but a node is already unreachable.
  kNotServing
};

struct LossPrediction {
  HostLoss outcome = HostLoss::kUnknown;
  std::string node{};  // The node that kNoRestart, kObstacle or kNodeAway concerns.
  Obstacle obstacle = Obstacle::kNone;
  std::string lost{};    // The host or zone whose loss has this outcome, if it is a particular one.
  bool is_zone = false;  // The prediction is for the loss of a zone.
  std::string
      reason{};  // Why kLosesWrites applies in spite of `sync-replication auto`. It follows "because".

  [[nodiscard]] bool is_survived() const { return outcome <= HostLoss::kLosesWrites; }
};

// Returns the first sentence, without its full stop.
[[nodiscard]] std::string describe_loss(const Safeguards& safeguards, const LossPrediction& loss);
[[nodiscard]] std::string describe_survival(const Safeguards& safeguards, const LossPrediction& loss = {});

}  // namespace skein
