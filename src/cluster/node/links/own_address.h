// Determines this node's own address. In order of preference it is the announced address, the bound address,
// or the address that verified nodes connect to. The address in nodes.conf is unconfirmed until one of these
// matches it, because the node may have moved or even swapped addresses with another node.
#pragma once

#include "state/member_part.h"

namespace skein::member {

class NodeEditor;

// Returns whether both addresses have the same host and bus port.
[[nodiscard]] inline bool same_endpoint(const NodeAddress& a, const NodeAddress& b) {
  return a.ip == b.ip && a.bus_port == b.bus_port;
}

class OwnAddress final : public Part {
 public:
  struct Uses {
    NodeEditor& rows;
  };
  OwnAddress(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void start();
  void on_settings(std::string_view former_announce_ip);
  void learn_own_ip(const Arrival& arrival);  // Called for each PING and MEET packet.

  // Returns cluster-announce-ip, or an empty string if it is unset or invalid.
  [[nodiscard]] std::string_view announced_host() const;
  [[nodiscard]] bool is_own_endpoint(const NodeAddress& address) const;

 private:
  void recheck_own_ip();  // Rechecks an address that came from nodes.conf or from earlier settings.
  void set_own_ip(std::string_view ip);

  const Uses uses_;
  bool is_confirmed_ = false;
};

}  // namespace skein::member
