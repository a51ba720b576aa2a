#include <skein/dispatch/dispatcher.h>

#include <algorithm>

#include <skein/acl/verdict.h>
#include <skein/base/concat.h>
#include <skein/base/text.h>
#include <skein/command/audit.h>
#include <skein/command/table/later_commands.h>
#include <skein/dispatch/transactions.h>
#include <skein/session/waiting_room.h>

namespace skein {

namespace {

constexpr std::size_t kShown = 128;

// Behind redis's words, which clients test for.
std::string whose(std::string_view name, std::string_view gap) {
  const LaterCommand* const later = find_later_command(name);
  return later == nullptr ? "" : fmt::format("{}({})", gap, describe(*later));
}

// "unknown command 'x', with args beginning with: 'a' 'b' ": both cut as redis cuts them.
std::string unknown_command(const CommandTable& commands, std::span<const std::string_view> arguments) {
  const Command* container = commands.find(arguments[0]);
  if (container != nullptr) {
    const std::string_view name = errors::shown(arguments[1], kShown);
    return fmt::format("ERR unknown subcommand '{}'. Try {} HELP.", name, to_upper(container->called)) +
           whose(fmt::format("{}|{}", container->name, name), " ");
  }
  std::string rest;
  for (std::size_t i = 1; i < arguments.size() && rest.size() < kShown; ++i) {
    rest += concat({"'", errors::shown(arguments[i], kShown - rest.size()), "' "});
  }
  const Command* const disabled = commands.find_disabled(arguments[0]);
  rest += disabled != nullptr ? disabled_module_hint(*disabled->module)
                              : whose(arguments[0].substr(0, kShown), "");
  return concat(
      {"ERR unknown command '", errors::shown(arguments[0], kShown), "', with args beginning with: ", rest});
}

// EXECABORT quotes this error without its code, and others with it.
std::string wrong_arity(const Command& command) {
  std::string error = errors::wrong_arity(command.name);
  return command.traits.executes ? error.substr(error.find(' ') + 1) : error;
}

// Of the last line that is an error, without the minus.
std::string_view last_error_in(std::string_view replies) {
  const std::size_t behind = replies.rfind("\n-");
  if (behind == std::string_view::npos && !replies.starts_with('-')) return {};
  replies.remove_prefix(behind == std::string_view::npos ? 1 : behind + 2);
  return replies.substr(0, replies.find('\r'));
}

// CLIENT CACHING was said of it all the same.
void note_refused(Session& session, const Command* command) {
  if (session.tracking == nullptr || session.transaction != nullptr) [[likely]]
    return;
  const Command* const container = command != nullptr ? command->container : nullptr;
  session.tracking->end_caching(container != nullptr ? container : command);
}

}  // namespace

Dispatched Dispatcher::dispatch(Session& session, const Prepared& request) {
  const Command* command = request.command;
  session.last_command = command;
  if (command == nullptr || !command->takes(request.arguments.size())) [[unlikely]] {
    if (divert_to_discovery(session, request)) {
      ticks_ = read_ticks();
      return Dispatched::kDone;
    }
    if (session.shuts(gate::kImport))
      return parts_.facts.run_import(session, request.arguments) ? Dispatched::kDone : Dispatched::kSuspended;
    if (command == nullptr && session.is_replica()) {
      // An answer that names the word unknown would end the link: it says how far it is each second.
      Prepared original = request;
      prepare_original(original, session.db);
      if (original.command != nullptr && original.command->traits.said_by_replicas)
        return dispatch(session, original);
    }
    session.begin_reply();
    reject(session, command,
           command == nullptr ? unknown_command(parts_.commands, request.arguments) : wrong_arity(*command));
    session.end_reply();
    note_refused(session, command);
    session.asked_again = false;
    session.end_asking();
    ticks_ = read_ticks();
    return Dispatched::kDone;
  }
  if (command->declared_flags != nullptr) [[unlikely]] {
    Prepared declared = request;
    declared.command = &command->form_of(*node_, request.arguments);
    return dispatch(session, declared);
  }
  std::uint32_t shut = command->gates & (parts_.facts.gates | session.gates());
  // Whether much can be had is asked each time.
  if ((command->gates & gate::kMemory) != 0 && bytes_to_take(session, request) >= NodeFacts::kMuch)
      [[unlikely]] {
    if (parts_.facts.lacks_room) shut |= gate::kMemory;
  }
  const bool copies_much = request.may_be_large && copies_arguments(*command, shut);
  if (shut != 0 || copies_much) {
    if ((shut & gate::kReplyMode) != 0) session.begin_reply();
    if ((shut & gate::kOneShot) != 0) session.asked_again = false;
    if ((shut & gate::kRights) != 0 && check_permissions(*session.user, *command, request.arguments).allows())
      shut &= ~std::uint32_t{gate::kRights};
    // In a cluster nearly every call has one key in a slot served here.
    bool plain = !copies_much && (shut == 0 || ((shut & ~std::uint32_t{gate::kFlight}) == gate::kCluster &&
                                                command->single_key && request.hinted &&
                                                parts_.facts.served_slots[request.slot.value] != 0));
    if (plain && (shut & gate::kFlight) != 0) [[unlikely]] {
      plain = !parts_.keyspace.context().flying.has(
          {request.arguments[command->first_key], request.hash, request.slot});
    }
    if (!plain) {
      switch (pass_gates(session, request, shut)) {
        case Passed::kRun: break;
        case Passed::kSuspended: return Dispatched::kSuspended;
        case Passed::kAnswered:
          note_refused(session, command);
          if ((shut & gate::kOneShot) != 0) session.end_asking();
          if (session.shuts(gate::kReplyMode)) session.end_reply();
          ticks_ = read_ticks();
          return Dispatched::kDone;
      }
    }
  }
  const bool one_shot = (shut & (gate::kOneShot | gate::kReplyMode | gate::kReceivesPushes)) != 0;
  if ((shut & gate::kReceivesPushes) != 0) [[unlikely]]
    session.hold_pushes();
  const Dispatched result =
      run(session, request, {CallOrigin::kClient, nullptr, session.writer(), effects_, parts_.facts.now});
  if (one_shot) [[unlikely]] {
    if ((shut & gate::kReceivesPushes) != 0) session.release_pushes();
    const bool goes_on =
        session.suspended != nullptr && session.suspended->reason == SuspendReason::kRunsLong;
    if ((shut & gate::kOneShot) != 0 && !goes_on) session.end_asking();
    if ((shut & gate::kReplyMode) != 0 && result == Dispatched::kDone) session.end_reply();
  }
  return result;
}

Dispatched Dispatcher::resume(Session& session, const std::string_view* ready_key) {
  const auto call = WaitingRoom::call_in(session);
  const std::vector<std::string_view> views(call->call.arguments.begin(), call->call.arguments.end());
  Prepared request{.arguments = views};
  request.ready_key = ready_key;
  prepare(request, session.db);
  begin_batch();
  resumes_key_wait_ = call->reason == SuspendReason::kKeys;
  const Dispatched outcome = dispatch(session, request);
  resumes_key_wait_ = false;
  if (session.suspended != nullptr) node_->waiting.take_place_of(*call, *session.suspended);
  return outcome;
}

void Dispatcher::apply(Session& primary, const Prepared& request) {
  const Command* command = request.command;
  SKEIN_ASSERT(command != nullptr && command->takes(request.arguments.size()));
  failures_.clear();
  parts_.keyspace.context().rules.expired_live_on = true;
  // Of the gates only its own MULTI counts.
  if ((command->gates & primary.gates() & gate::kMulti) != 0) {
    queue_in_transaction(primary, *command, request.arguments);
  } else {
    // The stream itself is handed on.
    (void)run(primary, request, {CallOrigin::kPrimary, nullptr, primary.writer(), nullptr, parts_.facts.now});
    ++parts_.stats.replication_calls;
  }
  parts_.keyspace.context().rules.expired_live_on = false;
}

Dispatched Dispatcher::run(Session& session, const Prepared& request, const Setting& setting) {
  const Command& command = *request.command;
  ReplyWriter& reply = setting.reply;
  // For a direct initialization, GCC first clears the whole object, which costs a GET 1 % more instructions.
  Call call = [&] {
    return Call{.arguments = request.arguments,
                .command = command,
                .session = session,
                .reply = reply,
                .keyspace = parts_.keyspace,
                .node = *node_,
                .now = setting.now,
                .origin = setting.origin,
                .caller = setting.caller,
                .hinted_position = request.hinted ? command.first_key : std::uint16_t{0},
                .hinted_slot = request.slot,
                .hinted_hash = request.hash,
                .ready_key = request.ready_key,
                .effects = setting.effects};
  }();
  const std::uint64_t errors_before = reply.errors();
  const std::uint64_t dirty_before = parts_.keyspace.context().unsaved.count();
  parts_.keyspace.context().caller = session.id();
  parts_.keyspace.context().caller_no_touch = session.no_touch;
  const char* const reply_mark = reply.output().mark();
  const ReplOffset stream_end =
      call.effects != nullptr && !command.is(flag::kReadOnly) ? call.effects->position() : ReplOffset{};
  command.handler(call);
  const Ticks now = read_ticks();
  const Ticks took = now - ticks_;
  ticks_ = now;
  // A call that its handler suspends has run: what is still to come is its reply.
  if (request.ready_key == nullptr && !call.goes_on) [[likely]] {
    parts_.stats.record(command.index, took);
    parts_.listeners.tell(call);
  } else if (!call.suspended) {
    parts_.listeners.tell_revealed(session, command, request.arguments);
  }
  if (call.suspended) [[unlikely]]
    return Dispatched::kSuspended;
  if (took >= parts_.stats.traffic.inspect_ticks() || request.may_be_large || reply.output().was_large())
      [[unlikely]]
    inspect(call, took, reply_mark);
  const std::uint64_t errors = reply.errors() - errors_before;
  if (errors != call.counted_errors) [[unlikely]]
    after_errors(call);
  if (call.effects != nullptr) {
    KeyspaceContext& context = parts_.keyspace.context();
    if (!context.owed.removals.empty()) [[unlikely]]
      tell_owed_removals(context, *call.effects);
    // A save sets the count back: SHUTDOWN that has saved is no change.
    const bool changed = parts_.keyspace.context().unsaved.count() > dirty_before;
    if (changed && !call.propagated) call.effects->add_call(session.db, request.arguments);
    if (changed || call.propagated) {
      // A command that has added nothing, such as PUBLISH in a cluster, must not wait for other clients'
      // writes.
      if (const ReplOffset end = call.effects->position(); end != stream_end) session.written = end;
    }
  }
  return Dispatched::kDone;
}

void Dispatcher::end_long_call(const Call& call, Ticks began, std::uint64_t errors_before,
                               const char* reply_mark) {
  const Ticks took = read_ticks() - began;
  parts_.stats.record(call.command.index, took);
  parts_.listeners.tell(call);
  inspect(call, took, reply_mark);
  if (call.reply.errors() - errors_before != call.counted_errors) {
    after_errors(call);
  } else {
    audit_concluded(*node_, call.session, call.command, call.arguments, call.secrets);
  }
  call.session.end_asking();
}

void Dispatcher::after_errors(const Call& call) {
  parts_.stats.fail(call.command.index);
  parts_.stats.count_error(call.reply.last_error_code());
  if (call.origin == CallOrigin::kPrimary && !call.is_of_script()) note_failure(call);
}

// Nobody reads the replies of a stream: dropping them here keeps the search for the next error short.
void Dispatcher::note_failure(const Call& call) {
  Output& output = call.session.output();
  failures_.push_back({&call.command, std::string(last_error_in(output.str()))});
  output.clear();
}

void Dispatcher::tell(int db, std::span<const std::string_view> effect, Session* session) {
  if (effects_ == nullptr) return;
  tell_owed_removals(parts_.keyspace.context(), *effects_);
  effects_->add(db, effect);
  if (session != nullptr) session->written = effects_->position();
}

void Dispatcher::propagate_unrequested(std::span<const std::string_view> effect) {
  if (effects_ != nullptr) effects_->add_removal(0, effect);
}

void Dispatcher::conclude(const ConcludedCall& call) {
  const Ticks took = read_ticks() - call.began;
  const bool slow = took >= parts_.stats.traffic.thresholds().slow && !call.command.is(flag::kSkipSlowlog);
  if (slow && call.session != nullptr && !call.arguments.empty())
    note_slow(call.arguments, call.secrets, *call.session, took);
  if (call.error_code.empty()) return;
  parts_.stats.fail(call.command.index);
  parts_.stats.count_error(call.error_code);
}

}  // namespace skein
