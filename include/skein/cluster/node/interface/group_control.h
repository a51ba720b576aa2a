// A node's membership in a replica group, and what its discovery port reports.
#pragma once

#include <optional>

#include <skein/base/group_view.h>
#include <skein/base/ids.h>
#include <skein/base/result.h>
#include <skein/base/time.h>
#include <skein/cluster/node/types/group_state.h>
#include <skein/cluster/node/types/saved_state.h>
#include <skein/cluster/node/types/views.h>

namespace skein {

namespace member {
class Member;
}

class GroupControl {
 public:
  explicit GroupControl(member::Member& member) : member_(&member) {}

  // Replica groups. Any input can change the state, and the owner must apply that before ReplicateFrom or
  // StopReplicating. A standalone server ignores those two effects.
  [[nodiscard]] GroupState group_state() const;
  // Starts or polls CLUSTER DISSOLVE. Returns nullopt while it is in progress, for up to 10 s.
  [[nodiscard]] std::optional<Result<void>> dissolve(Now now);
  // Returns the only node from which a standalone replica may sync during an adoption, or an empty ID.
  [[nodiscard]] NodeId adopted_primary() const;
  // See SavedGroup::last_primary.
  [[nodiscard]] const std::optional<ServerAddress>& last_group_primary() const;
  void forget_last_group_primary();
  // These serve the discovery port of a replica group. `group_view` requires the state kOpen.
  [[nodiscard]] DiscoveryState discovery_state() const;
  [[nodiscard]] GroupView group_view(ClientLink client, MonoTime now) const;
  Result<void> request_group_failover(Now now);

 private:
  member::Member* member_;
};

}  // namespace skein
