#include <skein/cluster/bus/signers.h>

namespace skein {

void Signers::on_signed(NodeId& on_link, const NodeId& sender, const SecretInfo& info, MonoTime now) {
  if (sender.is_none()) return;
  if (on_link != sender) {
    on_link_closed(on_link);
    on_link = sender;
    ++nodes_.try_emplace(sender, Signer{.since = now}).first->second.links;
  }
  Signer& signer = nodes_.at(sender);
  signer.last = now;
  signer.info = info;
}

void Signers::on_link_closed(NodeId& on_link) {
  if (on_link.is_none()) return;
  if (--nodes_.at(on_link).links == 0) nodes_.erase(on_link);
  on_link = {};
}

bool Signers::must_sign(const NodeId& node, MonoTime now, milliseconds silence) const {
  const auto at = nodes_.find(node);
  return at != nodes_.end() && now - at->second.since >= kGrace && now - at->second.last <= silence;
}

const SecretInfo* Signers::info_of(const NodeId& node) const {
  const auto at = nodes_.find(node);
  return at != nodes_.end() ? &at->second.info : nullptr;
}

}  // namespace skein
