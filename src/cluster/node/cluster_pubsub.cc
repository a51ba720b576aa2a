#include <skein/cluster/node/interface/cluster_pubsub.h>

#include "member.h"

namespace skein {

void ClusterPubSub::publish(std::string_view channel, std::string_view message, Audience audience) {
  member_->messages.publish({channel, message}, audience);
}

bool ClusterPubSub::accept(LinkId link, const NodeId& sender, const BatchReader& batch, MonoTime now) {
  return member_->messages.accept(link, sender, batch, now);
}

void ClusterPubSub::set_hears_key_events(bool on) { member_->heartbeats.set_hears_key_events(on); }

bool ClusterPubSub::has_key_event_subscribers() const {
  return member_->messages.has_key_event_subscribers();
}

bool ClusterPubSub::primary_tells_key_events() const { return member_->messages.primary_tells_key_events(); }

std::uint64_t ClusterPubSub::messages_dropped() const { return member_->messages.dropped(); }

}  // namespace skein
