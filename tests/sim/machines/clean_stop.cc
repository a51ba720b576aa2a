#include "clean_stop.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "host.h"

namespace skein::sim {

void CleanStop::begin() {
  last_offset_ = host_.data().data().offset();
  take_step_later(ending_.begin({}, facts(), host_.now().mono));
}

bool CleanStop::relies_on_rdb() const { return host_.files_.persistence() == Persistence::kSnapshots; }

EndingFacts CleanStop::facts() const {
  constexpr seconds kResponsiveFor{3};
  const ClusterNode& node = host_.node();
  const MonoTime now = host_.now().mono;
  EndingFacts status{.timeout = kTimeout};
  bool has_replica = false;
  for (const auto& [connection, replica] : host_.data().replication().replicas()) {
    if (replica.stage == ReplicationNode::Replica::Stage::kHandshake) continue;
    if (replica.has_data ? replica.acknowledged < last_offset_ : host_.data().total_keys() > 0)
      status.replicas_lag = true;
    if (replica.has_data && now - replica.heard < kResponsiveFor) has_replica = true;
  }
  if (host_.is_standalone()) return status;
  if (node.shutdown.is_needed_as_acceptor()) status.duty = EndingFacts::Duty::kVote;
  if (!node.topology().self().is_voter()) return status;
  const bool is_up = node.state() == ClusterState::kOk;
  status.can_hand_over = is_up && has_replica;
  status.expects_replica = (is_up || ending_.has_expected_replica()) && !has_replica &&
                           node.shutdown.expects_replica(now, relies_on_rdb());
  return status;
}

void CleanStop::update() {
  if (host_.node().topology().self().is_replica()) on_handover_ended({.handed_over = true});
  if (is_handed_over_ && ending_.stage() != Ending::Stage::kWaitingForDuty) return;
  take_step_later(ending_.judge(facts(), host_.now().mono));
}

void CleanStop::on_handover_ended(const HandoverEnded& outcome) {
  if (!is_handing_over() || is_handed_over_) return;
  if (outcome.handed_over) {
    host_.note("has handed over");
    host_.journal_().count(EventKind::kHandedOver);
    is_handed_over_ = true;
    is_handover_begun_ = pauses_writes_ = false;
    return take_step_later(Ending::Step::kEnd);
  }
  if (const auto& target = outcome.ask_as_client)
    return host_.data().request_failover(target->ip, target->port, false);
  host_.note("could not hand over: " + outcome.why);
  last_offset_ = host_.data().data().offset();
  take_step_later(ending_.on_not_handed_over(facts(), host_.now().mono));
}

// A step can end the process, so it must not run inside one of its calls.
void CleanStop::take_step_later(Ending::Step step) {
  if (step == Ending::Step::kNothing) return;
  host_.world_.queue.after(nanoseconds{0}, [&host = host_, life = host_.starts(), step] {
    if (life == host.starts() && host.is_up())
      host.when_running([&host, step] { host.stop_->take_step(step); });
  });
}

void CleanStop::take_step(Ending::Step step) {
  host_.give_data_facts();
  host_.node_->shutdown.stop_spare_search();
  if (std::exchange(is_handover_begun_, false)) host_.node_->shutdown.abandon_handover(host_.now());
  if (step == Ending::Step::kHandOver) begin_handover();
  if (step == Ending::Step::kWait) begin_wait();
  const bool exits = step == Ending::Step::kEnd && !ending_.wait_for_duty(facts(), host_.now().mono);
  if (exits) pauses_writes_ = true;
  host_.settle();
  if (exits) host_.stop_cleanly();
}

void CleanStop::begin_handover() {
  std::vector<AcknowledgedOffset> offsets;
  for (const auto& [connection, replica] : host_.data().replication().replicas()) {
    if (replica.stage == ReplicationNode::Replica::Stage::kHandshake) continue;
    offsets.push_back({replica.ip, replica.port,
                       replica.has_data ? std::max(replica.acknowledged, ReplOffset{1}) : ReplOffset{}});
  }
  is_handover_begun_ = true;
  host_.node_->shutdown.begin_handover(host_.now(), offsets);
}

void CleanStop::begin_wait() {
  host_.note("waits for its replicas");
  pauses_writes_ = true;
  last_offset_ = host_.data().data().offset();
  host_.data().replication().request_acks();
  host_.data().replication().hurry_full_syncs();
  if (ending_.has_expected_replica()) host_.node_->shutdown.start_spare_search(host_.now(), relies_on_rdb());
}

}  // namespace skein::sim
