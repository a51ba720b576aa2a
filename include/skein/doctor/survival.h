// Says in two sentences which failures a deployment survives, for DOCTOR, the dashboard and --check-config.
#pragma once

#include <cstdint>
#include <string>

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
  bool is_synchronous = false;
  bool needs_replica = false;  // min-sync-replicas is at least 1.
  bool replicas_vote = false;
  bool is_cache = false;  // cluster-replace-by-hostname
};

// The worst result of losing one host of a cluster or group. Later values are worse.
enum class HostLoss : std::uint8_t {
  kUnknown,  // Only the configuration is known.
  kSurvived,
  kSurvivedWhileInSync,  // A primary may acknowledge writes that no other host has.
  kLosesWrites,
  kTooFewReplicas,
  kNoQuorum,
  kNoCopy,
  kOneHost,
  kNotServing
};

[[nodiscard]] std::string describe_survival(const Safeguards& safeguards, HostLoss loss = HostLoss::kUnknown);

}  // namespace skein
