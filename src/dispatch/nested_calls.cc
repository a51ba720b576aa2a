#include <skein/dispatch/dispatcher.h>
#include <skein/dispatch/nested_calls.h>
#include <skein/session/access.h>

namespace skein {

NestedCalls::NestedCalls(Dispatcher& dispatcher, Call& caller)
    : dispatcher_(dispatcher),
      caller_(caller),
      effects_(caller.origin == CallOrigin::kPrimary ? nullptr : dispatcher.effects_),
      begins_at_(effects_ != nullptr ? effects_->position() : ReplOffset{}),
      began_(dispatcher.ticks_),
      errors_before_(caller.reply.errors()) {
  if (++dispatcher_.depth_ == 1) caller.session.frozen_time.reset();
  if (effects_ != nullptr) effects_->begin_unit();
}

NestedCalls::~NestedCalls() {
  if (effects_ != nullptr) {
    effects_->end_unit();
    // The nested commands' writes get their replication offsets only in end_unit(). If there were writes,
    // record the resulting offset for WAIT.
    if (effects_->position() != begins_at_) caller_.session.written = effects_->position();
  }
  --dispatcher_.depth_;
  caller_.counted_errors += caller_.reply.errors() - errors_before_;
  dispatcher_.ticks_ = began_;
}

void NestedCalls::run(const Command& command, std::span<const std::string_view> arguments, ReplyWriter& reply,
                      EffectSink* effects) {
  if (dispatcher_.has_stopped_nesting_) return;
  Prepared request{.arguments = arguments, .command = &command};
  dispatcher_.hint(request, caller_.session.db);
  const CallOrigin origin =
      caller_.origin == CallOrigin::kPrimary ? CallOrigin::kPrimary : CallOrigin::kNested;
  const Transaction* const transaction = caller_.session.transaction.get();
  request.may_be_large = transaction != nullptr && transaction->memory >= Output::kLargeSize;
  const Now& now = caller_.compat().freezes_time_in_scripts ? caller_.now : dispatcher_.parts_.facts.now;
  const Ticks before = dispatcher_.ticks_;
  dispatcher_.run(caller_.session, request, {origin, &caller_, reply, effects, now});
  dispatcher_.parts_.stats.nested_ticks += dispatcher_.ticks_ - before;
  if (origin == CallOrigin::kPrimary) ++dispatcher_.parts_.stats.replication_calls;
}

bool NestedCalls::reject_if_denied(const Command& command, std::span<const std::string_view> arguments) {
  const Session& session = caller_.session;
  if (!session.shuts(gate::kRights)) [[likely]]
    return false;
  const Verdict verdict = check_permissions(*session.user, command, arguments);
  if (verdict.allows()) return false;
  caller_.node.access.note(session, {verdict, command, arguments}, caller_.now);
  caller_.reply.error(refusal_in_transaction(verdict));
  CommandStats& stats = dispatcher_.parts_.stats;
  stats.count_error(caller_.reply.last_error_code());
  if (!std::exchange(has_refused_, true)) stats.fail(caller_.command.index);
  return true;
}

void run_transaction(Dispatcher& dispatcher, Call& exec) {
  Session& session = exec.session;
  // Stop queuing, but keep the transaction until its commands have run, because CLIENT INFO reports it.
  session.shut(gate::kMulti, false);
  const auto& calls = session.transaction->calls;
  exec.reply.array(calls.size());
  {
    NestedCalls nested(dispatcher, exec);
    std::vector<std::string_view> words;
    for (const OwnedCall& call : calls) {
      words.assign(call.arguments.begin(), call.arguments.end());
      if (!nested.reject_if_denied(*call.command, words)) nested.run(*call.command, words);
    }
  }
  session.end_transaction();
}

}  // namespace skein
