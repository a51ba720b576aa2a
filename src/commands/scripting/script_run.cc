#include "script_run.h"

#include <skein/base/checksums.h>
#include <skein/base/memory.h>
#include <skein/command/node_facts.h>
#include <skein/command/table/key_finder.h>
#include <skein/dispatch/dispatcher.h>
#include <skein/dispatch/nested_calls.h>
#include <skein/resp/reply_writer.h>
#include <skein/scripting/refusals.h>
#include <skein/session/access.h>
#include <skein/stats/command_stats.h>

namespace skein {

namespace {

// Implements redis.set_repl() by propagating a script's writes only to the AOF, only to replicas, or to
// neither.
class FilteredEffects final : public EffectSink {
 public:
  FilteredEffects(EffectSink& all, PropagationTargets readers) : all_(all), readers_(readers) {}

  void add(int db, std::span<const std::string_view> arguments) override {
    if (readers_ == PropagationTargets::kFile) all_.add_for_file(db, arguments);
    add_for_replicas(db, arguments);
  }
  void add_for_replicas(int db, std::span<const std::string_view> arguments) override {
    if (readers_ == PropagationTargets::kReplicas) all_.add_for_replicas(db, arguments);
  }
  void add_removal(int db, std::span<const std::string_view> arguments) override {
    all_.add_removal(db, arguments);
  }
  void begin_unit() override { all_.begin_unit(); }
  void end_unit() override { all_.end_unit(); }
  [[nodiscard]] ReplOffset position() const override { return all_.position(); }

 private:
  EffectSink& all_;
  PropagationTargets readers_;
};

// Executes a script's redis.call() commands. They run in the calling client's session, but their replies go
// to a separate buffer.
class ScriptCallExecutor final : public ScriptCalls {
 public:
  ScriptCallExecutor(Call& call, ScriptSupervisor& supervisor, const ScriptState& state, std::size_t keys)
      : call_(call),
        services_(services_of(call)),
        supervisor_(supervisor),
        state_(state),
        nested_(services_.dispatcher, call),
        db_(call.session.db),
        was_readonly_(call.session.readonly) {
    output_.set_bound(services_.settings.lua_memory_limit);
    if (keys > 0 && keeps_to_one_slot()) slot_ = slot_of_key(call.arg(3));
  }
  ScriptCallExecutor(const ScriptCallExecutor&) = delete;
  ScriptCallExecutor& operator=(const ScriptCallExecutor&) = delete;
  ~ScriptCallExecutor() override {
    call_.session.db = db_;
    call_.session.readonly = was_readonly_;
  }

  std::string_view call(ScriptArguments words) override {
    output_.clear();
    const Command* const command = find_command(words);
    if (const std::string refusal = refuse(command, words); !refusal.empty()) [[unlikely]] {
      writer_.error(refusal);
      if (command != nullptr) services_.stats.reject(command->index);
      services_.stats.count_error(writer_.last_error_code());
    } else {
      if (command->is(flag::kWrite)) state_.has_written = supervisor_.work.has_written = true;
      run(*command, words);
    }
    return reply();
  }
  std::optional<bool> may_call(ScriptArguments words) override {
    const Command* const command = find_command(words);
    return command != nullptr ? std::optional(check_acl(*command, words).allows()) : std::nullopt;
  }
  void set_protocol(int version) override { writer_.set_protocol(version); }
  [[nodiscard]] int protocol() const override { return writer_.protocol(); }
  [[nodiscard]] DoubleFormat double_format() const override { return call_.compat().doubles; }
  void set_propagation(PropagationTargets readers) override { readers_ = readers; }
  void on_inner_error(std::string_view text, bool is_counted) override {
    if (!std::exchange(has_failed_, true)) services_.stats.fail(call_.command.index);
    if (!is_counted) services_.stats.count_error(error_code_of(text));
  }

 private:
  // Looks up a command that the script calls. If the script came from the primary or the AOF, the lookup
  // ignores rename-command and uses the built-in names.
  [[nodiscard]] const Command* find_command(ScriptArguments words) const {
    return call_.origin == CallOrigin::kPrimary ? services_.commands.resolve_original(words)
                                                : services_.commands.resolve(words);
  }

  // Returns whether scripts are forbidden to run `command`, which normally means that it has the noscript
  // flag. In a forked debugging session, MIGRATE is forbidden too. Outside such a session, DEBUG
  // SET-DISABLE-DENY-SCRIPTS permits the admin commands that are allowed in MULTI.
  [[nodiscard]] bool is_forbidden(const Command& command) const {
    if (services_.is_copy) return command.is(flag::kNoScript) || command.traits.moves_slot;
    return command.is(flag::kNoScript) && !(services_.scripts.allows_administration &&
                                            command.is(flag::kAdmin) && !command.is(flag::kNoMulti));
  }

  [[nodiscard]] Verdict check_acl(const Command& command, ScriptArguments words) const {
    return call_.session.shuts(gate::kRights) ? check_permissions(*call_.session.user, command, words)
                                              : Verdict{};
  }

