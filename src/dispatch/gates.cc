// The gates a call passes, in redis's order, when at least one of them is shut.
#include <skein/dispatch/dispatcher.h>

#include <algorithm>

#include <skein/base/memory.h>
#include <skein/base/wire_words.h>
#include <skein/command/table/key_finder.h>
#include <skein/dispatch/transactions.h>
#include <skein/session/access.h>
#include <skein/session/waiting_room.h>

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
    {gate::kReceivesPushes, {}},  // worded for the command
    {gate::kStale, errors::kMasterDown},
    {gate::kLoading, errors::kLoading},
    {gate::kNoData, errors::kReplicaHasNoData},
};

// In RESP2 nothing tells a message from a reply.
bool may_run_while_subscribed(const Session& session, const Command& command) {
  return command.traits.runs_while_subscribed || session.protocol() != 2 || session.subscriptions == nullptr;
}

}  // namespace

// An error before the call ran.
void Dispatcher::reject(Session& session, const Command* command, std::string_view error) {
  if (command != nullptr) parts_.stats.reject(command->index);
  answer_refused(session, command, error);
  parts_.stats.count_error(session.writer().last_error_code());
}

void Dispatcher::redirect(Session& session, const Command& command, std::string_view error) {
  parts_.stats.reject(command.index);
  answer_redirected(session, command, error);
  parts_.stats.count_error(session.writer().last_error_code());
}

void Dispatcher::note_redirection(Session& session, const Command& command,
                                  std::span<const std::string_view> arguments, std::string_view error) const {
  if (!error.starts_with("ASK ") && error != errors::kTryAgain) return;
  (void)any_call(session, command, arguments,
                 [&](const Command& called, std::span<const std::string_view> words) {
                   parts_.listeners.tell_revealed(session, called, words);
                   return false;
                 });
}

// A fenced primary also closes the connection, because several clients look for another primary only then.
Dispatcher::Passed Dispatcher::refuse_in_group(Session& session, const Command& command, ServingRole role) {
  redirect(session, command,
           role == ServingRole::kWitness   ? errors::kGroupWitness
           : role == ServingRole::kWaiting ? errors::kGroupWaiting
                                           : errors::kGroupFenced);
  if (role == ServingRole::kFenced && session.peer() != nullptr) session.peer()->close(true);
  return Passed::kAnswered;
}

bool Dispatcher::divert_to_discovery(Session& session, const Prepared& request) const {
  if (!session.is_discovery() || !parts_.facts.run_discovery) return false;
  parts_.facts.run_discovery(session, request.arguments);
  return true;
}

