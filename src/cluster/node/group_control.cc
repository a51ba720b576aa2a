#include <skein/cluster/node/interface/group_control.h>

#include "member.h"

namespace skein {

GroupState GroupControl::group_state() const { return member_->knowledge().group_state; }

std::optional<Result<void>> GroupControl::dissolve(Now now) {
  return member_->settled(now, member_->membership.dissolve(now));
}

NodeId GroupControl::adopted_primary() const {
  const forming::Plan& plan = member_->forming.memory().plan();
  return plan.is_adoption() ? plan.nodes.front().id : NodeId{};
}

const std::optional<ServerAddress>& GroupControl::last_group_primary() const {
  return member_->knowledge().group.last_primary;
}

void GroupControl::forget_last_group_primary() { member_->membership.forget_last_primary(); }

DiscoveryState GroupControl::discovery_state() const {
  const NodeIndex primary = member_->knowledge().topology().owner(Slot{0});
  if (primary.is_none() || !member_->knowledge().topology().node(primary).address.is_known())
    return DiscoveryState::kNoGroup;
  return member_->quorum.is_cut_off() ? DiscoveryState::kCutOff : DiscoveryState::kOpen;
}

GroupView GroupControl::group_view(ClientLink client, MonoTime now) const {
  return member_->group_discovery.view(client, now);
}

Result<void> GroupControl::request_group_failover(Now now) {
  auto requested = member_->group_discovery.request_failover(now);
  member_->settle_input(now);
  return requested;
}

}  // namespace skein
