// The primary's side of the read lease. A reply that commits nothing, such as that to a GET, does not prove
// that its sender is still the primary. This class collects that proof, as a time before which no successor
// has answered a client. Rules L1 to L5 are in src/cluster/node/sync/README.md#the-read-lease.
#pragma once

#include <map>

#include "in_sync_set.h"
#include "lease_grants.h"
#include "state/peer_reports.h"
#include "state/record_votes.h"

namespace skein::member {

class ReadLease final : public Part {
 public:
  struct Uses {
    const LeaseGrants& grants;
    Heartbeats& heartbeats;
    const InSyncSet& in_sync;
    const ManualFailoverState& mf_state;
    ShardRecords& records;
    const RecordVotes& record_votes;
    PeerReports& reports;
  };
  ReadLease(SharedState& shared, const Uses& uses) : Part(shared), uses_(uses) {}

  // Records the sender's answer. Call it after SyncMessages::on_heartbeat.
  void on_heartbeat(const Arrival& arrival);
  // Renews the lease if clients have used it recently.
  void on_tick(Now now);
  // Recomputes the status, and asks for a lease if a command is waiting. Called after each input.
  void update(Now now);
  // Decides about a command that arrived at or before `arrived`, and asks for a lease if it has to wait.
  [[nodiscard]] ReadVerdict admit(MonoTime arrived, Now now);

  [[nodiscard]] const ReadLeaseStatus& status() const { return status_; }
  // Returns the value of sync_read_lease in INFO.
  [[nodiscard]] std::string_view state_name() const;
  // Returns the members and acceptors whose answers are missing, if a command has waited for over a second.
  [[nodiscard]] std::vector<NodeId> find_overdue_nodes() const;

 private:
  // The requests to one node in this term. The times are those at which the requests were sent.
  struct Exchange {
    MonoTime asked{};
    MonoTime answered{};
    MonoTime granted{};
    MonoTime confirmed{};
    insync::Incarnation grantor = 0;
    LinkId link;
    int unanswered = 0;  // The pings on `link` since the last answer.
  };
  // The oldest command that is waiting. Its wait is counted in ticks, which leaves out this node's own
  // stalls.
  struct Wait {
    MonoTime arrived;
    std::uint64_t first_tick;
  };

  [[nodiscard]] const Exchange& exchange_with(const NodeId& node) const;
  [[nodiscard]] MonoTime granted_until(const insync::Member& member) const;
  [[nodiscard]] MonoTime confirmed_until(MonoTime now) const;
  [[nodiscard]] MonoTime compute_end(MonoTime now) const;
  [[nodiscard]] milliseconds waited() const;
  [[nodiscard]] bool may_ask() const;
  void ask(Now now);
  void send_request(const NodeId& node, Now now);

  const Uses uses_;
  ReadLeaseStatus status_;
  insync::Term term_ = 0;  // Zero unless this node is its shard's serving primary.
  std::map<NodeId, Exchange> exchanges_;
  MonoTime asked_at_{};
  // The record whose acceptors got the last request, or an empty ID if only the members did.
  insync::RecordId asked_acceptors_of_;
  bool gives_up_ = false;
  MonoTime given_up_at_{};  // Grants for requests up to this time confirm the past, but are no lease.
  std::optional<MonoTime> last_arrival_;
  std::optional<Wait> wait_;
};

}  // namespace skein::member
