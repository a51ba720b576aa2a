// Decides whether a node that this node does not know may use an inbound bus link without signing its
// packets, and derives the secret with which nodes sign if they have a password but no cluster-secret.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace skein {

enum class BusAdmission : std::uint8_t {
  kMember,  // The sender is a known node.
  // The packet is accepted as it is.
  kAnonymousMember,  // A known node that does not sign has sent it under a random ID.
  kOpenPort,         // The client port would serve an anonymous client from that address.
  kAcceptMode,       // The operator has set cluster-secret-mode accept.
  kNoSecret,         // Clients need a password, but this node has none of its own to sign with.
  kNewNode,          // This node has no peers, keys or seeds, so any cluster may add it.
  // The packet must be signed.
  kNeedsPassword,
  kProtectedMode,
};

[[nodiscard]] constexpr bool needs_signature(BusAdmission admission) {
  return admission == BusAdmission::kNeedsPassword || admission == BusAdmission::kProtectedMode;
}

struct AdmissionState {
  bool needs_login = false;   // An anonymous client cannot run commands.
  bool is_protected = false;  // Protected mode refuses clients from the sender's address.
  bool is_accept_mode = false;
  bool has_secret = false;  // The secret is configured or derived.
  bool is_new_node = false;
};

// Decides about a packet from an unknown node. Never returns kMember or kAnonymousMember.
[[nodiscard]] BusAdmission decide_admission(const AdmissionState& state);

// Returns the bus secret for a password. Takes a few milliseconds, to slow down guessing from a captured
// packet.
[[nodiscard]] std::string derive_bus_secret(std::string_view password);

}  // namespace skein
