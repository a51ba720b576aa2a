#include "lease_grants.h"
#include <skein/base/assert.h>

namespace skein::member {

namespace {

// A promise outlasts the lease even if this node's clock runs 10 % faster than the primary's.
constexpr milliseconds kLeasePromiseTime = kReadLeaseTime * 11 / 10;

}  // namespace

void LeaseGrants::on_heartbeat(const Arrival& arrival) {
  if (arrival.packet.sync.empty() || !arrival.sender_is_settled) return;
  PeerReports::Peer& sender = uses_.reports.peer(arrival.packet.sender);
  if (!sender.status || !sender.lease.request) return;
  const insync::LeaseRequest& request = *sender.lease.request;
  auto& answer = sender.lease_to_send.answer;
  if (answer && !request.supersedes(answer->request)) return;
  answer = {request, grant(request, arrival.now.mono),
            uses_.record_votes.knows_no_successor(sender.status->own)};
  SKEIN_ASSERT(!answer->is_granted || request.gives_up ||
               promised_until_ > arrival.now.mono + kReadLeaseTime);  // Rule L1.
}

bool LeaseGrants::grant(const insync::LeaseRequest& request, MonoTime now) {
  const insync::Record* record = uses_.records.record();
  if (record == nullptr || record->term != request.term || !request.supersedes(latest_)) return false;
  latest_ = request;
  // This also ends a promise to an earlier primary, because the sender has waited for that lease itself.
  if (request.gives_up) promised_until_ = {};
  // A candidate lets its promise run out during the election.
  if (uses_.reports.own().request) return false;
  if (!request.gives_up) promised_until_ = now + kLeasePromiseTime;
  return true;
}

void LeaseGrants::update(MonoTime now) {
  const ShardRecords& records = uses_.records;
  // The winner of a recovery cannot know what the members promised before they restarted.
  const bool has_recovered = records.leads() && !was_member_ && records.record()->id.number > 0;
  if (has_recovered) promised_until_ = now + kLeasePromiseTime;
  was_member_ = records.is_member();
  awaits_predecessor_ = records.leads() && now < promised_until_;
  // While this node is a replica, the timer belongs to its election.
  if (awaits_predecessor_ && self().is_primary()) outbox_.push(WakeAt{promised_until_});
}

}  // namespace skein::member
