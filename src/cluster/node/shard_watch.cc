#include "shard_watch.h"

#include <utility>

namespace skein::member {

// A primary that has handed over and exited is still shown as a primary.
bool ShardWatch::is_peer(NodeIndex index) const {
  const Node& node = topology_.node(index);
  if (index == kSelf || node.is_witness) return false;
  const NodeIndex primary = self().primary.is_none() ? kSelf : self().primary;
  return index == primary || node.primary == primary ||
         (uses_.records.is_synchronous() && uses_.records.is_in_shard(node.id));
}

bool ShardWatch::is_absent(NodeIndex index) const {
  const NodeId& id = topology_.node(index).id;
  const insync::Member* member = uses_.records.record()->find(id);
  return member == nullptr || uses_.records.has_restarted(*member) || uses_.reports.is_stopping(id) ||
         !links(index).can_send() || conditions_.is_unreachable(id);
}

ShardPeers ShardWatch::peers() const {
  ShardPeers found;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!is_peer(index)) return;
    if (uses_.records.is_synchronous()) {
      ++found.count;
      if (is_absent(index)) ++found.absent;
    }
    if (!health_.at(index).marks_packets || conditions_.is_unreachable(node.id)) return;
    if (node.id < self().id) ++found.rank;
    if (health_.at(index).rewrites_aof) found.is_any_rewriting = true;
  });
  return found;
}

void ShardWatch::on_tick(Now now) {
  if (std::exchange(was_rewriting_, data_.rewrites_aof) == data_.rewrites_aof) return;
  each_other([&](NodeIndex index) {
    if (is_peer(index) && health(index).marks_packets && links(index).can_send())
      uses_.heartbeats.ping(index, now);
  });
}

}  // namespace skein::member
