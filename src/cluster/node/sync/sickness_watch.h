// Determines this node's sickness, and decides when it should replace a sick primary (rules H1 and H2 in
// src/cluster/node/sync/README.md#sick-hosts).
#pragma once

#include "state/decisions.h"
#include "state/member_part.h"
#include "state/node_quorum.h"
#include "state/peer_reports.h"
#include "state/shard_records.h"
#include "sync/path_check.h"
#include "sync/port_check.h"
#include "sync/proposals.h"

namespace skein::member {

class SicknessWatch final : public Part {
 public:
  struct Uses {
    Decisions& decisions;
    const PathCheck& path_check;
    const PortCheck& port_check;
    Proposals& proposals;
    const NodeQuorum& quorum;
    const ShardRecords& records;
    PeerReports& reports;
  };
  SicknessWatch(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  void on_tick(Now now);
  // Reads the anonymous report of a node that cannot save. Returns false for such a packet, which has no
  // other content.
  bool on_heartbeat(const Arrival& arrival);

  // Returns whether this member should propose itself in place of a primary that answers on the bus.
  [[nodiscard]] bool should_replace_primary() const;
  // Returns whether this primary must keep the member in the in-sync set, because it may be about to take
  // over.
  [[nodiscard]] bool may_be_replaced_by(const NodeId& member) const;

 private:
  [[nodiscard]] milliseconds patience() const;
  [[nodiscard]] insync::Sickness find_own_sickness() const;
  [[nodiscard]] bool could_replace_primary() const;
  void watch_disk();
  [[nodiscard]] bool cannot_save() const;
  void report_anonymously();
  void report(insync::Sickness sickness, Now now);
  void watch_primary(Now now);

  const Uses uses_;
  // These times are counted in ticks, which leaves out this node's own stalls.
  milliseconds saving_for_{0};
  milliseconds own_sick_for_{0};
  milliseconds primary_sick_for_{0};
  SaveTicket next_save_;
  insync::Term watched_term_ = 0;
  std::optional<SaveTicket> disk_proof_;  // This save shows that the candidate's own disk works.
};

}  // namespace skein::member
