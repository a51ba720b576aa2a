#include "shutdown_handover.h"

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/pubsub/channels.h>
#include <skein/server/clients/gates/gatekeeper.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/replication/replication.h>
#include <skein/server/replication/takeover_request.h>
#include <skein/server/sentinel/sentinel_handover.h>

#include "process_info.h"
#include "roles/replica_checks.h"
#include "roles/role.h"
#include "roles/role_changes.h"

namespace skein {

bool HandoverInCluster::owns_slots() const {
  return parts_.role.is_in_cluster() && parts_.role.cluster().node().topology().self().is_voter();
}

void HandoverInCluster::fill(EndingFacts& facts, const ShutdownRequest& request) const {
  if (parts_.role.is_in_cluster()) {
    const ShutdownControl& shutdown = parts_.role.cluster().node().shutdown;
    if (shutdown.is_needed_as_acceptor()) facts.duty = EndingFacts::Duty::kVote;
    if (shutdown.has_only_closed_successors() && parts_.wait.may_keep_role(request))
      facts.duty = EndingFacts::Duty::kRemoveMember;
  }
  if (!(parts_.config->cluster_handover_on_shutdown || request.failover) || !owns_slots()) return;
  ClusterNode& node = parts_.role.cluster().node();
  const bool is_up = node.state() == ClusterState::kOk;
  const bool has_replica = parts_.wait.replicas().any_can_catch_up();
  facts.can_hand_over = is_up && has_replica;
  // If the node is already waiting for a replica, keep waiting even while the cluster is down, because a
  // failover in another shard takes the cluster down briefly.
  facts.expects_replica = (is_up || parts_.stopping.ending.has_expected_replica()) && !has_replica &&
                          parts_.wait.expects_replica(request);
}

// Starts the handover once the replicas have been checked again. That is after the current event loop
// iteration, so all executed writes are in the replication stream by then.
void HandoverInCluster::begin() {
  parts_.checks.check_again([this] {
    if (!parts_.stopping.is_handing_over()) return;
    handover_begun_ = true;
    parts_.role.cluster().tell_data();
    std::vector<AcknowledgedOffset> acknowledged;
    for (const ShutdownReplicas replicas = parts_.wait.replicas(); const auto& replica : replicas.all()) {
      // The cluster code takes offset 0 to mean that a replica has not completed a full sync. If a synced
      // replica really is at offset 0, report 1 instead.
      acknowledged.push_back({replica.ip, replica.port,
                              replica.has_data_set ? std::max(replica.offset, ReplOffset{1}) : ReplOffset{}});
    }
    parts_.role.cluster().node().shutdown.begin_handover(read_clocks(), acknowledged);
    parts_.role.cluster().carry_out_effects(false);
  });
}

void HandoverInCluster::on_handover_ended(const HandoverEnded& outcome) {
  if (!parts_.stopping.is_handing_over()) return;
  if (outcome.handed_over) {
    on_handed_over();
  } else if (outcome.ask_as_client) {
    ask_to_take_over(*outcome.ask_as_client);
  } else {
    on_not_handed_over(outcome.why);
  }
}

void HandoverInCluster::ask_to_take_over(const HandoverEnded::AskAsClient& target) {
  const std::string name = fmt::format("{}:{}", target.ip, target.port);
  parts_.log.notice(fmt::format("Asking {} to take over as primary", name));
  takeover_request_ =
      std::make_shared<TakeoverRequest>(parts_.loop, parts_.config.settings(), target.ip, target.port,
                                        /*force=*/false, [this, name](const std::string& why) {
                                          on_not_handed_over(fmt::format("{}: {}", name, why));
                                        });
}

void HandoverInCluster::on_cluster_changed() {
  // If this node became a replica during the handover, the replica that was sent CLUSTER FAILOVER has taken
  // over its slots.
  if (parts_.stopping.is_handing_over() && parts_.role.is_replica()) on_handed_over();
}

// Continues the shutdown after a replica has taken over the slots. This node stops sending on the cluster
// bus, so that the other nodes remember it as a primary that went down, unless they still need its vote. It
// also ends the write pause, so that blocked clients are redirected before it exits.
void HandoverInCluster::on_handed_over() {
  if (std::exchange(parts_.stopping.handed_over, true)) return;
  handover_begun_ = false;
  takeover_request_.reset();
  parts_.role.cluster().fall_silent(!parts_.role.cluster().node().shutdown.is_needed_as_acceptor());
  parts_.log.notice("A replica owns the slots of this node now. Continuing the shutdown.");
  parts_.gatekeeper.pause_writes(GateCause::kManualFailover, false);
  // Also end the shutdown's own write pause, which is active if the node waited for its replicas before the
  // handover.
  parts_.wait.pause_writes(false);
  on_done({});
}

void HandoverInCluster::on_not_handed_over(std::string_view why) {
  // Update the offset that the replicas must reach, because the node accepted writes while it was choosing a
  // replica to promote.
  parts_.wait.require_current_offset();
  on_done(Error(std::string(why)));
}

void HandoverInCluster::abandon() {
  if (parts_.role.is_in_cluster()) parts_.role.cluster().node().shutdown.stop_spare_search();
  takeover_request_.reset();
  if (!std::exchange(handover_begun_, false)) return;
  parts_.role.cluster().node().shutdown.abandon_handover(read_clocks());
  parts_.role.cluster().carry_out_effects(false);
}

void HandoverInCluster::cancel() {
  abandon();
  if (!std::exchange(parts_.stopping.handed_over, false)) return;
  parts_.role.cluster().fall_silent(false);
  parts_.role.cluster().node().shutdown.abandon_handover(read_clocks());
  parts_.role.cluster().carry_out_effects(false);
  parts_.role_changes.follow_cluster();
}

// Reports whether this primary can ask a Sentinel for a failover. If the write fence is armed, the node has
// already asked and may have been replaced, so it must not ask again.
void HandoverViaSentinel::fill(EndingFacts& facts, const ShutdownRequest& /*request*/) const {
  if (parts_.leads_failover()) facts.duty = EndingFacts::Duty::kFailover;
  const bool may_ask = parts_.config->sentinel_handover_on_shutdown &&
                       !parts_.replication.follows_primary() && !parts_.sentinels.write_fence().is_armed();
  facts.can_ask_sentinel =
      parts_.sentinels.is_under_way() || (may_ask && parts_.wait.replicas().is_failover_safe() &&
                                          !parts_.sentinels.watchers().recent(read_boot_clock()).empty());
}

void HandoverViaSentinel::begin() {
  parts_.wait.pause_writes(true);
  parts_.checks.check_again([this] {
    if (parts_.stopping.is_handing_over()) ask_sentinels();
  });
}

void HandoverViaSentinel::ask_sentinels() {
  sentinel::FailoverRequester::Primary self{parts_.process.run_id, parts_.config->requirepass, {}};
  const bool may_keep_role = parts_.wait.may_keep_role(parts_.stopping.ending.request());
  std::string refusal = "no replica has caught up";
  const ShutdownReplicas replicas = parts_.wait.replicas();
  for (const auto& replica : replicas.all()) {
    if (const Obstacle obstacle = parts_.checks.obstacle_of(replica); may_keep_role && is_flaw(obstacle)) {
      refusal = fmt::format("replica {}:{} is not fit to take over: {}", replica.ip, replica.port,
                            describe(obstacle).cause);
      self.flawed.push_back({replica.ip, {}, replica.port});
    } else if (replicas.has_everything(replica)) {
      self.complete.push_back({replica.ip, {}, replica.port});
    }
  }
  if (self.complete.empty()) return on_done(Error(refusal));
  (void)parts_.channels.publish(sentinel::kHelloChannel, sentinel::write_goodbye(parts_.process.run_id));
  is_announced_ = true;
  parts_.sentinels.begin(std::move(self), read_boot_clock(),
                         [this](const Result<sentinel::Address>& promoted) {
                           on_sentinel_answered(promoted);
                         });
}

// Retracts the shutdown announcement if no Sentinel accepted the failover request. Otherwise the Sentinels
// would soon fail over on their own, possibly to a replica that is missing data.
void HandoverViaSentinel::retract_announcement() {
  if (!is_announced_ || parts_.sentinels.write_fence().is_armed()) return;
  is_announced_ = false;
  (void)parts_.channels.publish(sentinel::kHelloChannel, sentinel::write_stay(parts_.process.run_id));
}

void HandoverViaSentinel::on_sentinel_answered(const Result<sentinel::Address>& promoted) {
  if (!promoted) {
    retract_announcement();
    return on_done(promoted.error());
  }
  parts_.log.notice(fmt::format("The Sentinel reports {}:{} as the new primary. Continuing the shutdown.",
                                promoted->host, promoted->port));
  parts_.stopping.new_primary = *promoted;
  // Unblock the paused clients only if this node has already been demoted. Usually it is still a primary, so
  // writes stay paused until it exits, and the clients then ask a Sentinel for the new primary.
  if (parts_.replication.follows_primary()) parts_.wait.pause_writes(false);
  on_done({});
}

void HandoverViaSentinel::abandon() {
  parts_.sentinels.drop();
  retract_announcement();
}

void HandoverViaSentinel::cancel() {
  abandon();
  const auto promoted = std::exchange(parts_.stopping.new_primary, std::nullopt);
  if (promoted && !parts_.replication.follows_primary())
    (void)parts_.replication.follow(promoted->host, static_cast<std::uint16_t>(promoted->port));
  is_announced_ = false;
  parts_.role_changes.apply_write_fence();
}

// The shutdown cannot be aborted once a Sentinel may have accepted the failover request, because the promoted
// replica would miss any further writes.
bool HandoverViaSentinel::may_abort() const {
  return !is_announced_ || !parts_.sentinels.write_fence().is_armed();
}

void HandoverViaSentinel::after_final_save() { parts_.sentinels.write_fence().renew(); }

}  // namespace skein
