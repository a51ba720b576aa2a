// The nodes that sign their packets at present, by the links on which they do.
//
// Where unsigned packets are taken, those in the name of one of these are not. That ends with the node's last
// signed link, or when the node falls silent: one that was started without the secret is not shut out.
#pragma once

#include <cstddef>
#include <unordered_map>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/bus/link_guard.h>

namespace skein {

class Signers {
 public:
  // The node's other link may have unsigned packets under way when the first signed one comes.
  static constexpr seconds kGrace{1};

  // `on_link` is the link's own note of who signs by it, none at first.
  void on_signed(NodeId& on_link, const NodeId& sender, const SecretStanding& standing, MonoTime now);
  void on_link_closed(NodeId& on_link);

  // `silence`: so long after its last signed packet a node counts as gone.
  [[nodiscard]] bool must_sign(const NodeId& node, MonoTime now, milliseconds silence) const;
  // Null: it does not sign.
  [[nodiscard]] const SecretStanding* standing_of(const NodeId& node) const;
  [[nodiscard]] std::size_t size() const { return nodes_.size(); }

 private:
  struct Signer {
    MonoTime since;
    MonoTime last{};
    std::size_t links = 0;
    SecretStanding standing{};
  };
  std::unordered_map<NodeId, Signer> nodes_;
};

}  // namespace skein
