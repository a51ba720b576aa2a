// Answers other primaries' requests for a read lease (read_lease.h), as a member of their in-sync set or as
// their acceptor. If this node is promoted, it also makes the node wait until its predecessor's lease is
// over. Rules L1 to L5 are in src/cluster/node/sync/README.md#the-read-lease.
#pragma once

#include "state/peer_reports.h"
#include "state/record_votes.h"
#include "state/shard_records.h"

namespace skein::member {

// A lease lasts this long from its request, by the primary's clock.
inline constexpr milliseconds kReadLeaseTime{200};

class LeaseGrants final : public Part {
 public:
  struct Uses {
    ShardRecords& records;
    const RecordVotes& record_votes;
    PeerReports& reports;
  };
  LeaseGrants(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Prepares the answer to a new request. Call it after SyncMessages::on_heartbeat, and before the PONG is
  // sent.
  void on_heartbeat(const Arrival& arrival);
  // Called after each input, once the input's change to the shard record is known.
  void update(MonoTime now);

  // Returns whether this node has replaced a primary that may still hold a lease. It must then answer no
  // client and add no member (rule L3).
  [[nodiscard]] bool awaits_predecessor() const { return awaits_predecessor_; }

 private:
  [[nodiscard]] bool grant(const insync::LeaseRequest& request, MonoTime now);

  const Uses uses_;
  insync::LeaseRequest latest_;  // The newest request of this node's own primary.
  MonoTime promised_until_{};
  bool was_member_ = false;
  bool awaits_predecessor_ = false;
};

}  // namespace skein::member