  [[nodiscard]] std::string refuse(const Command* command, ScriptArguments words) {
    if (command == nullptr) {
      const Command* const disabled = services_.commands.find_disabled(words[0]);
      return "ERR Unknown Redis command called from script" +
             (disabled != nullptr ? " " + disabled_module_hint(*disabled->module) : "");
    }
    if (!command->takes(words.size())) return "ERR Wrong number of args calling Redis command from script";
    if (is_forbidden(*command)) return "ERR This Redis command is not allowed from script";
    if (const Verdict verdict = check_acl(*command, words); !verdict.allows()) {
      services_.access.note(call_.session, {verdict, *command, words, true}, call_.now);
      return describe_denial(call_.compat().denial_in_script, verdict, *call_.session.user, *command, words);
    }
    const NodeFacts& facts = services_.facts;
    if (std::string refusal = refuse_script_call(state_, *command, facts.file_trouble); !refusal.empty())
      return refusal;
    const std::uint32_t closed = state_.gates & command->gates;
    if ((closed & gate::kUnwritten) != 0 && facts.shows_unwritten(call_.session.db, *command, words))
      return facts.file_trouble.empty() ? std::string(errors::kUncommittedRead)
                                        : errors::file_lacks_change(facts.file_trouble);
    return std::string((closed & gate::kCluster) != 0 ? refuse_keys(*command, words) : "");
  }

  [[nodiscard]] bool keeps_to_one_slot() const {
    return (state_.gates & gate::kCluster) != 0 &&
           (state_.flags & (script_flag::kUndeclared | script_flag::kAllowCrossSlot)) == 0;
  }

  [[nodiscard]] std::string_view refuse_keys(const Command& command, ScriptArguments words) {
    const NodeFacts& facts = services_.facts;
    std::optional<Slot> slot;
    if (command.single_key) slot = slot_of_key(words[command.first_key]);
    if (!slot || facts.served_slots[slot->value] == 0) {
      if (const auto refusal = facts.router->refuse(command, words, call_.session)) {
        services_.dispatcher.note_redirection(call_.session, command, words, *refusal);
        return reword_routing(*refusal);
      }
    }
    if (!keeps_to_one_slot()) return {};
    if (std::vector<FoundKey> keys; !slot && find_keys(command, words, keys) && !keys.empty())
      slot = slot_of_key(words[keys.front().position]);
    if (!slot_) slot_ = slot;
    return !slot || slot == slot_ ? ""
                                  : "ERR Script attempted to access keys that do not hash to the same slot";
  }

  void run(const Command& command, ScriptArguments words) {
    services_.dispatcher.begin_batch();  // Exclude the time spent in Lua from this command's duration.
    if (readers_ == PropagationTargets::kAll || nested_.effects() == nullptr) [[likely]]
      return nested_.run(command, words, writer_, nested_.effects());
    FilteredEffects effects(*nested_.effects(), readers_);
    nested_.run(command, words, writer_, &effects);
  }

  [[nodiscard]] std::string_view reply() {
    std::string_view whole;
    if (output_.is_one_piece()) [[likely]] {
      output_.for_each_piece(1, [&](std::string_view piece) { whole = piece; });
    } else if (can_allocate(output_.size())) {
      whole = joined_ = output_.str();
    }
    if (!whole.empty() && !output_.has_passed_bound()) [[likely]]
      return whole;
    output_ = Output();
    output_.set_bound(services_.settings.lua_memory_limit);
    return "-ERR The command has run, but there is no memory for its reply: see 'lua-memory-limit'\r\n";
  }

  Call& call_;
  Services& services_;
  ScriptSupervisor& supervisor_;
  ScriptState state_;
  NestedCalls nested_;
  Output output_;
  ReplyWriter writer_{output_};
  std::string joined_;
  PropagationTargets readers_ = PropagationTargets::kAll;
  std::optional<Slot> slot_;
  int db_;
  bool was_readonly_;
  bool has_failed_ = false;
};

void reply_script_error(Call& call, const ScriptError& error) {
  call.reply.error(error.text);
  if (!error.is_counted) return;
  ++call.counted_errors;
  services_of(call).stats.fail(call.command.index);
}

}  // namespace

std::optional<std::size_t> read_script_key_count(Call& call, std::string_view no_number) {
  const auto count = call.integer(2, no_number);
  if (!count) return std::nullopt;
  if (*count >= 0 && static_cast<std::size_t>(*count) <= call.size() - 3)
    return static_cast<std::size_t>(*count);
  call.reply.error(*count < 0 ? "ERR Number of keys can't be negative" : errors::kTooFewKeys);
  return std::nullopt;
}

void run_script(Call& call, ScriptSupervisor& supervisor, const ScriptToRun& script) {
  const ScriptState state{.flags = script.flags,
                          .is_read_only_call = call.command.is(flag::kReadOnly),
                          .gates = supervisor.gates};
  if (const std::string refusal = refuse_script(state, call.node.facts.file_trouble); !refusal.empty())
    return call.reply.error(refusal);
  // Give the supervisor a chance to yield, so that a series of short scripts cannot starve the event loop.
  // The returned reason to abort can be ignored here, because the running script calls interruption() again.
  (void)supervisor.interruption();
  Output output;
  output.set_bound(call.node.settings.lua_memory_limit);
  ReplyWriter reply(output);
  reply.set_protocol(call.reply.protocol());
  std::optional<ScriptError> error;
  {
    ScriptCallExecutor calls(call, supervisor, state, script.keys);
    error = script.engine.run({.code = script.code,
                               .name = supervisor.work.name,
                               .words = call.arguments,
                               .keys = script.keys,
                               .host = supervisor,
                               .calls = calls,
                               .reply = reply,
                               .debug = script.debug});
  }
  if (error) return reply_script_error(call, *error);
  output.for_each_piece(SIZE_MAX, [&](std::string_view piece) { call.reply.raw(piece); });
}

}  // namespace skein
