// Implements EVAL, EVALSHA, EVAL_RO and EVALSHA_RO.
#include <skein/dispatch/dispatcher.h>
#include <skein/pubsub/monitors.h>
#include <skein/scripting/refusals.h>
#include <skein/scripting/shebang.h>
#include <skein/services/debug_forks.h>

#include "debug_connection.h"
#include "family.h"
#include "script_run.h"

namespace skein {

namespace {

constexpr std::string_view kNoScript = "NOSCRIPT No matching script. Please use EVAL.";

std::optional<std::uint32_t> declared_command_flags(ScriptFlags flags) {
  return (flags & script_flag::kUndeclared) != 0 ? std::nullopt : std::optional(command_flags_of(flags));
}

std::optional<std::uint32_t> declared_by_source(NodeView&, std::span<const std::string_view> arguments) {
  const auto head = parse_script_shebang(arguments[1]);
  return head ? declared_command_flags(head->flags) : std::nullopt;
}

std::optional<std::uint32_t> declared_by_sha(NodeView& node, std::span<const std::string_view> arguments) {
  const auto name = Sha1::parse(arguments[1]);
  const ScriptCache::Entry* entry = name ? static_cast<Services&>(node).scripts.cache.find(*name) : nullptr;
  return entry != nullptr ? declared_command_flags(entry->second.flags) : std::nullopt;
}

void run_source(Call& call, ScriptSupervisor& supervisor, const Sha1& name, DebugTransport* debug) {
  const auto keys = read_script_key_count(call, errors::kNotInteger);
  if (!keys) return;
  ScriptCache& cache = services_of(call).scripts.cache;
  ScriptCache::Entry* entry = cache.find(name);
  if (entry == nullptr) {
    const auto added = cache.add(name, call.arg(1), supervisor);
    if (!added) return call.reply.error("ERR " + added.error().message());
    entry = *added;
  }
  // Never evict a script that came from the primary or the AOF. An EVALSHA may follow, and a NOSCRIPT error
  // would lose its writes.
  cache.note_use(*entry, call.origin == CallOrigin::kPrimary ? ScriptUse::kLoaded : ScriptUse::kBySource);
  run_script(call, supervisor, {cache.engine(), entry->second.code, entry->second.flags, *keys, debug});
}

void evaluate_source(Call& call) {
  const Sha1 name = services_of(call).scripts.cache.name_of(call.arg(1));
  ScriptSupervisor supervisor(call, false, name.hex());
  run_source(call, supervisor, name, nullptr);
}

// Runs EVAL under the Lua debugger. The reply is buffered and sent after the debugger's final output, even if
// the script fails to compile.
void debug_source(Call& call, DebugPipe* pipe) {
  const Sha1 name = Sha1::of(call.arg(1));
  const std::vector<std::string> kept(call.arguments.begin(), call.arguments.end());
  const std::vector<std::string_view> arguments(kept.begin(), kept.end());
  Output output;
  ReplyWriter reply(output);
  reply.set_protocol(call.reply.protocol());
  Call debugged{.arguments = arguments,
                .command = call.command,
                .session = call.session,
                .reply = reply,
                .keyspace = call.keyspace,
                .node = call.node,
                .now = call.now};
  ScriptSupervisor supervisor(debugged, false, name.hex());
  supervisor.pipe = pipe;
  DebugConnection line(debugged, supervisor);
  run_source(debugged, supervisor, name, &line);
  line.end(output.str());
}

void debug_in_fork(Call& call) {
  Services& services = services_of(call);
  if (services.debug_forks == nullptr)
    return call.reply.error("ERR This node cannot fork: use SCRIPT DEBUG SYNC");
  const auto begun = services.debug_forks->start(call, [&](DebugPipe& pipe) {
    services.is_copy = true;
    services.long_calls = nullptr;
    services.dispatcher.set_effects(nullptr);
    debug_source(call, &pipe);
  });
  if (!begun)
    call.reply.error("ERR Fork() failed: can't run EVAL in debugging mode: " + begun.error().message());
}

void eval(Call& call) {
  services_of(call).monitors.show(call);
  const DebugMode mode = call.origin == CallOrigin::kClient
                             ? std::exchange(call.session.debug_mode, DebugMode::kOff)
                             : DebugMode::kOff;
  switch (mode) {
    case DebugMode::kOff: return run_long(call, evaluate_source);
    case DebugMode::kInPlace: return run_long(call, [](Call& itself) { debug_source(itself, nullptr); });
    case DebugMode::kForked: return debug_in_fork(call);
  }
}

void evaluate_sha(Call& call) {
  const auto name = Sha1::parse(call.arg(1));
  if (!name) return call.reply.error(kNoScript);
  if (call.session.debug_mode != DebugMode::kOff)
    return call.reply.error("ERR Please use EVAL instead of EVALSHA for debugging");
  const auto keys = read_script_key_count(call, errors::kNotInteger);
  if (!keys) return;
  ScriptCache& cache = services_of(call).scripts.cache;
  ScriptCache::Entry* const entry = cache.find(*name);
  if (entry == nullptr) return call.reply.error(kNoScript);
  cache.note_use(*entry, ScriptUse::kByName);
  ScriptSupervisor supervisor(call, false, name->hex());
  run_script(call, supervisor, {cache.engine(), entry->second.code, entry->second.flags, *keys});
}

void evalsha(Call& call) {
  services_of(call).monitors.show(call);
  run_long(call, evaluate_sha);
}

constexpr std::string_view kSourceArg = "script";
constexpr std::string_view kNameArg = "sha1";

constexpr CommandSpec kEval = script_call_spec({.name = "EVAL",
                                                .summary = "Runs a Lua script.",
                                                .since = "2.6.0",
                                                .args = kScriptCallArgs<kSourceArg>,
                                                .handler = eval,
                                                .declared_flags = declared_by_source},
                                               false, kMayWriteKeys);
constexpr CommandSpec kEvalRo = script_call_spec({.name = "EVAL_RO",
                                                  .summary = "Runs a Lua script that only reads.",
                                                  .since = "7.0.0",
                                                  .args = kScriptCallArgs<kSourceArg>,
                                                  .handler = eval,
                                                  .declared_flags = declared_by_source},
                                                 true, kMayReadKeys);
constexpr CommandSpec kEvalsha = script_call_spec({.name = "EVALSHA",
                                                   .summary = "Runs a cached Lua script by its SHA-1.",
                                                   .since = "2.6.0",
                                                   .args = kScriptCallArgs<kNameArg>,
                                                   .handler = evalsha,
                                                   .declared_flags = declared_by_sha},
                                                  false);
constexpr CommandSpec kEvalshaRo =
    script_call_spec({.name = "EVALSHA_RO",
                      .summary = "Runs a Lua script that only reads, by its SHA-1.",
                      .since = "7.0.0",
                      .args = kScriptCallArgs<kNameArg>,
                      .handler = evalsha,
                      .declared_flags = declared_by_sha},
                     true);

}  // namespace

SpecList eval_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kEval, &kEvalRo, &kEvalsha, &kEvalshaRo};
  return kSpecs;
}

}  // namespace skein
