// The end of the node: SHUTDOWN, and the signals that ask for it.
//
// What comes next is Ending's to say; here it is done. Handing over comes before the last save: the
// service stands still for the one alone, and what is saved is the data as they were handed over.
#include "daemon.h"

#include <algorithm>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/server/process/process.h>
#include <skein/server/process/stop_signals.h>

namespace skein {

namespace {

// They tell how far they are once a second.
constexpr std::int64_t kFreshSeconds = 2;

}  // namespace

Result<void> Daemon::shut_down(const ShutdownRequest& request) {
  if (stopping_) return {};
  if (ending_.is_under_way()) {
    // Whoever asks again wants to wait as well, or no longer.
    return request.now ? end(request) : Result<void>{};
  }
  log_.warning("User requested shutdown...");
  end_refused_at_.reset();
  last_offset_ = replication_.offset();
  return take_step(ending_.begin(request, ending_facts(), front_.facts.now.mono));
}

bool Daemon::abort_shutdown() {
  if (!ending_.is_under_way() || handed_over_ || stopping_) return false;
  // A replica may be taking over, and would lack what is written here from now on.
  if (has_said_goodbye_ && sentinel_handover_.resignation().is_signed()) return false;
  call_off_ending();
  log_.notice("Shutdown manually aborted.");
  return true;
}

// What would be lost with this node. One that waits for its first full sync has nothing of ours, whatever its
// offset says; of an empty node there is nothing to have.
bool Daemon::lacks_data(const ReplicationFacts::Replica& replica) const {
  return replica.has_data_set ? replica.offset < last_offset_ : keyspace_.total_keys() > 0;
}

EndingFacts Daemon::ending_facts() {
  EndingFacts facts;
  facts.timeout = std::chrono::duration_cast<milliseconds>(as_timeout(config_->shutdown_timeout));
  const auto replicas = replication_.replication_facts().replicas;
  facts.replicas_lag =
      std::any_of(replicas.begin(), replicas.end(), [&](const auto& replica) { return lacks_data(replica); });
  const bool in_sync = std::any_of(replicas.begin(), replicas.end(), [](const auto& replica) {
    return replica.has_data_set && replica.lag_seconds <= kFreshSeconds;
  });
  facts.can_hand_over = config_->cluster_handover_on_shutdown && in_sync && cluster_ != nullptr &&
                        cluster_->node().state() == ClusterState::kOk &&
                        cluster_->node().topology().self().is_voter();
  facts.can_ask_sentinel = sentinel_handover_.is_under_way() || can_ask_sentinel(replicas);
  return facts;
}

void Daemon::on_sentinel_hello(std::string_view text) {
  sentinel_handover_.watchers().on_hello(text, front_.facts.now.mono);
}

// A redis-sentinel promotes any replica that answers, and waits for none to catch up.
bool Daemon::can_ask_sentinel(std::span<const ReplicationFacts::Replica> replicas) {
  if (cluster_ != nullptr || is_replica() || !config_->sentinel_handover_on_shutdown) return false;
  // It has been replaced already, for all it knows.
  if (sentinel_handover_.resignation().is_signed()) return false;
  const auto has_all = [&](const auto& replica) { return replica.has_data_set && !lacks_data(replica); };
  const auto is_behind = [&](const auto& replica) {
    return lacks_data(replica) && replica.lag_seconds <= kFreshSeconds;
  };
  return std::any_of(replicas.begin(), replicas.end(), has_all) &&
         std::none_of(replicas.begin(), replicas.end(), is_behind) &&
         !sentinel_handover_.watchers().recent(front_.facts.now.mono).empty();
}

void Daemon::ask_sentinel() {
  hold_writers(kEnding, true);
  (void)front_.channels.publish(sentinel::kHelloChannel, sentinel::write_goodbye(run_id_));
  has_said_goodbye_ = true;
  sentinel::FailoverWish::Primary self{run_id_, config_->requirepass, {}};
  for (const auto& replica : replication_.replication_facts().replicas) {
    if (replica.has_data_set && !lacks_data(replica)) self.complete.push_back({replica.ip, {}, replica.port});
  }
  sentinel_handover_.begin(std::move(self), front_.facts.now.mono,
                           [this](const Result<sentinel::Address>& heir) { on_sentinel_answered(heir); });
}

// Else Sentinels would soon make the failover that none was asked for, perhaps to a replica that lacks data.
void Daemon::take_goodbye_back() {
  if (!has_said_goodbye_ || sentinel_handover_.resignation().is_signed()) return;
  has_said_goodbye_ = false;
  (void)front_.channels.publish(sentinel::kHelloChannel, sentinel::write_stay(run_id_));
}

void Daemon::on_sentinel_answered(const Result<sentinel::Address>& heir) {
  if (!heir) return on_not_handed_over(heir.error().message());
  log_.notice(fmt::format("The Sentinel names {}:{} as the primary now.", heir->host, heir->port));
  named_heir_ = *heir;
  // Mostly this node is a primary still: then its writers wait until it has gone, and ask the Sentinel.
  if (is_replica()) hold_writers(kEnding, false);
  end_behind_writers();
}

Result<void> Daemon::take_step(Ending::Step step) {
  switch (step) {
    case Ending::Step::kNothing: return {};
    case Ending::Step::kHandOver: hand_over(); return {};
    case Ending::Step::kWait: wait_for_replicas(); return {};
    case Ending::Step::kEnd: return end(ending_.request());
  }
  return {};
}

// Not from inside of what led to it. Whoever asked for the end hears of a failure when it is called off.
void Daemon::take_step_later(Ending::Step step) {
  if (step == Ending::Step::kNothing) return;
  asio::post(loop_, [this, step] {
    begin_turn();
    abandon_handover();
    if (ending_.is_under_way()) (void)take_step(step);
  });
}

void Daemon::judge_ending() {
  if (!ending_.is_under_way() || handed_over_ || named_heir_) return;
  const bool hands_over = ending_.stage() == Ending::Stage::kHandingOver;
  const Ending::Step step = ending_.judge(ending_facts(), read_boot_clock());
  if (hands_over && step != Ending::Step::kNothing) log_.warning("No replica has taken over in time.");
  take_step_later(step);
}

// With the end of this turn everything is in the stream that a replica has to have.
void Daemon::hand_over() {
  log_.notice("A replica is to take over before this node ends.");
  if (cluster_ == nullptr) return ask_sentinel();
  asio::post(loop_, [this] {
    if (ending_.stage() != Ending::Stage::kHandingOver) return;
    handover_begun_ = true;
    cluster_->tell_data();
    std::vector<AcknowledgedOffset> acknowledged;
    for (const auto& replica : replication_.replication_facts().replicas) {
      // 0 says that it has no data set of ours. One as of offset 0 is a data set all the same.
      acknowledged.push_back({replica.ip, replica.port,
                              replica.has_data_set ? std::max(replica.offset, ReplOffset{1}) : ReplOffset{}});
    }
    cluster_->node().begin_handover(read_clocks(), acknowledged);
    cluster_->carry_out_effects(false);
  });
}

void Daemon::on_handover_ended(const HandoverEnded& outcome) {
  if (ending_.stage() != Ending::Stage::kHandingOver) return;
  if (outcome.handed_over) {
    on_handed_over();
  } else if (outcome.ask_as_client) {
    ask_to_take_over(*outcome.ask_as_client);
  } else {
    on_not_handed_over(outcome.why);
  }
}

void Daemon::ask_to_take_over(const HandoverEnded::AskAsClient& whom) {
  const std::string name = fmt::format("{}:{}", whom.ip, whom.port);
  log_.notice(fmt::format("Asking {} to take over", name));
  takeover_request_ = TakeoverRequest::send(loop_,
                                            {.host = whom.ip,
                                             .port = whom.port,
                                             .source = config_->bind_source_addr,
                                             .user = config_->masteruser,
                                             .password = config_->masterauth},
                                            [this, name](const std::string& why) {
                                              on_not_handed_over(fmt::format("{}: {}", name, why));
                                            });
}

// The others are to remember this node as a primary that has gone: nothing is said any more. Writers
// that waited are told where to go, and only then it ends.
void Daemon::on_handed_over() {
  if (std::exchange(handed_over_, true)) return;
  handover_begun_ = false;
  takeover_request_.reset();
  cluster_->fall_silent(true);
  log_.notice("A replica owns the slots of this node now.");
  hold_writers(kTakeover, false);
  hold_writers(kEnding, false);  // where it waited for replicas first
  end_behind_writers();
}

void Daemon::end_behind_writers() {
  front_.resume_later(SuspendReason::kPaused);
  asio::post(loop_, [this] {
    asio::post(loop_, [this] {
      begin_turn();
      if (ending_.is_under_way()) (void)end(ending_.request());
    });
  });
}

void Daemon::on_not_handed_over(std::string_view why) {
  log_.warning(fmt::format("No replica takes over: {}", why));
  take_goodbye_back();
  take_step_later(ending_.on_not_handed_over(ending_facts(), read_boot_clock()));
}

void Daemon::abandon_handover() {
  sentinel_handover_.drop();
  take_goodbye_back();
  takeover_request_.reset();
  if (!std::exchange(handover_begun_, false)) return;
  cluster_->node().abandon_handover(read_clocks());
  cluster_->carry_out_effects(false);
}

void Daemon::wait_for_replicas() {
  hold_writers(kEnding, true);
  last_offset_ = replication_.ask_for_last_acknowledgements();
  log_.notice("Waiting for replicas before shutting down.");
  const auto replicas = replication_.replication_facts().replicas;
  const auto without = std::count_if(replicas.begin(), replicas.end(),
                                     [](const auto& replica) { return !replica.has_data_set; });
  if (without == 0) return;
  replication_.replicas().hurry_full_syncs(true);
  log_.notice(
      fmt::format("{} of them have not got a whole data set yet: their full sync begins now. "
                  "'shutdown-timeout' bounds the wait, SHUTDOWN NOW ends it.",
                  without));
}

void Daemon::tell_lagging_replicas() {
  const auto replicas = replication_.replication_facts().replicas;
  std::size_t lagging = 0;
  for (const auto& replica : replicas) {
    if (!lacks_data(replica)) continue;
    ++lagging;
    if (!replica.has_data_set) {
      log_.warning(fmt::format("Replica {}:{} has not got a whole data set, state={}: do not promote it.",
                               replica.ip, replica.port, replica.state));
      continue;
    }
    log_.warning(fmt::format("Lagging replica {}:{} reported offset {} behind master, lag={}, state={}.",
                             replica.ip, replica.port, last_offset_ - replica.offset, replica.lag_seconds,
                             replica.state));
  }
  if (replicas.empty()) return;
  log_.notice(fmt::format("{} of {} replicas are in sync when shutting down.", replicas.size() - lagging,
                          replicas.size()));
}

Result<void> Daemon::end(const ShutdownRequest& request) {
  if (stopping_) return {};
  // Writers that waited for an heir in vain would go on behind the last save, be told OK, and lose it.
  hold_writers(kEnding, true);
  if (!handed_over_) tell_lagging_replicas();
  save_to_stop();
  auto saved = save_before_the_end(request);
  if (saved) saved = finish_append_only(request);
  if (!saved) {
    end_refused_at_ = read_boot_clock();
    call_off_ending(saved.error().message());
    return saved;
  }
  sentinel_handover_.resignation().renew();
  stop_for_good();
  stopping_ = true;
  exit_code_ = 0;
  // The turn that asked for it ends first.
  asio::post(loop_, [this] { finish(); });
  return {};
}

// The node goes on: as a primary, or as the replica of the one that has taken over.
void Daemon::call_off_ending(std::string_view answer) {
  serve_on();
  replication_.replicas().hurry_full_syncs(false);
  ending_.end();
  abandon_handover();
  if (std::exchange(handed_over_, false)) {
    cluster_->fall_silent(false);
    cluster_->node().abandon_handover(read_clocks());
    cluster_->carry_out_effects(false);
    follow_cluster_role();
    refresh_gates();
  }
  if (const auto heir = std::exchange(named_heir_, std::nullopt); heir && !is_replica())
    (void)replication_.follow(heir->host, static_cast<std::uint16_t>(heir->port));
  has_said_goodbye_ = false;
  serve_resigned();
  hold_writers(kEnding, false);
  front_.waiting.each(SuspendReason::kHandover, [answer](SuspendedCall& wait) {
    WaitingRoom::answer(wait, [answer](ReplyWriter& reply) { reply.error(answer); });
  });
}

void Daemon::finish() {
  notify_supervisor(process_.supervised, "STOPPING=1\n");
  // As whose replica it comes back is on disk before it goes.
  if (handed_over_) cluster_->carry_out_effects(true);
  stop_serving();
  if (!config_->pidfile.empty()) log_.notice("Removing the pid file.");
  log_.warning(is_sentinel() ? "Sentinel is now ready to exit, bye bye..."
                             : "Skein is now ready to exit, bye bye...");
}

}  // namespace skein
