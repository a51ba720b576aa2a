// Implements FCALL, FCALL_RO and the FUNCTION subcommands.
#include <bit>

#include <skein/base/text.h>
#include <skein/command/handling/help.h>
#include <skein/command/handling/peer_limits.h>
#include <skein/command/node_facts.h>
#include <skein/dispatch/nested_calls.h>
#include <skein/persist/dump_payload.h>
#include <skein/pubsub/monitors.h>
#include <skein/resp/key_errors.h>
#include <skein/scripting/refusals.h>
#include <skein/scripting/shared_libraries.h>
#include <skein/services/process_actions.h>

#include "family.h"
#include "script_run.h"

namespace skein {

namespace {

constexpr std::string_view kEngineName = "LUA";

Functions& functions_of(const Call& call) { return services_of(call).scripts.functions; }

std::optional<std::uint32_t> declared_by_function(NodeView& node,
                                                  std::span<const std::string_view> arguments) {
  const RegisteredFunction* function =
      static_cast<Services&>(node).scripts.functions.libraries().find(arguments[1]);
  return function != nullptr ? std::optional(command_flags_of(function->flags)) : std::nullopt;
}

void call_function(Call& call) {
  const RegisteredFunction* const function = functions_of(call).libraries().find(call.arg(1));
  if (function == nullptr) return call.reply.error("ERR Function not found");
  const auto keys = read_script_key_count(call, "ERR Bad number of keys provided");
  if (!keys) return;
  ScriptSupervisor supervisor(call, true, function->name);
  run_script(call, supervisor, {functions_of(call).engine(), function->code, function->flags, *keys});
}

void fcall(Call& call) {
  services_of(call).monitors.show(call);
  run_long(call, call_function);
}

constexpr std::string_view kFunctionArg = "function";
constexpr CommandSpec kFcall = script_call_spec({.name = "FCALL",
                                                 .summary = "Calls a function of a library.",
                                                 .since = "7.0.0",
                                                 .traits = {.reads_libraries = true},
                                                 .args = kScriptCallArgs<kFunctionArg>,
                                                 .handler = fcall,
                                                 .declared_flags = declared_by_function},
                                                false, kMayWriteKeys);
constexpr CommandSpec kFcallRo = script_call_spec({.name = "FCALL_RO",
                                                   .summary = "Calls a function that only reads.",
                                                   .since = "7.0.0",
                                                   .traits = {.reads_libraries = true},
                                                   .args = kScriptCallArgs<kFunctionArg>,
                                                   .handler = fcall,
                                                   .declared_flags = declared_by_function},
                                                  true, kMayReadKeys);

// Fills in the spec fields shared by the FUNCTION subcommands. Write subcommands get tips that tell cluster
// clients to send them to all shards.
constexpr CommandSpec function_subcommand(CommandSpec spec) {
  spec.since = "7.0.0";
  spec.group = Group::kScripting;
  spec.acl_also = category::kScripting;
  if ((spec.flags & flag::kWrite) != 0)
    spec.tips = {"request_policy:all_shards", "response_policy:all_succeeded"};
  return spec;
}

// Propagates the command to replicas and the AOF. This must be done explicitly, because run_long() turns off
// automatic propagation.
void propagate_call(Call& call, std::span<const std::string_view> args) {
  const NestedCalls unit(services_of(call).dispatcher, call);
  if (unit.effects() != nullptr) unit.effects()->add_call(call.session.db, args);
}
void propagate_call(Call& call) { propagate_call(call, call.arguments); }

// Sets the timeout for loading libraries. Commands from the primary or the AOF have no timeout, because they
// must not fail.
void limit_loading(const Call& call, ScriptSupervisor& supervisor, std::size_t libraries) {
  if (call.origin != CallOrigin::kPrimary)
    supervisor.set_timeout(kLibraryTimeout * static_cast<std::int64_t>(libraries), kLibraryTimeoutError);
}

// Replies with an error and returns false if a client's command would change a shared library. `edit` makes
// the command's change to a copy of the libraries.
bool keeps_shared_libraries(Call& call, const std::function<void(LibraryCodes&)>& edit) {
  if (call.node.settings.shared == nullptr || call.origin == CallOrigin::kPrimary) return true;
  LibraryCodes next = call.keyspace.libraries();
  edit(next);
  const auto checked = check_shared_libraries(call.node.settings, call.keyspace.libraries(), next);
  if (!checked) call.reply.error("ERR " + checked.error().message());
  return checked.has_value();
}

bool may_restore(Call& call, const std::vector<std::string>& codes, Functions::Policy policy) {
  return keeps_shared_libraries(call, [&](LibraryCodes& next) {
    if (policy == Functions::Policy::kFlush) next.clear();
    next.add_texts(codes);
    // Without REPLACE, an existing library stays, and the command fails with its usual error.
    if (policy != Functions::Policy::kAppend) return;
    for (const LibraryCodes::Code& code : call.keyspace.libraries().all()) next.add(code);
  });
}

void function_delete(Call& call) {
  const auto remove = [&](LibraryCodes& next) {
    const LibrarySet::Map& all = functions_of(call).libraries().all();
    if (const auto found = all.find(call.arg(2)); found != all.end()) next.remove(found->second.code);
  };
  if (!keeps_shared_libraries(call, remove)) return;
  functions_of(call).remove(call.arg(2)) ? call.reply.ok() : call.reply.error(errors::kNoSuchLibrary);
}

constexpr ArgSpec kFunctionDeleteArgs[] = {text_arg("library-name")};
constexpr CommandSpec kFunctionDelete = function_subcommand({
    .name = "DELETE",
    .summary = "Removes a library with its functions.",
    .complexity = "O(N), N being its functions and the other libraries",
    .arity = exactly(3),
    .flags = flag::kNoScript | flag::kWrite,
    .args = kFunctionDeleteArgs,
    .handler = function_delete,
});

void function_dump(Call& call) {
  std::vector<std::string> codes;
  for (const auto& [name, library] : functions_of(call).libraries().all()) codes.push_back(*library.code);
  call.reply.bulk(dump_libraries(codes, call.node.settings.rdbcompression));
}

constexpr CommandSpec kFunctionDump = function_subcommand({
    .name = "DUMP",
    .summary = "Returns all libraries as a payload for FUNCTION RESTORE.",
    .complexity = "O(N), N being their size",
    .arity = exactly(2),
    .flags = flag::kNoScript,
    .traits = {.reads_libraries = true},
    .handler = function_dump,
});

void function_flush(Call& call) {
  if (call.size() > 3) return refuse_subcommand(call);
  if (!has_flush_mode(call)) return call.reply.error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option");
  if (!may_restore(call, {}, Functions::Policy::kFlush)) return;
  Functions& functions = functions_of(call);
  const std::size_t count = call.keyspace.libraries().all().size();
  const std::size_t bytes = functions.engine_memory();
  free_flushed_code(call, functions.flush(), count, bytes);
  call.reply.ok();
}

constexpr ArgSpec kFunctionFlushArgs[] = {optional(one_of("async", kFlushModes))};
constexpr CommandSpec kFunctionFlush = function_subcommand({
    .name = "FLUSH",
    .summary = "Removes all libraries.",
    .complexity = "O(N), N being their functions",
    .arity = at_least(2),
    .flags = flag::kNoScript | flag::kWrite,
    .args = kFunctionFlushArgs,
    .handler = function_flush,
});

constexpr CommandSpec kFunctionHelp = function_subcommand({
    .name = "HELP",
    .summary = "Lists the subcommands.",
    .complexity = "O(1)",
    .arity = exactly(2),
    .flags = flag::kLoading | flag::kStale,
    .handler = reply_help,
});

constexpr CommandSpec kFunctionKill = function_subcommand({
    .name = "KILL",
    .summary = "Stops the function that is running, unless it has written.",
    .complexity = "O(1)",
    .arity = exactly(2),
    .flags = flag::kNoScript | flag::kAllowBusy,
    .tips = {"request_policy:all_shards", "response_policy:one_succeeded"},
    .handler = [](Call& call) { kill_script(call, true); },
});

void reply_function(ReplyWriter& reply, const RegisteredFunction& function) {
  reply.map(3);
  reply.bulk("name");
  reply.bulk(function.name);
  reply.bulk("description");
  function.description ? reply.bulk(*function.description) : reply.null();
  reply.bulk("flags");
  reply.set(static_cast<std::size_t>(std::popcount(function.flags)));
  for (const auto& [bit, name] : kScriptFlagNames) {
    if ((function.flags & bit) != 0) reply.status(name);
  }
}

void reply_library(ReplyWriter& reply, const LibrarySet::Map::value_type& named, bool with_code) {
  const auto& [name, library] = named;
  reply.map(with_code ? 4 : 3);
  reply.bulk("library_name");
  reply.bulk(name);
  reply.bulk("engine");
  reply.bulk(kEngineName);
  reply.bulk("functions");
  reply.array(library.functions.size());
  for (const RegisteredFunction& function : library.functions) reply_function(reply, function);
  if (!with_code) return;
  reply.bulk("library_code");
  reply.bulk(*library.code);
}

void function_list(Call& call) {
  bool with_code = false;
  std::optional<std::string_view> pattern;
  for (std::size_t i = 2; i < call.size(); ++i) {
    if (!with_code && call.is_word(i, "withcode")) {
      with_code = true;
    } else if (!pattern && call.is_word(i, "libraryname")) {
      if (++i == call.size()) return call.reply.error("ERR library name argument was not given");
      pattern = call.arg(i);
    } else {
      return call.reply.error(fmt::format("ERR Unknown argument {}", errors::shown(call.arg(i))));
    }
  }
  std::vector<const LibrarySet::Map::value_type*> listed;
  for (const auto& named : functions_of(call).libraries().all()) {
    if (!pattern || glob_match(*pattern, named.first, true)) listed.push_back(&named);
  }
  call.reply.array(listed.size());
  for (const auto* named : listed) reply_library(call.reply, *named, with_code);
}

constexpr ArgSpec kFunctionListArgs[] = {optional(text_arg("library-name-pattern", "LIBRARYNAME")),
                                         optional(word_arg("withcode", "WITHCODE"))};
constexpr CommandSpec kFunctionList = function_subcommand({
    .name = "LIST",
    .summary = "Returns the libraries with their functions.",
    .complexity = "O(N), N being the functions",
    .arity = at_least(2),
    .flags = flag::kNoScript,
    .traits = {.reads_libraries = true},
    .args = kFunctionListArgs,
    .tips = {"nondeterministic_output_order"},
    .handler = function_list,
});

void function_load(Call& call) {
  const std::size_t last = call.size() - 1;
  for (std::size_t i = 2; i < last; ++i) {
    if (!call.is_word(i, "replace"))
      return call.reply.error(fmt::format("{}: {}", errors::kUnknownLoadOption, errors::shown(call.arg(i))));
  }
  if (!may_add_functions(call)) return;
  std::vector<std::string> codes;
  codes.emplace_back(call.arg(last));
  if (!may_restore(call, codes, last > 2 ? Functions::Policy::kReplace : Functions::Policy::kAppend)) return;
  ScriptSupervisor supervisor(call, true, "FUNCTION LOAD");
  limit_loading(call, supervisor, 1);
  const auto name = functions_of(call).load(std::move(codes.front()), last > 2, supervisor);
  if (!name) return call.reply.error("ERR " + name.error().message());
  propagate_call(call);
  call.reply.bulk(*name);
}

constexpr ArgSpec kFunctionLoadArgs[] = {optional(word_arg("replace", "REPLACE")), text_arg("function-code")};
constexpr CommandSpec kFunctionLoad = function_subcommand({
    .name = "LOAD",
    .summary = "Runs a library's code, which registers its functions.",
    .complexity = "That of the code, which has half a second.",
    .arity = at_least(3),
    .flags = flag::kNoScript | flag::kWrite | flag::kDenyOom,
    .traits = {.compiles = true},
    .args = kFunctionLoadArgs,
    .handler = [](Call& call) { run_long(call, function_load); },
});

std::optional<Functions::Policy> read_restore_policy(const Call& call) {
  if (call.size() == 3 || call.is_word(3, "append")) return Functions::Policy::kAppend;
  if (call.is_word(3, "replace")) return Functions::Policy::kReplace;
  if (call.is_word(3, "flush")) return Functions::Policy::kFlush;
  return std::nullopt;
}

void function_restore(Call& call) {
  if (call.size() > 4) return refuse_subcommand(call);
  const auto policy = read_restore_policy(call);
  if (!policy) return call.reply.error(errors::kUnknownRestorePolicy);
  if (!is_dump_payload(call.arg(2), !services_of(call).process.skips_payload_sums))
    return call.reply.error(errors::kBadPayload);
  auto codes = restore_libraries(call.arg(2));
  if (!codes) return call.reply.error("ERR " + codes.error().message());
  if (!may_add_functions(call)) return;
  if (!may_restore(call, *codes, *policy)) return;
  // Older replicas reject a payload with a newer RDB version, so re-encode it in the Redis 7.0 format before
  // propagating it.
  std::string payload;
  if (!is_payload_for_all(call.arg(2), PeerAge::kRedis70))
    payload = dump_libraries(*codes, call.node.settings.rdbcompression);
  ScriptSupervisor supervisor(call, true, "FUNCTION RESTORE");
  limit_loading(call, supervisor, codes->size());
  const auto restored = functions_of(call).restore(std::move(*codes), *policy, supervisor);
  if (!restored) return call.reply.error("ERR " + restored.error().message());
  // Take the arguments only now, because they move when the command yields to the event loop.
  std::vector<std::string_view> effect(call.arguments.begin(), call.arguments.end());
  if (!payload.empty()) effect[2] = payload;
  propagate_call(call, effect);
  call.reply.ok();
}

constexpr ArgSpec kRestorePolicies[] = {word_arg("flush", "FLUSH"), word_arg("append", "APPEND"),
                                        word_arg("replace", "REPLACE")};
constexpr ArgSpec kFunctionRestoreArgs[] = {text_arg("serialized-value"),
                                            optional(one_of("policy", kRestorePolicies))};
constexpr CommandSpec kFunctionRestore = function_subcommand({
    .name = "RESTORE",
    .summary = "Loads libraries from a FUNCTION DUMP payload.",
    .complexity = "That of loading each.",
    .arity = at_least(3),
    .flags = flag::kNoScript | flag::kWrite | flag::kDenyOom,
    .traits = {.compiles = true},
    .args = kFunctionRestoreArgs,
    .handler = [](Call& call) { run_long(call, function_restore); },
});

void reply_running(Call& call, const RunningScript& work) {
  ReplyWriter& reply = call.reply;
  reply.map(3);
  reply.bulk("name");
  reply.bulk(work.name);
  reply.bulk("command");
  reply.array(work.call.size());
  for (const std::string_view word : work.call.arguments) reply.bulk(word);
  reply.bulk("duration_ms");
  reply.integer(std::chrono::duration_cast<milliseconds>(call.now.mono - work.call.now.mono).count());
}

void function_stats(Call& call) {
  LongCalls* const long_calls = services_of(call).long_calls;
  const RunningScript* const work = long_calls != nullptr ? long_calls->work() : nullptr;
  if (work != nullptr && !(work->is_function && work->call.command.traits.runs_script))
    return call.yield_to_long_call();
  const LibrarySet& libraries = functions_of(call).libraries();
  ReplyWriter& reply = call.reply;
  reply.map(2);
  reply.bulk("running_script");
  work != nullptr ? reply_running(call, *work) : reply.null();
  reply.bulk("engines");
  reply.map(1);
  reply.bulk(kEngineName);
  reply.map(2);
  reply.bulk("libraries_count");
  reply.integer(static_cast<std::int64_t>(libraries.all().size()));
  reply.bulk("functions_count");
  reply.integer(static_cast<std::int64_t>(libraries.functions()));
}

constexpr CommandSpec kFunctionStats = function_subcommand({
    .name = "STATS",
    .summary = "Reports which function is running, and how many there are.",
    .complexity = "O(1)",
    .arity = exactly(2),
    .flags = flag::kNoScript | flag::kAllowBusy,
    .tips = {"nondeterministic_output", "request_policy:all_shards", "response_policy:special"},
    .handler = function_stats,
});

constexpr const CommandSpec* kFunctionSubcommands[] = {&kFunctionDelete, &kFunctionDump,    &kFunctionFlush,
                                                       &kFunctionHelp,   &kFunctionKill,    &kFunctionList,
                                                       &kFunctionLoad,   &kFunctionRestore, &kFunctionStats};

constexpr CommandSpec kFunctionCommand{
    .name = "FUNCTION",
    .summary = "Manages function libraries.",
    .complexity = "Depends on the subcommand.",
    .since = "7.0.0",
    .group = Group::kScripting,
    .arity = at_least(2),
    .subcommands = kFunctionSubcommands,
};

}  // namespace

SpecList function_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kFcall, &kFcallRo, &kFunctionCommand};
  return kSpecs;
}

}  // namespace skein
