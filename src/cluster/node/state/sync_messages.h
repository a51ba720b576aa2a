// Writes the heartbeat extension of synchronous replication, and passes the contents of a received one to the
// classes that store them.
#pragma once

#include "state/manual_failover_state.h"
#include "state/member_part.h"
#include "state/own_seal.h"
#include "state/peer_reports.h"
#include "state/record_votes.h"
#include "state/shard_records.h"
#include "state/sync_policy.h"

namespace skein::member {

class SyncMessages final : public Part {
 public:
  struct Uses {
    const ManualFailoverState& mf_state;
    RecordVotes& record_votes;
    ShardRecords& records;
    PeerReports& reports;
    const OwnSeal& seal;
    const SyncPolicy& policy;
  };
  SyncMessages(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Returns the synchronous replication extension for a heartbeat to a Skein node, or an empty string. `to`
  // may be kNoNode.
  [[nodiscard]] std::string message_for(NodeIndex to, MonoTime now);
  // Call it for a ping without the extension, such as the first on a new link. Its answer may lack the
  // extension too, although earlier pings with it are still unanswered.
  void on_ping_without_message(NodeIndex to);
  // Reads the heartbeat's synchronous replication extension. Call this before sending the PONG, so that the
  // PONG reflects what was received.
  void on_heartbeat(const Arrival& arrival);
  void on_answer(const Arrival& arrival);
  // Returns the primary whose newer claim made this node refuse a promise in the last heartbeat, or kNoNode.
  [[nodiscard]] NodeIndex conflicting_owner() const { return conflicting_owner_; }

 private:
  [[nodiscard]] bool may_send_candidacy();
  [[nodiscard]] const insync::Record* find_missed_record(NodeIndex replica) const;

  const Uses uses_;
  NodeIndex conflicting_owner_ = kNoNode;
  insync::RecordId reported_for_;  // The record to whose restarted primary this node has begun to report.
};

}  // namespace skein::member
