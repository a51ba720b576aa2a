#include <algorithm>

#include "links.h"
#include "unverified_nodes.h"

namespace skein::member {

void UnverifiedNodes::mark_unverified(NodeIndex index, MonoTime now) {
  health(index).hearsay = true;
  health(index).named_at = now;
  ++count_;
}

void UnverifiedNodes::mark_verified(NodeIndex index) {
  if (!health(index).hearsay) return;
  health(index).hearsay = false;
  --count_;
  uses_.bus_links.trust_inbound(index);
  save_lazily();
}

bool UnverifiedNodes::is_evictable(NodeIndex index) const {
  if (!health_.at(index).hearsay || topology_.node(index).slot_count > 0) return false;
  const auto is_other = [&](const OpenSlot& open) { return open.other == index; };
  return std::none_of(topology_.migrating().begin(), topology_.migrating().end(), is_other) &&
         std::none_of(topology_.importing().begin(), topology_.importing().end(), is_other);
}

void UnverifiedNodes::forget(NodeIndex index) {
  if (health(index).hearsay) --count_;
}

}  // namespace skein::member
