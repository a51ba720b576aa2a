#include "shutdown.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/config/config.h>
#include <skein/keyspace/keyspace.h>
#include <skein/pubsub/channels.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/clients/turn.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/process/process.h>
#include <skein/server/process/stop_signals.h>
#include <skein/server/replication/replication.h>
#include <skein/server/replication/takeover_request.h>
#include <skein/server/sentinel/sentinel_handover.h>

#include "final_save.h"
#include "gates/gatekeeper.h"
#include "ports/client_acceptor.h"
#include "process_info.h"
#include "role.h"
#include "role_changes.h"
#include "shutdown_state.h"

namespace skein {

Result<void> Shutdown::begin(const ShutdownRequest& request) {
  if (parts_.stopping.is_final) return {};
  if (parts_.turn.is_held()) {
    if (auto safe = check_safe(request); !safe) return safe;
    // The script has not finished, so none of its writes have reached a replica or the AOF.
    SKEIN_ASSERT(request.nosave);
    parts_.log.warning(
        "User requested shutdown while a script is running. The script's writes are discarded.");
    return end(request);
  }
  if (parts_.stopping.ending.is_under_way()) {
    // A second SHUTDOWN waits for the first one, unless it has the NOW option.
    return request.now ? end(request) : Result<void>{};
  }
  parts_.log.warning("User requested shutdown...");
  parts_.stopping.refused_at.reset();
  last_offset_ = parts_.replication.offset();
  is_failover_requested_ = request.failover;
  const EndingFacts facts = ending_facts();
  if (request.failover && facts.can_hand_over && facts.timeout.count() == 0)
    parts_.log.warning("The shutdown cannot wait for a failover, because shutdown-timeout is 0.");
  // Refuse at once if no replica can take over, so that writes are not paused for nothing.
  if (!facts.can_hand_over && !facts.expects_replica) {
    if (auto safe = check_safe(request); !safe) return safe;
  }
  return take_step(parts_.stopping.ending.begin(request, facts, parts_.facts.now.mono));
}

Result<void> Shutdown::check_safe(const ShutdownRequest& request) {
  if (!request.safe || request.force || parts_.stopping.handed_over || !parts_.role.is_in_cluster() ||
      !parts_.role.cluster().node().topology().self().is_voter())
    return {};
  const std::string reason =
      fmt::format("this primary still owns slots. {}, or shut down with FORCE or without SAFE.",
                  shutdown_replicas().any_can_catch_up()
                      ? "Run CLUSTER FAILOVER on one of its replicas first"
                      : "No replica can take over: start one or move the slots first");
  parts_.log.warning("Refusing a SAFE shutdown, because " + reason);
  parts_.stopping.refused_at = read_boot_clock();
  parts_.stopping.was_unsafe = true;
  return Error(fmt::format("{} SAFE was requested, and {}", errors::kShutdownFailed, reason));
}

bool Shutdown::abort() {
  if (!parts_.stopping.ending.is_under_way() || parts_.stopping.handed_over || parts_.stopping.is_final)
    return false;
  // It is too late to abort: a Sentinel may be promoting a replica, which would miss any further writes.
  if (is_announced_ && parts_.sentinels.write_fence().is_armed()) return false;
  cancel(errors::kShutdownFailed);
  parts_.log.notice("Shutdown manually aborted.");
  return true;
}

ShutdownReplicas Shutdown::shutdown_replicas() const {
  return {parts_.replication.replication_facts().replicas, last_offset_, parts_.keyspace.total_keys() > 0};
}

EndingFacts Shutdown::ending_facts() {
  const ShutdownReplicas replicas = shutdown_replicas();
  const bool wants_handover = (parts_.config->cluster_handover_on_shutdown || is_failover_requested_) &&
                              parts_.role.is_in_cluster() &&
                              parts_.role.cluster().node().topology().self().is_voter();
  const bool may_fail_over = wants_handover && parts_.role.cluster().node().state() == ClusterState::kOk;
  // A failover in another shard takes the cluster down for a moment, which must not end a wait that has
  // begun.
  const bool may_wait = may_fail_over || (wants_handover && parts_.stopping.ending.has_expected_replica());
  return {.can_hand_over = may_fail_over && replicas.any_can_catch_up(),
          .can_ask_sentinel = parts_.sentinels.is_under_way() || can_ask_sentinel(replicas),
          .replicas_lag = replicas.any_lags(),
          .timeout = std::chrono::duration_cast<milliseconds>(as_timeout(parts_.config->shutdown_timeout)),
          .expects_replica = may_wait && !replicas.any_can_catch_up() &&
                             parts_.role.cluster().node().expects_replica(read_boot_clock())};
}

bool Shutdown::can_ask_sentinel(const ShutdownReplicas& replicas) {
  if (parts_.role.is_in_cluster() || parts_.role.is_replica() ||
      !parts_.config->sentinel_handover_on_shutdown)
    return false;
  // This node has already requested a failover, so it must assume that it has been replaced.
  if (parts_.sentinels.write_fence().is_armed()) return false;
  return replicas.is_failover_safe() && !parts_.sentinels.watchers().recent(parts_.facts.now.mono).empty();
}

void Shutdown::ask_sentinel() {
  parts_.gatekeeper.pause_writes(GateCause::kShutdown, true);
  (void)parts_.channels.publish(sentinel::kHelloChannel, sentinel::write_goodbye(parts_.process.run_id));
  is_announced_ = true;
  sentinel::FailoverRequester::Primary self{parts_.process.run_id, parts_.config->requirepass, {}};
  const ShutdownReplicas replicas = shutdown_replicas();
  for (const auto& replica : replicas.all()) {
    if (replicas.has_everything(replica)) self.complete.push_back({replica.ip, {}, replica.port});
  }
  parts_.sentinels.begin(std::move(self), parts_.facts.now.mono,
                         [this](const Result<sentinel::Address>& promoted) {
                           on_sentinel_answered(promoted);
                         });
}

// Retracts the shutdown announcement if no Sentinel accepted the failover request. Otherwise the Sentinels
// would soon fail over on their own, possibly to a replica that is missing data.
void Shutdown::retract_announcement() {
  if (!is_announced_ || parts_.sentinels.write_fence().is_armed()) return;
  is_announced_ = false;
  (void)parts_.channels.publish(sentinel::kHelloChannel, sentinel::write_stay(parts_.process.run_id));
}

void Shutdown::on_sentinel_answered(const Result<sentinel::Address>& promoted) {
  if (!promoted) return on_not_handed_over(promoted.error().message());
  parts_.log.notice(fmt::format("The Sentinel reports {}:{} as the new primary. Continuing the shutdown.",
                                promoted->host, promoted->port));
  parts_.stopping.new_primary = *promoted;
  // Usually this node is still a primary here. Writes then stay paused until it exits, and the clients ask a
  // Sentinel for the new primary.
  if (parts_.role.is_replica()) parts_.gatekeeper.pause_writes(GateCause::kShutdown, false);
  exit_after_writers();
}

Result<void> Shutdown::take_step(Ending::Step step) {
  switch (step) {
    case Ending::Step::kNothing: return {};
    case Ending::Step::kHandOver: hand_over(); return {};
    case Ending::Step::kWait: wait_for_replicas(); return {};
    case Ending::Step::kEnd: return end(parts_.stopping.ending.request());
  }
  return {};
}

// Runs the step from the event loop, to avoid re-entering the caller. The result can be ignored because
// `cancel` sends any error to the client that called SHUTDOWN.
void Shutdown::take_step_later(Ending::Step step) {
  if (step == Ending::Step::kNothing) return;
  asio::post(parts_.loop, [this, step] {
    parts_.turn.begin();
    abandon_handover();
    if (parts_.stopping.ending.is_under_way()) (void)take_step(step);
  });
}

void Shutdown::update() {
  if (!parts_.stopping.ending.is_under_way() || parts_.stopping.has_new_primary()) return;
  update_replacement_wait();
  const bool hands_over = parts_.stopping.is_handing_over();
  const Ending::Step step = parts_.stopping.ending.judge(ending_facts(), read_boot_clock());
  if (hands_over && step != Ending::Step::kNothing)
    parts_.log.warning("No replica has taken over in time. Continuing the shutdown without a handover.");
  take_step_later(step);
}

// A cluster handover starts after the current event loop iteration, when all executed writes are in the
// replication stream.
void Shutdown::hand_over() {
  parts_.log.notice("Handing over the primary role to a replica before shutting down.");
  if (!parts_.role.is_in_cluster()) return ask_sentinel();
  asio::post(parts_.loop, [this] {
    if (!parts_.stopping.is_handing_over()) return;
    handover_begun_ = true;
    parts_.role.cluster().tell_data();
    std::vector<AcknowledgedOffset> acknowledged;
    for (const auto& replica : parts_.replication.replication_facts().replicas) {
      // Offset 0 means that the replica has not completed a full sync, so a replica that is in sync at offset
      // 0 is reported as 1.
      acknowledged.push_back({replica.ip, replica.port,
                              replica.has_data_set ? std::max(replica.offset, ReplOffset{1}) : ReplOffset{}});
    }
    parts_.role.cluster().node().begin_handover(read_clocks(), acknowledged);
    parts_.role.cluster().carry_out_effects(false);
  });
}

void Shutdown::on_handover_ended(const HandoverEnded& outcome) {
  if (!parts_.stopping.is_handing_over()) return;
  if (outcome.handed_over) {
    on_handed_over();
  } else if (outcome.ask_as_client) {
    ask_to_take_over(*outcome.ask_as_client);
  } else {
    on_not_handed_over(outcome.why);
  }
}

void Shutdown::ask_to_take_over(const HandoverEnded::AskAsClient& target) {
  const std::string name = fmt::format("{}:{}", target.ip, target.port);
  parts_.log.notice(fmt::format("Asking {} to take over as primary", name));
  takeover_request_ = TakeoverRequest::send(
      parts_.loop,
      {.host = target.ip,
       .port = target.port,
       .way = {.source = parts_.config->bind_source_addr, .uses_tls = parts_.config->tls_replication},
       .user = parts_.config->masteruser,
       .password = parts_.config->masterauth},
      [this, name](const std::string& why) { on_not_handed_over(fmt::format("{}: {}", name, why)); });
}

// Stops sending on the cluster bus, so that the other nodes remember this node as a primary that went down.
// Paused writers get their redirections before the node exits.
void Shutdown::on_handed_over() {
  if (std::exchange(parts_.stopping.handed_over, true)) return;
  handover_begun_ = false;
  takeover_request_.reset();
  parts_.role.cluster().fall_silent(true);
  parts_.log.notice("A replica owns the slots of this node now. Continuing the shutdown.");
  parts_.gatekeeper.pause_writes(GateCause::kManualFailover, false);
  // This pause is set if the node waited for its replicas before the handover.
  parts_.gatekeeper.pause_writes(GateCause::kShutdown, false);
  exit_after_writers();
}

void Shutdown::exit_after_writers() {
  parts_.turns.resume_later(SuspendReason::kPaused);
  asio::post(parts_.loop, [this] {
    asio::post(parts_.loop, [this] {
      parts_.turn.begin();
      if (parts_.stopping.ending.is_under_way()) (void)end(parts_.stopping.ending.request());
    });
  });
}

void Shutdown::on_not_handed_over(std::string_view why) {
  parts_.log.warning(fmt::format("Shutting down without a handover to a replica: {}", why));
  retract_announcement();
  // Writes are not paused while a cluster node chooses its successor.
  if (parts_.role.is_in_cluster()) last_offset_ = parts_.replication.offset();
  take_step_later(parts_.stopping.ending.on_not_handed_over(ending_facts(), read_boot_clock()));
}

void Shutdown::abandon_handover() {
  if (parts_.role.is_in_cluster()) parts_.role.cluster().node().stop_spare_search();
  parts_.sentinels.drop();
  retract_announcement();
  takeover_request_.reset();
  if (!std::exchange(handover_begun_, false)) return;
  parts_.role.cluster().node().abandon_handover(read_clocks());
  parts_.role.cluster().carry_out_effects(false);
}

void Shutdown::wait_for_replicas() {
  awaits_replacement_ = false;
  parts_.gatekeeper.pause_writes(GateCause::kShutdown, true);
  last_offset_ = parts_.replication.ask_for_last_acknowledgements();
  parts_.log.notice("Waiting for replicas before shutting down.");
  if (parts_.stopping.ending.has_expected_replica()) {
    parts_.log.notice(
        "No replica is in sync. Looking for a spare or a connecting replica to hand over to, within "
        "'shutdown-timeout'. SHUTDOWN NOW ends the wait.");
    parts_.replication.replicas().hurry_full_syncs(true);
    parts_.role.cluster().node().start_spare_search(read_clocks());
    parts_.role.cluster().carry_out_effects(false);
  }
  const std::size_t without = shutdown_replicas().count_unsynced();
  if (without == 0) return;
  parts_.replication.replicas().hurry_full_syncs(true);
  parts_.log.notice(
      fmt::format("{} replicas have not completed a full sync. Syncing them now, before shutting down. "
                  "'shutdown-timeout' bounds the wait, SHUTDOWN NOW ends it.",
                  without));
}

// A replacement may take minutes to start, so the node accepts writes until one connects. There are two
// exceptions. After a failed handover, the replica may still win its election. And a supervisor may kill the
// process during the wait, so a node that has only snapshots saves now and accepts nothing after that.
void Shutdown::update_replacement_wait() {
  const Ending& ending = parts_.stopping.ending;
  if (!ending.has_expected_replica() || parts_.stopping.is_final) return;
  const ShutdownReplicas replicas = shutdown_replicas();
  const bool awaits = replicas.count_unsynced() == 0 && !replicas.any_can_catch_up() &&
                      parts_.role.cluster().node().awaits_replacement(read_boot_clock());
  if (std::exchange(awaits_replacement_, awaits) == awaits) return;
  if (parts_.final_save.relies_on_rdb(ending.request())) {
    if (awaits) parts_.final_save.save_in_advance();
  } else if (!ending.has_tried_handover()) {
    parts_.gatekeeper.pause_writes(GateCause::kShutdown, !awaits);
    last_offset_ = parts_.replication.offset();
  }
}

void Shutdown::on_cluster_changed() {
  // If this node became a replica during the handover, the replica that was sent CLUSTER FAILOVER has taken
  // over its slots.
  if (parts_.stopping.is_handing_over() && parts_.role.is_replica()) on_handed_over();
}

void Shutdown::log_lagging_replicas() {
  const ShutdownReplicas replicas = shutdown_replicas();
  if (replicas.all().empty()) return;
  const auto warnings = replicas.warnings();
  for (const std::string& line : warnings) parts_.log.warning(line);
  parts_.log.notice(fmt::format("{} of {} replicas are in sync when shutting down.",
                                replicas.all().size() - warnings.size(), replicas.all().size()));
}

Result<void> Shutdown::end(const ShutdownRequest& request) {
  if (parts_.stopping.is_final) return {};
  if (auto safe = check_safe(request); !safe) {
    cancel(safe.error().message());
    return safe;
  }
  // Keep writes paused. After a failed handover, blocked writes would otherwise run after the final save, be
  // acknowledged, and be lost.
  parts_.gatekeeper.pause_writes(GateCause::kShutdown, true);
  if (!parts_.stopping.handed_over) log_lagging_replicas();
  if (!request.nosave) parts_.replication.leave_in_sync_set();
  save_to_stop();
  if (auto saved = parts_.final_save.save(request); !saved) {
    parts_.stopping.refused_at = read_boot_clock();
    parts_.stopping.was_unsafe = false;
    cancel(saved.error().message());
    return saved;
  }
  parts_.sentinels.write_fence().renew();
  stop_for_good();
  parts_.stopping.is_final = true;
  // Let the current event loop iteration complete before exiting.
  asio::post(parts_.loop, [this] { finish(); });
  return {};
}

// Cancels the shutdown. The node continues as a primary, or as a replica of the node that has taken over.
void Shutdown::cancel(std::string_view answer) {
  serve_on();
  parts_.replication.replicas().hurry_full_syncs(false);
  parts_.stopping.ending.end();
  abandon_handover();
  if (std::exchange(parts_.stopping.handed_over, false)) {
    parts_.role.cluster().fall_silent(false);
    parts_.role.cluster().node().abandon_handover(read_clocks());
    parts_.role.cluster().carry_out_effects(false);
    parts_.role_changes.follow_cluster();
  }
  if (const auto promoted = std::exchange(parts_.stopping.new_primary, std::nullopt);
      promoted && !parts_.role.is_replica())
    (void)parts_.replication.follow(promoted->host, static_cast<std::uint16_t>(promoted->port));
  is_announced_ = false;
  parts_.role_changes.apply_write_fence();
  parts_.gatekeeper.pause_writes(GateCause::kShutdown, false);
  parts_.waiting.each(SuspendReason::kHandover, [answer](SuspendedCall& wait) {
    WaitingRoom::answer(wait, [answer](ReplyWriter& reply) { reply.error(answer); });
  });
}

void Shutdown::finish() {
  notify_supervisor(parts_.process.supervised, "STOPPING=1\n");
  // Save nodes.conf before exiting, so that the node restarts as a replica of the new primary.
  if (parts_.stopping.handed_over) parts_.role.cluster().carry_out_effects(true);
  stop_serving();
  if (!parts_.config->pidfile.empty()) parts_.log.notice("Removing the pid file.");
  parts_.log.warning(parts_.role.is_sentinel() ? "Sentinel is now ready to exit, bye bye..."
                                               : "Skein is now ready to exit, bye bye...");
}

void Shutdown::stop_serving() {
  parts_.acceptor.stop_listening();
  parts_.replication.stop();
  parts_.turns.close_all();
  if (parts_.role.is_in_cluster()) parts_.role.cluster().stop();
  parts_.loop.stop();
}

}  // namespace skein
