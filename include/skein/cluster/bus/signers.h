// Tracks which nodes currently sign their bus packets. Even if unsigned packets are accepted in general,
// those that claim to come from one of these nodes are rejected. The protection ends when the node's last
// signed link closes or the node goes silent, so that a node restarted without the secret can rejoin.
#pragma once

#include <cstddef>
#include <unordered_map>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/bus/link_guard.h>

namespace skein {

class Signers {
 public:
  // Signatures become mandatory this long after a node's first signed packet, because unsigned packets may
  // still be in flight on its other link.
  static constexpr seconds kGrace{1};

  // Records a signed packet. `on_link` is per-link storage for the ID of the signing node, and is initially
  // empty.
  void on_signed(NodeId& on_link, const NodeId& sender, const SecretInfo& info, MonoTime now);
  void on_link_closed(NodeId& on_link);

  // Returns whether packets from `node` must be signed. The requirement expires `silence` after its last
  // signed packet.
  [[nodiscard]] bool must_sign(const NodeId& node, MonoTime now, milliseconds silence) const;
  // Returns null if the node does not sign its packets.
  [[nodiscard]] const SecretInfo* info_of(const NodeId& node) const;
  [[nodiscard]] std::size_t size() const { return nodes_.size(); }

 private:
  struct Signer {
    MonoTime since;
    MonoTime last{};
    std::size_t links = 0;
    SecretInfo info{};
  };
  std::unordered_map<NodeId, Signer> nodes_;
};

}  // namespace skein
