// MULTI, EXEC, DISCARD, WATCH and UNWATCH. Collecting calls is dispatch/transactions.h's.
#include <skein/commands/transactions/specs.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/dispatch/nested_calls.h>
#include <skein/services/long_calls.h>
#include <skein/services/services.h>
#include <skein/session/watch.h>

namespace skein {

namespace {

void multi(Call& call) {
  if (call.session.transaction != nullptr) {
    call.reply.error("ERR MULTI calls can not be nested");
    return;
  }
  call.session.begin_transaction();
  call.reply.ok();
}

constexpr CommandSpec kMulti{
    .name = "MULTI",
    .summary = "Begins a transaction.",
    .complexity = "O(1)",
    .since = "1.2.0",
    .group = Group::kTransactions,
    .arity = exactly(1),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale | flag::kFast | flag::kAllowBusy,
    .traits = {.runs_in_multi = true},
    .acl_also = category::kTransaction,
    .handler = multi,
};

void exec(Call& call) {
  Session& session = call.session;
  WatchTable& watch = call.node.watch;
  // The calls give their own effects. EXEC itself writes nothing that its client could have to wait for.
  call.propagate_nothing();
  call.effects = nullptr;
  if (session.transaction == nullptr) {
    call.reply.error("ERR EXEC without MULTI");
    return;
  }
  const bool refused = session.transaction->refused;
  const bool broken = watch.is_broken(session);
  if (broken && !refused && call.origin != CallOrigin::kPrimary)
    services_of(call).dispatcher.listeners().tell_watch_broken(session);
  // Before the calls run: what they change themselves breaks nothing.
  watch.unwatch_all(session);
  if (refused) {
    session.end_transaction();
    call.reply.error(errors::kExecAbort);
  } else if (broken) {
    session.end_transaction();
    call.reply.null_array();
  } else {
    const Handler run = [](Call& itself) { run_transaction(services_of(itself).dispatcher, itself); };
    LongCalls* const long_calls = services_of(call).long_calls;
    session.transaction->may_run_long&& long_calls != nullptr ? long_calls->run(call, run) : run(call);
  }
}

constexpr CommandSpec kExec{
    .name = "EXEC",
    .summary = "Runs a transaction's queued commands.",
    .complexity = "That of the calls it runs.",
    .since = "1.2.0",
    .group = Group::kTransactions,
    .arity = exactly(1),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale | flag::kSkipSlowlog,
    .traits = {.runs_in_multi = true, .executes = true},
    .acl_also = category::kTransaction,
    .handler = exec,
};

void discard(Call& call) {
  if (call.session.transaction == nullptr) {
    call.reply.error("ERR DISCARD without MULTI");
    return;
  }
  call.session.end_transaction();
  call.node.watch.unwatch_all(call.session);
  call.reply.ok();
}

constexpr CommandSpec kDiscard{
    .name = "DISCARD",
    .summary = "Cancels a transaction and drops its queued commands.",
    .complexity = "O(N), N being its calls",
    .since = "2.0.0",
    .group = Group::kTransactions,
    .arity = exactly(1),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale | flag::kFast | flag::kAllowBusy,
    .traits = {.runs_in_multi = true},
    .acl_also = category::kTransaction,
    .handler = discard,
};

void watch(Call& call) {
  if (call.session.transaction != nullptr) {
    call.reply.error("ERR WATCH inside MULTI is not allowed");
    return;
  }
  // A transaction that must fail already needs no more reasons.
  if (!call.session.dirty_watch) {
    for (std::size_t i = 1; i < call.size(); ++i) {
      call.node.watch.watch(call.session, call.session.db, call.key(i));
    }
  }
  call.reply.ok();
}

constexpr ArgSpec kWatchArgs[] = {
    {.name = "key", .type = ArgType::kKey, .flags = arg_flag::kMultiple, .key_spec = 0}};
constexpr CommandSpec kWatch{
    .name = "WATCH",
    .summary = "Aborts the next transaction if any of these keys changes before EXEC.",
    .complexity = "O(1) per key",
    .since = "2.2.0",
    .group = Group::kTransactions,
    .arity = at_least(2),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale | flag::kFast | flag::kAllowBusy,
    .traits = {.runs_in_multi = true},
    .acl_also = category::kTransaction,
    .keys = {keys_from(1, -1, 1, key_use::kReadOnly)},
    .args = kWatchArgs,
    .handler = watch,
};

void unwatch(Call& call) {
  call.node.watch.unwatch_all(call.session);
  call.reply.ok();
}

constexpr CommandSpec kUnwatch{
    .name = "UNWATCH",
    .summary = "Stops watching all keys.",
    .complexity = "O(1)",
    .since = "2.2.0",
    .group = Group::kTransactions,
    .arity = exactly(1),
    .flags = flag::kNoScript | flag::kLoading | flag::kStale | flag::kFast | flag::kAllowBusy,
    .acl_also = category::kTransaction,
    .handler = unwatch,
};

}  // namespace

SpecList transaction_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kDiscard, &kExec, &kMulti, &kUnwatch, &kWatch};
  return kSpecs;
}

}  // namespace skein
