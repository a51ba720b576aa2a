// The failure detector pings the other nodes, marks silent ones PFAIL, and marks them FAIL once a majority of
// voters agrees.
#pragma once

#include "state/member_part.h"
#include "state/node_quorum.h"
#include "state/peer_reports.h"
#include "state/shard_records.h"

namespace skein::member {

class Heartbeats;
class Links;
class Discovery;
class NodeEditor;
class UrgentGossip;
class WriteLease;

class FailureDetector final : public Part {
 public:
  struct Uses {
    Links& bus_links;
    Heartbeats& heartbeats;
    Discovery& discovery;
    UrgentGossip& news;
    NodeEditor& rows;
    WriteLease& write_lease;
    const NodeQuorum& quorum;
    const ShardRecords& records;
    const PeerReports& reports;
  };
  FailureDetector(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Opens missing links, sends due pings and checks for timeouts. Called each tick.
  void ping_members(Now now);
  // Restarts the ping timeouts if this process was stalled. Called first in each tick.
  void detect_own_stall(MonoTime now);
  void on_link_up(LinkId link, Now now);
  void on_link_down(LinkId link, Now now);

  // Returns whether the packet is a PONG that answers one of this node's pings.
  [[nodiscard]] bool is_answer(const Arrival& arrival) const;
  void on_pong(const Arrival& arrival);  // Handles a PONG for which `is_answer` is true.
  void on_fail(const Arrival& arrival);
  // Handles a gossip entry about the known node `index`.
  void on_gossip(const Arrival& arrival, const GossipEntry& entry, NodeIndex index);

 private:
  [[nodiscard]] bool has_gone_quiet(NodeIndex index, MonoTime now) const;
  void open_missing_links(MonoTime now);
  void update_member(NodeIndex index, Now now);
  [[nodiscard]] bool is_overdue(MonoTime ping_sent, MonoTime now) const;
  void probe_inbound_link(NodeIndex index, Now now);
  void suspect(NodeIndex index, Now now);
  void mark_failed_if_agreed(NodeIndex index, MonoTime now);
  void clear_fail_if_due(NodeIndex index, MonoTime now);

  const Uses uses_;
  std::size_t next_to_open_ = 0;
};

}  // namespace skein::member
