// The address of this node itself: the one it announces; else the one it is bound to; else the one at which
// settled members reach it.
//
// The address in nodes.conf may be from before a move and is doubted until one of them agrees: a swap of two
// nodes leaves each with the other's address for its own.
#pragma once

#include "member_part.h"

namespace skein::member {

class Rows;

// The same host and bus port.
[[nodiscard]] inline bool same_place(const NodeAddress& a, const NodeAddress& b) {
  return a.ip == b.ip && a.bus_port == b.bus_port;
}

class OwnAddress final : public Part {
 public:
  struct Uses {
    Rows& rows;
  };
  OwnAddress(Knowledge& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void start();
  void on_settings(std::string_view former_announce_ip);
  void learn_own_ip(const Arrival& arrival);  // PING and MEET

  [[nodiscard]] std::string_view announced_host() const;  // empty: none, or one that no host has
  [[nodiscard]] bool is_own_place(const NodeAddress& address) const;

 private:
  void doubt_own_ip();  // the address of nodes.conf, or of other settings
  void set_own_ip(std::string_view ip);

  const Uses uses_;
  bool own_ip_is_sure_ = false;
};

}  // namespace skein::member