Dispatcher::Passed Dispatcher::pass_gates(Session& session, const Prepared& request, std::uint32_t shut) {
  const Command& command = *request.command;
  shut = judged_by_calls(session, command, shut);
  if ((shut & (gate::kImport | gate::kDiscovery)) != 0) [[unlikely]] {
    if (divert_to_discovery(session, request)) return Passed::kAnswered;
    if ((shut & gate::kImport) != 0)
      return parts_.facts.run_import(session, request.arguments) ? Passed::kAnswered : Passed::kSuspended;
  }
  // A call that waited for a key takes data that another client was allowed to write.
  if (request.ready_key != nullptr) shut &= ~(gate::kMemory | gate::kFewReplicas);
  const auto refuse = [&](std::string_view error) {
    reject(session, &command, error);
    return Passed::kAnswered;
  };
  if ((shut & gate::kOverLimit) != 0) {
    reject(session, &command, errors::kTooManyClients);
    if (session.peer() != nullptr) session.peer()->close(true);
    return Passed::kAnswered;
  }
  if ((shut & gate::kDebug) != 0 && !node_->access.allows(session, Guarded::kDebug))
    return refuse(errors::not_allowed("DEBUG", "enable-debug-command"));
  if ((shut & gate::kAuth) != 0) return refuse(errors::kNoAuth);
  if ((shut & gate::kMulti) != 0 && command.is(flag::kNoMulti)) {
    return refuse("ERR Command not allowed inside a transaction");
  }
  // Still shut: the user may not make this call.
  if ((shut & gate::kRights) != 0) {
    const Verdict verdict = check_permissions(*session.user, command, request.arguments);
    node_->access.note(session, {verdict, command, request.arguments}, parts_.facts.now);
    return refuse(describe_denial(node_->settings.compat().denial_for_client, verdict, *session.user, command,
                                  request.arguments));
  }
  // Before all that looks at the data, which are halfway through a change.
  if ((shut & gate::kBusy) != 0) {
    if (!parts_.facts.busy_refusal.empty()) return refuse(parts_.facts.busy_refusal);
    node_->waiting.admit(session, SuspendReason::kBusy, command, request.arguments);
    return Passed::kSuspended;
  }
  if ((shut & (gate::kGroup | gate::kLoading)) == gate::kGroup)
    return refuse_in_group(session, command, parts_.facts.group_role);
  if ((shut & gate::kCluster) != 0) {
    if (const auto error = route_call(*parts_.facts.router, session, command, request.arguments)) {
      if (*error == errors::kSlotHandover) {
        node_->waiting.admit(session, SuspendReason::kSlotHandover, command, request.arguments);
        return Passed::kSuspended;
      }
      note_redirection(session, command, request.arguments, *error);
      redirect(session, command, *error);
      return Passed::kAnswered;
    }
  }
  if ((shut & gate::kRedirect) != 0 && !parts_.facts.primary_address.empty() &&
      (!session.readonly || judged_by_calls(session, command, command.gates & gate::kReadOnly) != 0)) {
    if (holds_redirects_) {
      node_->waiting.admit(session, SuspendReason::kPaused, command, request.arguments);
      return Passed::kSuspended;
    }
    redirect(session, command, errors::redirect_to(parts_.facts.primary_address));
    return Passed::kAnswered;
  }
  if (request.may_be_large && copies_arguments(command, shut)) {
    // Some keep two: WATCH by the key and by the client, CONFIG SET the old value and the new.
    if (!can_allocate(2 * bytes_to_take(session, request))) return refuse(errors::kOutOfMemory);
  }
  for (const auto& [which, error] : kRefusals) {
    if ((shut & which) == 0) continue;
    if (which == gate::kMemory && has_room(bytes_to_take(session, request))) continue;
    if (which == gate::kReceivesPushes) {
      if (may_run_while_subscribed(session, command)) continue;
      return refuse(fmt::format(
          "ERR Can't execute '{}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are "
          "allowed in this context",
          command.name));
    }
    if (which == gate::kDisk && !parts_.facts.file_trouble.empty())
      return refuse(errors::file_fails(parts_.facts.file_trouble));
    return refuse(error);
  }
  if (session.is_monitor && command.is(flag::kWrite | flag::kReadOnly | flag::kMayReplicate)) [[unlikely]]
    return refuse("ERR Replica can't interact with the keyspace");
  // Behind a Sentinel's hello comes what it has to say to a primary whose writers wait for it.
  if (command.traits.carries_hello &&
      find_channels(command, request.arguments).names[0] == wire_words::kHelloChannel)
    shut &= ~std::uint32_t{gate::kPauseWrite};
  if ((shut & (gate::kPauseAll | gate::kPauseWrite)) != 0) {
    node_->waiting.admit(session, SuspendReason::kPaused, command, request.arguments);
    return Passed::kSuspended;
  }
  if ((shut & gate::kMulti) != 0) {
    queue_in_transaction(session, command, request.arguments);
    return Passed::kAnswered;
  }
  if ((shut & gate::kLease) != 0) {
    node_->waiting.admit(session, SuspendReason::kNoLease, command, request.arguments);
    return Passed::kSuspended;
  }
  // A command that was blocked on keys passed this gate when it first ran.
  if ((shut & gate::kReadLease) != 0 && !resumes_key_wait_) {
    switch (parts_.facts.admit_command(session)) {
      case ReadVerdict::kRun: break;
      case ReadVerdict::kRefuse:
        if (node_->settings.has_group_name()) return refuse_in_group(session, command, ServingRole::kFenced);
        redirect(session, command, errors::kNoReadLease);
        return Passed::kAnswered;
      case ReadVerdict::kWait:
        node_->waiting.admit(session, SuspendReason::kReadLease, command, request.arguments);
        return Passed::kSuspended;
    }
  }
  if ((shut & gate::kUnwritten) != 0 && shows_unwritten(session, request))
    return parts_.facts.file_trouble.empty() ? refuse(errors::kUncommittedRead)
                                             : refuse(errors::file_lacks_change(parts_.facts.file_trouble));
  if ((shut & gate::kFlight) != 0 && touches_flight(session, request)) {
    node_->waiting.admit(session, SuspendReason::kKeysInFlight, command, request.arguments);
    return Passed::kSuspended;
  }
  return Passed::kRun;
}

bool Dispatcher::touches_flight(const Session& session, const Prepared& request) {
  return any_call(session, *request.command, request.arguments,
                  [&](const Command& command, std::span<const std::string_view> arguments) {
                    return finds_flight(command, arguments, session.db);
                  });
}

bool Dispatcher::shows_unwritten(const Session& session, const Prepared& request) {
  // An aborted EXEC reveals that a watched key has changed.
  const auto is_unwritten = [&](const WatchedKey& watched) {
    const std::string_view arguments[] = {"exists", watched.key};
    return parts_.facts.shows_unwritten(watched.db, *parts_.commands.resolve_original(arguments), arguments);
  };
  if (request.command->traits.executes && session.dirty_watch &&
      std::ranges::any_of(session.watched, is_unwritten))
    return true;
  return any_call(session, *request.command, request.arguments,
                  [&](const Command& command, std::span<const std::string_view> arguments) {
                    return (command.gates & gate::kUnwritten) != 0 &&
                           parts_.facts.shows_unwritten(session.db, command, arguments);
                  });
}

bool Dispatcher::finds_flight(const Command& command, std::span<const std::string_view> arguments, int db) {
  const FlyingKeys& flying = parts_.keyspace.context().flying;
  if (command.traits.moves_slot && flying.is_crowded()) return true;
  // A script may use keys that it does not name, and cannot wait once it has begun.
  if (command.traits.runs_script) return !flying.empty();
  found_.clear();
  // A call whose keys cannot be found might mean any.
  if (!find_keys(command, arguments, found_)) return true;
  return std::any_of(found_.begin(), found_.end(), [&](const FoundKey& found) {
    return (found.use & key_use::kNotKey) == 0 &&
           flying.has(parts_.keyspace.db(db).ref(arguments[found.position]));
  });
}

}  // namespace skein
