// Serves the discovery port of a replica group: it describes the group, and passes SENTINEL FAILOVER on to a
// replica, which then runs an ordinary manual failover.
#pragma once

#include <skein/base/group_view.h>

#include "state/member_part.h"
#include "state/peer_reports.h"

namespace skein::member {

class Decisions;
class Heartbeats;
class ManualFailover;
class ManualFailoverState;
class ShardRecords;

class GroupDiscovery final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    Heartbeats& heartbeats;
    ManualFailoverState& mf_state;
    ManualFailover& manual_failover;
    const ShardRecords& records;
    const PeerReports& reports;
  };
  GroupDiscovery(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Requires that this node knows a primary.
  [[nodiscard]] GroupView view(ClientLink client, MonoTime now) const;
  Result<void> request_failover(Now now);
  // Handles MFSTART with the FORCEACK flag, which `request_failover` sends.
  void on_request(const Arrival& arrival);

 private:
  [[nodiscard]] NodeIndex group_primary() const { return topology_.owner(Slot{0}); }
  [[nodiscard]] GroupView::Node describe(NodeIndex index, ClientLink client, MonoTime now) const;
  [[nodiscard]] NodeIndex choose_replica() const;
  void start_failover(NodeIndex requester, Now now);

  const Uses uses_;
  // The last request counts as in progress until this time, or until the primary's config epoch changes.
  MonoTime requested_until_{};
  Epoch requested_in_;
};

}  // namespace skein::member
