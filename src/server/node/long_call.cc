#include "long_call.h"

#include <optional>
#include <utility>

#include <asio/post.hpp>

#include <skein/config/config.h>
#include <skein/dispatch/nested_calls.h>
#include <skein/server/replication/replication.h>
#include <skein/server/snapshots/loading.h>

#include "front.h"
#include "life/departure.h"
#include "role.h"

namespace skein {

struct LongCall::Running {
  Running(Dispatcher& dispatcher, const Call& first, std::unique_ptr<LongWork> its_work)
      : work(std::move(its_work)),
        call(first),
        began(dispatcher.ticks()),
        errors_before(first.reply.errors()) {
    unit.emplace(dispatcher, call);
  }

  std::unique_ptr<LongWork> work;
  Call call;  // outlives the handler's own
  Ticks began;
  std::uint64_t errors_before;
  std::vector<std::string_view> arguments;  // of the copies that the waiting room keeps
  std::optional<NestedCalls> unit;
};

LongCall::LongCall(Parts parts) : parts_(parts) {}
LongCall::~LongCall() = default;

LongWork* LongCall::work() { return running_ != nullptr ? running_->work.get() : nullptr; }

// A load, a sync, a handover and the end go on by events of their own, which do not wait for a call.
bool LongCall::may_pause(const Call& call) const {
  return call.origin == CallOrigin::kClient && !parts_.loading.is_loading() &&
         (!parts_.role.is_replica() || parts_.replication.is_link_up()) &&
         !parts_.front.gates.shuts(gate::kPauseWrite | gate::kPauseAll) &&
         !parts_.departure.ending.is_under_way();
}

void LongCall::run(Call& call, std::unique_ptr<LongWork> work) {
  call.propagate_nothing();
  auto running = std::make_unique<Running>(parts_.front.dispatcher, call, std::move(work));
  bool has_ended = running->work->go_on(running->call);
  while (!has_ended && !may_pause(call)) has_ended = running->work->go_on(running->call);
  call.secrets = running->call.secrets;
  call.counted_errors = running->call.counted_errors;
  if (has_ended) return;
  const std::vector<std::string>& kept = call.suspend(SuspendReason::kRunsLong).call.arguments;
  running->arguments.assign(kept.begin(), kept.end());
  running->call.arguments = running->arguments;
  running_ = std::move(running);
  hold_data(true);
  go_on_later();
}

void LongCall::hold_data(bool is_held) {
  parts_.keyspace.context().rules.is_held_by_call = is_held;
  parts_.front.gates.set(GateCause::kLongCall, is_held);
  parts_.front.facts.busy_refusal.clear();
}

// The loop looks at its sockets and timers before it runs what was posted.
void LongCall::go_on_later() {
  asio::post(parts_.loop, [this] { go_on(); });
}

void LongCall::go_on() {
  parts_.turn.begin();
  parts_.keyspace.context().caller = running_->call.session.id();
  parts_.front.dispatcher.begin_batch();
  if (running_->work->go_on(running_->call)) return end();
  parts_.turn.end();
  refuse_if_due();
  go_on_later();
}

void LongCall::refuse_if_due() {
  NodeFacts& facts = parts_.front.facts;
  if (!facts.busy_refusal.empty()) return;
  const auto ran = std::chrono::duration_cast<milliseconds>(facts.now.mono - running_->call.now.mono);
  if (ran < parts_.config->busy_reply_threshold) return;
  facts.busy_refusal = running_->work->refusal();
  parts_.front.turns.resume(SuspendReason::kBusy);
}

void LongCall::end() {
  const auto ended = std::move(running_);
  Session& session = ended->call.session;
  const bool has_failed = session.writer().errors() != ended->errors_before + ended->call.counted_errors;
  ended->unit.reset();
  hold_data(false);
  const auto kept = session.answer_suspended([](ReplyWriter&) {});
  parts_.front.dispatcher.conclude(
      {.command = ended->call.command,
       .arguments = ended->arguments,
       .secrets = ended->call.secrets,
       .began = ended->began,
       .session = &session,
       .error_code = has_failed ? session.writer().last_error_code() : std::string_view{}});
  // The lease may have lapsed meanwhile, and the turn's end may take the slots away.
  parts_.front.turns.answered_late(session);
  parts_.turn.end();
  parts_.front.turns.let_go_closed();
  // Before any client, whose next call may run long again.
  for (const auto& again : std::exchange(postponed_, {})) again();
  parts_.front.resume_later(SuspendReason::kBusy);
}

}  // namespace skein
