#include "shutdown.h"

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/server/clients/client_turns.h>
#include <skein/server/log/log.h>
#include <skein/server/process/stop_signals.h>

#include "final_save.h"
#include "ports/client_acceptor.h"
#include "roles/role.h"

namespace skein {

Shutdown::Shutdown(Parts parts, std::function<void()> exit) : parts_(parts), exit_(std::move(exit)) {
  parts_.cluster_handover.on_done =
      parts_.sentinel_handover.on_done = [this](const Result<void>& outcome) { on_handover_done(outcome); };
}

// A handover that has begun keeps its kind, even if the node enters or leaves a replica group.
ShutdownHandover& Shutdown::handover() const {
  if (begun_handover_ != nullptr) return *begun_handover_;
  return parts_.role.is_in_cluster() ? parts_.cluster_handover : parts_.sentinel_handover;
}

Result<void> Shutdown::begin(const ShutdownRequest& request, MonoTime now) {
  if (parts_.stopping.is_final) return {};
  if (parts_.turn.is_held()) {
    if (auto safe = check_safe(request); !safe) return safe;
    // A script is still running, so only SHUTDOWN NOSAVE is allowed. Exiting discards the script's writes
    // completely, because none has reached a replica or the AOF yet.
    SKEIN_ASSERT(request.nosave);
    parts_.log.warning(
        "User requested shutdown while a script is running. The script's writes are discarded.");
    return end(request);
  }
  if (parts_.stopping.ending.is_under_way()) {
    // If a shutdown is already in progress, a request with NOW skips the remaining wait. Any other request
    // waits for that shutdown.
    if (!request.now) return {};
    if (!parts_.stopping.has_new_primary()) return end(request);
    end_later(request);
    return {};
  }
  parts_.log.warning("User requested shutdown...");
  parts_.stopping.refused_at.reset();
  parts_.wait.require_current_offset();
  request_ = request;
  const EndingFacts facts = ending_facts();
  if (request.failover && facts.can_hand_over && facts.timeout.count() == 0)
    parts_.log.warning("The shutdown cannot wait for a failover, because shutdown-timeout is 0.");
  // If no replica can take over, check the SAFE option now, so that writes are not paused for a shutdown that
  // will be refused.
  if (!facts.can_hand_over && !facts.expects_replica) {
    if (auto safe = check_safe(request); !safe) return safe;
  }
  return take_step(parts_.stopping.ending.begin(request, facts, now));
}

Result<void> Shutdown::check_safe(const ShutdownRequest& request) {
  if (!request.safe || request.force || parts_.stopping.handed_over || !handover().owns_slots()) return {};
  const std::string reason = fmt::format(
      "this primary still owns slots. {}, or shut down with FORCE or without SAFE, which loses any data that is not saved.",
      parts_.wait.replicas().any_can_catch_up()
          ? "Run CLUSTER FAILOVER on one of its replicas first"
          : "No replica can take over: start one or move the slots first");
  parts_.log.warning("Refusing a SAFE shutdown, because " + reason);
  parts_.stopping.refused_at = read_boot_clock();
  parts_.stopping.was_unsafe = true;
  return Error(fmt::format("{} SAFE was requested, and {}", errors::kShutdownFailed, reason));
}

bool Shutdown::abort() {
  if (!parts_.stopping.ending.is_under_way() || !handover().may_abort() || parts_.stopping.is_final)
    return false;
  cancel(errors::kShutdownFailed);
  parts_.log.notice("Shutdown manually aborted.");
  return true;
}

EndingFacts Shutdown::ending_facts() const {
  EndingFacts facts{.replicas_lag = parts_.wait.replicas().any_lags(), .timeout = parts_.wait.timeout()};
  handover().fill(facts, request_);
  return facts;
}

Result<void> Shutdown::take_step(Ending::Step step) {
  switch (step) {
    case Ending::Step::kNothing: return {};
    case Ending::Step::kHandOver:
      parts_.log.notice("Handing over the primary role to a replica before shutting down.");
      begun_handover_ = &handover();
      handover().begin();
      return {};
    case Ending::Step::kWait: parts_.wait.begin(); return {};
    case Ending::Step::kEnd: break;
  }
  const EndingFacts facts = ending_facts();
  if (!parts_.stopping.ending.wait_for_duty(facts, read_boot_clock()))
    return end(parts_.stopping.ending.request());
  if (facts.duty == EndingFacts::Duty::kRemoveMember) {
    parts_.wait.pause_writes(true);
    parts_.log.warning(
        "Removing the replica with the unreachable client port from the in-sync set before shutting down, so that "
        "it does not replace this primary. The shard is down until this node returns.");
  } else {
    parts_.log.notice(
        facts.duty == EndingFacts::Duty::kVote
            ? "Waiting until the other shards no longer need this node's vote before shutting down."
            : "Finishing the failover that this Sentinel leads before shutting down.");
  }
  return {};
}

// Runs the step from the event loop, to avoid re-entering the caller. The result can be ignored because
// `cancel` sends any error to the client that called SHUTDOWN.
void Shutdown::take_step_later(Ending::Step step) {
  if (step == Ending::Step::kNothing) return;
  asio::post(parts_.loop, [this, step] {
    parts_.turn.begin();
    handover().abandon();
    if (parts_.stopping.ending.is_under_way()) (void)take_step(step);
  });
}

void Shutdown::update() {
  const bool has_duty = parts_.stopping.ending.stage() == Ending::Stage::kWaitingForDuty;
  if (!parts_.stopping.ending.is_under_way() || (parts_.stopping.has_new_primary() && !has_duty)) return;
  parts_.wait.update();
  const bool hands_over = parts_.stopping.is_handing_over();
  const Ending::Step step = parts_.stopping.ending.judge(ending_facts(), read_boot_clock());
  if (hands_over && step != Ending::Step::kNothing)
    parts_.log.warning("No replica has taken over in time. Continuing the shutdown without a handover.");
  take_step_later(step);
}

void Shutdown::on_handover_done(const Result<void>& outcome) {
  if (!outcome) {
    parts_.log.warning("Shutting down without a handover to a replica: " + outcome.error().message());
    return take_step_later(parts_.stopping.ending.on_not_handed_over(ending_facts(), read_boot_clock()));
  }
  // Resume the clients whose writes were paused, and defer the exit so that they get their replies first.
  parts_.turns.resume_later(SuspendReason::kPaused);
  asio::post(parts_.loop, [this] {
    asio::post(parts_.loop, [this] {
      parts_.turn.begin();
      if (parts_.stopping.ending.is_under_way()) (void)take_step(Ending::Step::kEnd);
    });
  });
}

// After a handover, end() disconnects the clients, which it cannot do from inside a command.
void Shutdown::end_later(const ShutdownRequest& request) {
  asio::post(parts_.loop, [this, request] {
    if (parts_.turn.is_held()) return parts_.turn.postpone([this, request] { end_later(request); });
    parts_.turn.begin();
    if (parts_.stopping.ending.is_under_way()) (void)end(request);
  });
}

// Sends the clients to the new primary, because the final save blocks the event loop. A client that has sent
// SHUTDOWN stays: it gets any error, and takes its disconnect to mean that the data has been saved.
void Shutdown::release_clients() {
  parts_.acceptor.stop_listening();
  parts_.turns.close_now([](const Session& session) {
    const bool awaits_exit =
        session.suspended != nullptr && session.suspended->reason == SuspendReason::kHandover;
    return !awaits_exit && !session.is_replica() && !session.is_primary_link;
  });
}

Result<void> Shutdown::end(const ShutdownRequest& request) {
  if (parts_.stopping.is_final) return {};
  if (auto safe = check_safe(request); !safe) {
    cancel(safe.error().message());
    return safe;
  }
  const bool is_data_elsewhere = parts_.final_save.is_data_elsewhere();
  parts_.wait.finish(request);
  save_to_stop();
  // Without a new primary, clients have nowhere else to go. They stay in case the save fails, as in Redis.
  const bool releases_clients = parts_.stopping.has_new_primary() && !parts_.turn.is_held();
  if (releases_clients) release_clients();
  if (auto saved = parts_.final_save.save(request, is_data_elsewhere); !saved) {
    if (const auto opened = releases_clients ? parts_.acceptor.listen() : Result<void>{}; !opened) {
      parts_.log.warning(fmt::format(
          "Cannot accept clients again after the failed shutdown: {} Fix the error of the save, and send SIGTERM.",
          opened.error().message()));
    }
    parts_.stopping.refused_at = read_boot_clock();
    parts_.stopping.was_unsafe = false;
    cancel(saved.error().message());
    return saved;
  }
  handover().after_final_save();
  stop_for_good();
  parts_.stopping.is_final = true;
  // Let the current event loop iteration complete before exiting.
  asio::post(parts_.loop, exit_);
  return {};
}

void Shutdown::cancel(std::string_view answer) {
  serve_on();
  parts_.stopping.ending.end();
  handover().cancel();
  begun_handover_ = nullptr;
  parts_.wait.cancel();
  parts_.waiting.each(SuspendReason::kHandover, [answer](SuspendedCall& wait) {
    WaitingRoom::answer(wait, [answer](ReplyWriter& reply) { reply.error(answer); });
  });
}

}  // namespace skein
