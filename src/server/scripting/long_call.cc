#include "long_call.h"

#include <utility>

#include <fmt/format.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/base/fiber.h>
#include <skein/config/config.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/scripting/script_stack.h>
#include <skein/server/clients/client_turns.h>
#include <skein/server/clients/gates/gate_mask.h>
#include <skein/server/clients/wait_clock.h>
#include <skein/server/cluster/cluster_runner.h>
#include <skein/server/log/log.h>
#include <skein/server/replication/replication.h>
#include <skein/server/snapshots/loading.h>

#include "roles/role.h"
#include "shutdown/shutdown_state.h"

namespace skein {

namespace {

// A script yields after this time. It is measured from the start of the event loop iteration, so that many
// short scripts yield as often as one long script.
constexpr milliseconds kCallSlice{10};
constexpr milliseconds kSliceDelay{2};
// If busy-reply-threshold is 0, this is the time limit for a script that cannot yield to the event loop. Such
// a script needs a limit because SCRIPT KILL cannot reach it.
constexpr seconds kMaxWithoutYield{5};

}  // namespace

LongCall::LongCall(Parts parts) : parts_(parts), sleep_timer_(parts.loop) {}

LongCall::~LongCall() {
  if (!call_) return;
  is_abandoned_ = true;
  parts_.dispatcher.stop_nesting();
  const bool has_ended = fiber_->run();
  SKEIN_ASSERT(has_ended);
}

void LongCall::run(Call& call, Handler handler) {
  if (call.origin != CallOrigin::kClient) return handler(call);
  if (fiber_ == nullptr) fiber_ = Fiber::make(kScriptStack, [this] { handler_(*call_); });
  if (fiber_ == nullptr) {
    call.session.end_transaction();
    return call.reply.error(errors::kOutOfMemory);
  }
  call_.emplace(call);
  handler_ = handler;
  began_ = parts_.dispatcher.ticks();
  errors_before_ = call.reply.errors();
  reply_mark_ = call.reply.output().mark();
  changes_before_ = parts_.keyspace.context().unsaved.total();
  const bool has_ended = fiber_->run();
  // Keep the dispatcher from propagating this command, because the script propagates its own writes. A
  // read-only script thus adds nothing to the replication stream that its reply would have to wait for.
  call.effects = nullptr;
  call.counted_errors = call_->counted_errors;
  if (has_ended) return call_.reset();
  call.goes_on = true;
  const std::vector<std::string>& kept = call.suspend(SuspendReason::kRunsLong).call.arguments;
  arguments_.assign(kept.begin(), kept.end());
  call_->arguments = arguments_;
  call.session.hold_pushes();  // A push message must not land inside a partly written EXEC reply.
  set_busy(true);
  parts_.wait_clock.stand_still();
  schedule_slice();
}

// A script must not start yielding during loading, a full sync, a failover or a shutdown, because the event
// handlers of those operations would run in the middle of the script.
bool LongCall::may_yield() const {
  if (!call_ || is_abandoned_) return false;
  return parts_.turn.is_held() || (!parts_.loading.is_loading() &&
                                   !(parts_.role.is_replica() && parts_.replication.is_awaiting_data()) &&
                                   !parts_.gates.holds_writers() && !parts_.stopping.ending.is_under_way());
}

bool LongCall::is_overdue(MonoTime now) const {
  return std::chrono::duration_cast<milliseconds>(now - call_->now.mono) >=
         parts_.config->busy_reply_threshold;
}

LongCalls::YieldResult LongCall::yield_if_due(RunningScript& work) {
  if (!call_) return YieldResult::kGoOn;
  const MonoTime now = read_boot_clock();
  if (now - parts_.facts.now.mono >= kCallSlice) {
    if (may_yield()) {
      pause(work);
    } else if (is_overdue(now) && (parts_.config->busy_reply_threshold.count() != 0 ||
                                   now - call_->now.mono > kMaxWithoutYield)) {
      return is_abandoned_ ? YieldResult::kAbandoned : YieldResult::kOverdue;
    }
  }
  return is_abandoned_ ? YieldResult::kAbandoned : YieldResult::kGoOn;
}

bool LongCall::yield_and_wait(RunningScript& work) {
  if (!may_yield()) return false;
  sleeps_ = true;
  pause(work);
  return !is_abandoned_;
}

bool LongCall::has_written() const { return parts_.keyspace.context().unsaved.total() != changes_before_; }

void LongCall::pause(RunningScript& work) {
  work_ = &work;
  parts_.keyspace.context().rules.has_partial_writes = has_written();
  fiber_->pause();
  work_ = nullptr;
}

void LongCall::set_busy(bool is_held) {
  parts_.keyspace.context().rules.is_call_suspended = is_held;
  parts_.gates.set(GateCause::kLongCall, is_held);
  parts_.facts.busy_refusal.clear();
}

// Schedules the next time slice. The event loop polls sockets and timers before it runs a posted handler, so
// other clients are not starved.
void LongCall::schedule_slice() {
  if (!std::exchange(sleeps_, false)) return asio::post(parts_.loop, [this] { run_slice(); });
  sleep_timer_.expires_after(kSliceDelay);
  sleep_timer_.async_wait([this](const asio::error_code& cancelled) {
    if (!cancelled) run_slice();
  });
}

// Returns whether the script must stay suspended because of a manual failover. The replica has already been
// sent the final replication offset, so the script must not propagate its writes until this node knows
// whether the replica was promoted.
bool LongCall::waits_for_failover() const {
  return parts_.gates.holds_writers() && parts_.role.is_in_cluster() &&
         !parts_.role.cluster().has_postponed();
}

void LongCall::run_slice() {
  if (parts_.stopping.is_final) return;
  parts_.turn.begin();
  parts_.keyspace.context().caller = call_->session.id();
  sleeps_ = waits_for_failover();
  if (!sleeps_) {
    parts_.dispatcher.begin_batch();
    if (fiber_->run()) return end();
    // The replies that precede the script must not stay blocked by what it has seen in this slice.
    parts_.turns.gate().settle(Client::of(call_->session));
  }
  parts_.turn.end();
  reply_busy_if_due();
  schedule_slice();
}

void LongCall::reply_busy_if_due() {
  NodeFacts& facts = parts_.facts;
  if (facts.busy_refusal == work_->refusal() || parts_.config->busy_reply_threshold.count() == 0 ||
      !is_overdue(facts.now.mono))
    return;
  parts_.log.warning(fmt::format(
      "Slow script detected: {} has run for {} milliseconds, and other clients get BUSY errors. {} stops it "
      "unless it has written data. See CLUSTER DOCTOR for details.",
      work_->name, std::chrono::duration_cast<milliseconds>(facts.now.mono - call_->now.mono).count(),
      work_->kill_command()));
  facts.busy_refusal = work_->refusal();
  parts_.turns.resume(SuspendReason::kBusy);
}

void LongCall::end() {
  Session& session = call_->session;
  // If cluster updates were postponed during the script, another node may now own the slots that the script
  // wrote to. In that case the client is disconnected below without a reply.
  const bool may_be_lost =
      parts_.role.is_in_cluster() && parts_.role.cluster().has_postponed() && has_written();
  set_busy(false);
  parts_.keyspace.context().rules.has_partial_writes = false;
  session.last_active = read_boot_clock();
  parts_.dispatcher.end_long_call(*call_, began_, errors_before_, reply_mark_);
  call_.reset();
  session.release_pushes();
  (void)session.answer_suspended([](ReplyWriter&) {});
  // The write lease may have expired during the script, so make the reply pass a lease check before it is
  // sent.
  parts_.turns.answered_late(session);
  if (may_be_lost) {
    session.output().clear();
    session.peer()->close(false);
  }
  parts_.turn.end();
  parts_.turns.let_go_closed();
  // Serve the clients that are blocked on keys first, because any other client could start another slow
  // script. Resume the blocking timeouts only afterwards, so that a blocked client still gets data that was
  // written before its timeout.
  parts_.turns.serve_waiting();
  parts_.wait_clock.go_on();
  for (const auto& again : std::exchange(postponed_, {})) again();
  parts_.turns.resume_later(SuspendReason::kBusy);
}

}  // namespace skein
