// The gates a call passes, in redis's order, when at least one of them is shut.
#include <skein/dispatch/dispatcher.h>

#include <algorithm>

#include <skein/base/memory.h>
#include <skein/base/wire_words.h>

namespace skein {

namespace {

struct ShutGate {
  std::uint32_t gate;
  std::string_view error;
};

// Gates that only say no, in the order they are asked. Routing comes before them.
constexpr ShutGate kRefusals[] = {
    {gate::kMemory, errors::kOutOfMemory},
    {gate::kDisk, errors::kSnapshotsFail},
    {gate::kFewReplicas, errors::kFewReplicas},
    {gate::kReadOnly, errors::kReadOnlyReplica},
    {gate::kListens, {}},  // worded for the command
    {gate::kStale, errors::kMasterDown},
    {gate::kLoading, errors::kLoading},
};

// In RESP2 nothing tells a message from a reply.
bool may_run_while_listening(const Session& session, const Command& command) {
  return command.traits.runs_while_listening || session.protocol() != 2 || session.subscriptions == nullptr;
}

// A transaction is judged by the calls it holds.
std::uint32_t judged_by_calls(const Session& session, std::uint32_t shut) {
  const std::uint32_t calls = session.transaction != nullptr ? session.transaction->gates : 0;
  return shut & (calls | ~std::uint32_t{gate::kJudgedByCalls});
}

}  // namespace

std::optional<std::string> Dispatcher::route(const Session& session, const Prepared& request) const {
  const Command& command = *request.command;
  if (command.traits.executes) {
    if (session.transaction == nullptr) return std::nullopt;
    return parts_.facts.router->refuse_transaction(*session.transaction, session);
  }
  return parts_.facts.router->refuse(command, request.arguments, session);
}

// An error before the call ran. A transaction that is being collected will not run any
// more; when it is EXEC itself that is refused, the transaction ends here.
void Dispatcher::reject(Session& session, const Command* command, std::string_view error) {
  ReplyWriter& reply = session.writer();
  if (command != nullptr) parts_.stats.reject(command->index);
  if (command != nullptr && command->traits.executes) {
    session.discard_transaction();
    reply.error(fmt::format("EXECABORT Transaction discarded because of: {}", error));
  } else {
    if (session.transaction != nullptr) session.transaction->refused = true;
    reply.error(error);
  }
  parts_.stats.count_error(reply.last_error_code());
}

// A redirected EXEC ends its transaction too, but the redirection itself is the reply.
void Dispatcher::redirect(Session& session, const Command& command, std::string_view error) {
  if (!command.traits.executes) {
    reject(session, &command, error);
    return;
  }
  session.discard_transaction();
  parts_.stats.reject(command.index);
  session.writer().error(error);
  parts_.stats.count_error(session.writer().last_error_code());
}

Dispatcher::Passed Dispatcher::pass_gates(Session& session, const Prepared& request, std::uint32_t shut) {
  const Command& command = *request.command;
  if (command.traits.executes) shut = judged_by_calls(session, shut);
  // Who waited for a key takes what somebody was allowed to write.
  if (request.ready_key != nullptr) shut &= ~(gate::kMemory | gate::kFewReplicas);
  const auto refuse = [&](std::string_view error) {
    reject(session, &command, error);
    return Passed::kAnswered;
  };
  if ((shut & gate::kDebug) != 0 && !(session.local && parts_.facts.debug_for_local))
    return refuse(errors::not_allowed("DEBUG", "enable-debug-command"));
  if ((shut & gate::kAuth) != 0) return refuse(errors::kNoAuth);
  if ((shut & gate::kMulti) != 0 && command.is(flag::kNoMulti)) {
    return refuse("ERR Command not allowed inside a transaction");
  }
  if ((shut & gate::kCluster) != 0) {
    if (const auto error = route(session, request)) {
      redirect(session, command, *error);
      return Passed::kAnswered;
    }
  }
  if (request.may_be_large && copies_arguments(command, shut)) {
    // Some keep two: WATCH by the key and by the client, CONFIG SET the old value and the new.
    if (!can_allocate(2 * bytes_to_take(session, request))) return refuse(errors::kOutOfMemory);
  }
  for (const auto& [which, error] : kRefusals) {
    if ((shut & which) == 0) continue;
    if (which == gate::kMemory && has_room(bytes_to_take(session, request))) continue;
    if (which == gate::kListens) {
      if (may_run_while_listening(session, command)) continue;
      return refuse(fmt::format(
          "ERR Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are "
          "allowed in this context",
          command.name));
    }
    if (which == gate::kDisk && !parts_.facts.file_trouble.empty())
      return refuse(fmt::format("MISCONF Errors writing to the AOF file: {}", parts_.facts.file_trouble));
    return refuse(error);
  }
  if (session.is_monitor && command.is(flag::kWrite | flag::kReadOnly | flag::kMayReplicate)) [[unlikely]]
    return refuse("ERR Replica can't interact with the keyspace");
  // Behind a Sentinel's hello comes what it has to say to a primary whose writers wait for it.
  if (command.traits.carries_hello && request.arguments[1] == wire_words::kHelloChannel)
    shut &= ~std::uint32_t{gate::kPauseWrite};
  if ((shut & (gate::kPauseAll | gate::kPauseWrite)) != 0) {
    node_->waiting.admit(session, SuspendReason::kPaused, command, request.arguments);
    return Passed::kSuspended;
  }
  if ((shut & gate::kMulti) != 0) {
    queue(session, request);
    return Passed::kAnswered;
  }
  if ((shut & gate::kLease) != 0) {
    node_->waiting.admit(session, SuspendReason::kNoLease, command, request.arguments);
    return Passed::kSuspended;
  }
  if ((shut & gate::kUnwritten) != 0 && shows_unwritten(session, request)) {
    return refuse(
        fmt::format("MISCONF Errors writing to the AOF file: {}. It lacks a change that this would show.",
                    parts_.facts.file_trouble));
  }
  if ((shut & gate::kFlight) != 0 && touches_flight(session, request)) {
    node_->waiting.admit(session, SuspendReason::kKeysInFlight, command, request.arguments);
    return Passed::kSuspended;
  }
  return Passed::kRun;
}

template <typename Judge>
bool Dispatcher::any_call(const Session& session, const Prepared& request, Judge&& judge) {
  if (!request.command->traits.executes) return judge(*request.command, request.arguments);
  if (session.transaction == nullptr) return false;
  return std::any_of(session.transaction->calls.begin(), session.transaction->calls.end(),
                     [&](const OwnedCall& call) {
                       views_.assign(call.arguments.begin(), call.arguments.end());
                       return judge(*call.command, std::span<const std::string_view>(views_));
                     });
}

bool Dispatcher::touches_flight(const Session& session, const Prepared& request) {
  return any_call(session, request, [&](const Command& command, std::span<const std::string_view> arguments) {
    return finds_flight(command, arguments, session.db);
  });
}

bool Dispatcher::shows_unwritten(const Session& session, const Prepared& request) {
  return any_call(session, request, [&](const Command& command, std::span<const std::string_view> arguments) {
    return command.is(flag::kReadOnly) && parts_.facts.shows_unwritten(session.db, command, arguments);
  });
}

bool Dispatcher::finds_flight(const Command& command, std::span<const std::string_view> arguments, int db) {
  const FlyingKeys& flying = parts_.keyspace.context().flying;
  if (command.traits.moves_slot && flying.is_crowded()) return true;
  found_.clear();
  // A call whose keys cannot be found might mean any.
  if (!find_keys(command, arguments, found_)) return true;
  return std::any_of(found_.begin(), found_.end(), [&](const FoundKey& found) {
    return (found.use & key_use::kNotKey) == 0 &&
           flying.has(parts_.keyspace.db(db).ref(arguments[found.position]));
  });
}

void Dispatcher::queue(Session& session, const Prepared& request) {
  Transaction& transaction = *session.transaction;
  // One that cannot succeed any more need not be kept.
  if (!transaction.refused && !session.dirty_watch) {
    const std::size_t had_room = transaction.calls.capacity();
    OwnedCall& call = transaction.calls.emplace_back();
    call.command = request.command;
    call.arguments.assign(request.arguments.begin(), request.arguments.end());
    transaction.memory += (transaction.calls.capacity() - had_room) * sizeof(OwnedCall) + call.memory();
    std::size_t bytes = 0;
    for (const auto& argument : call.arguments) bytes += argument.size();
    transaction.bytes += bytes;
    if ((request.command->gates & gate::kMemory) != 0) transaction.bytes_to_keep += bytes;
    transaction.gates |= request.command->gates;
  }
  session.writer().status("QUEUED");
}

Dispatched Dispatcher::resume(Session& session, const std::string_view* ready_key) {
  const auto call = WaitingRoom::call_in(session);
  const std::vector<std::string_view> views(call->call.arguments.begin(), call->call.arguments.end());
  Prepared request{.arguments = views};
  request.ready_key = ready_key;
  prepare(request, session.db);
  begin_batch();
  const Dispatched outcome = dispatch(session, request);
  if (session.suspended != nullptr) node_->waiting.take_place_of(*call, *session.suspended);
  return outcome;
}

void Dispatcher::run_transaction(Call& exec) {
  Session& session = exec.session;
  ReplyWriter& reply = exec.reply;
  // It stays the session's until its calls have run: CLIENT INFO shows it.
  session.shut(gate::kMulti, false);
  const Transaction& transaction = *session.transaction;
  const CallOrigin origin =
      exec.origin == CallOrigin::kPrimary ? CallOrigin::kPrimary : CallOrigin::kTransaction;
  const Ticks start = ticks_;
  const std::uint64_t errors_before = reply.errors();
  reply.array(transaction.calls.size());
  runs_transaction_ = true;
  auto* const effects = exec.origin == CallOrigin::kPrimary ? nullptr : effects_;
  const ReplOffset begins_at = effects != nullptr ? effects->position() : ReplOffset{};
  if (effects != nullptr) effects->begin_unit();
  std::vector<std::string_view> views;
  for (const auto& call : transaction.calls) {
    views.assign(call.arguments.begin(), call.arguments.end());
    Prepared request{.arguments = views};
    prepare(request, session.db);
    request.command = call.command;
    run(session, request, origin);
  }
  if (effects != nullptr) {
    effects->end_unit();
    // The calls' effects get their places in the stream only here. Without any there is nothing to wait for.
    if (effects->position() != begins_at) session.written = effects->position();
  }
  runs_transaction_ = false;
  session.end_transaction();
  exec.counted_errors = reply.errors() - errors_before;
  ticks_ = start;  // so that EXEC's own time is that of all
}

}  // namespace skein
