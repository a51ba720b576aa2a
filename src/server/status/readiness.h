// Defines when a server of any role is ready: it has loaded its data, joined its cluster and synced with its
// primary. INFO, the systemd status line and the container health check all report this one verdict.
#pragma once

#include <cstdint>
#include <string_view>

namespace skein {

enum class Readiness : std::uint8_t { kReady, kLoading, kJoining, kSettings, kSyncing, kStopping };

// The defaults describe a standalone primary or a Sentinel that is running.
struct ReadinessState {
  bool is_stopping = false;
  bool is_loading = false;
  bool has_joined = true;
  bool lacks_settings = false;  // The node has heard of newer cluster-wide settings than it has applied.
  // The remaining fields apply only to replicas.
  bool is_link_down = false;
  bool has_data = false;
  bool is_primary_down = false;
  bool awaits_membership = false;  // The link is up, but the replica is not in the in-sync set yet.
};

[[nodiscard]] Readiness decide_readiness(const ReadinessState& state);
// Returns the state as one lowercase word. Scripts depend on these words.
[[nodiscard]] std::string_view readiness_name(Readiness readiness);

}  // namespace skein
