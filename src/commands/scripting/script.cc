// Implements the SCRIPT subcommands.
#include <skein/command/audit.h>
#include <skein/command/handling/help.h>
#include <skein/command/table/spec_list.h>
#include <skein/services/process_actions.h>

#include "family.h"
#include "script_supervisor.h"

namespace skein {

namespace {

void script_debug(Call& call) {
  if (!call.session.output().empty())
    return call.reply.error("ERR SCRIPT DEBUG must be called outside a pipeline");
  if (call.is_word(2, "no")) {
    call.session.debug_mode = DebugMode::kOff;
  } else if (call.is_word(2, "yes")) {
    call.session.debug_mode = DebugMode::kForked;
  } else if (call.is_word(2, "sync")) {
    call.session.debug_mode = DebugMode::kInPlace;
  } else {
    return call.reply.error("ERR Use SCRIPT DEBUG YES/SYNC/NO");
  }
  call.reply.ok();
}

constexpr ArgSpec kDebugModes[] = {word_arg("yes", "YES"), word_arg("sync", "SYNC"), word_arg("no", "NO")};
constexpr ArgSpec kScriptDebugArgs[] = {one_of("mode", kDebugModes)};
constexpr CommandSpec kScriptDebug{
    .name = "DEBUG",
    .summary = "Sets Lua debugging for the next EVAL: YES in a forked process, SYNC in the server.",
    .complexity = "O(1)",
    .since = "3.2.0",
    .group = Group::kScripting,
    .arity = exactly(3),
    .flags = flag::kNoScript,
    .acl_also = category::kScripting,
    .args = kScriptDebugArgs,
    .handler = script_debug,
};

void script_exists(Call& call) {
  call.reply.array(call.size() - 2);
  for (const std::string_view word : call.arguments.subspan(2)) {
    const auto name = Sha1::parse(word);
    call.reply.integer(name && services_of(call).scripts.cache.find(*name) != nullptr ? 1 : 0);
  }
}

constexpr ArgSpec kScriptExistsArgs[] = {multiple(text_arg("sha1"))};
constexpr CommandSpec kScriptExists{
    .name = "EXISTS",
    .summary = "Checks the script cache for each SHA-1.",
    .complexity = "O(1) per script",
    .since = "2.6.0",
    .group = Group::kScripting,
    .arity = at_least(3),
    .flags = flag::kNoScript,
    .acl_also = category::kScripting,
    .args = kScriptExistsArgs,
    .tips = {"request_policy:all_shards", "response_policy:agg_logical_and"},
    .handler = script_exists,
};

void script_flush(Call& call) {
  if (!has_flush_mode(call)) return call.reply.error("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
  audit_now(call);  // Redis does not flag this command as administrative or as a write.
  ScriptCache& cache = services_of(call).scripts.cache;
  const std::size_t count = cache.size();
  const std::size_t bytes = cache.engine_memory();
  free_flushed_code(call, cache.flush(), count, bytes);
  call.reply.ok();
}

constexpr ArgSpec kScriptFlushArgs[] = {since("6.2.0", optional(one_of("async", kFlushModes)))};
constexpr HistoryEntry kScriptFlushHistory[] = {{"6.2.0", "The modes ASYNC and SYNC."}};
constexpr CommandSpec kScriptFlush{
    .name = "FLUSH",
    .summary = "Empties the script cache.",
    .complexity = "O(N), N being the scripts",
    .since = "2.6.0",
    .group = Group::kScripting,
    .arity = at_least(2),
    .flags = flag::kNoScript,
    .acl_also = category::kScripting,
    .args = kScriptFlushArgs,
    .tips = {"request_policy:all_nodes", "response_policy:all_succeeded"},
    .history = kScriptFlushHistory,
    .handler = script_flush,
};

constexpr CommandSpec kScriptHelp = help_spec("5.0.0", Group::kScripting, category::kScripting);

constexpr CommandSpec kScriptKill{
    .name = "KILL",
    .summary = "Stops the script that is running, unless it has written.",
    .complexity = "O(1)",
    .since = "2.6.0",
    .group = Group::kScripting,
    .arity = exactly(2),
    .flags = flag::kNoScript | flag::kAllowBusy,
    .acl_also = category::kScripting,
    .tips = {"request_policy:all_shards", "response_policy:one_succeeded"},
    .handler = [](Call& call) { kill_script(call, false); },
};

void script_load(Call& call) {
  ScriptCache& cache = services_of(call).scripts.cache;
  const Sha1 name = Sha1::of(call.arg(2));
  ScriptCache::Entry* entry = cache.find(name);
  if (entry == nullptr) {
    ScriptSupervisor supervisor(call, false, name.hex());
    const auto added = cache.add(name, call.arg(2), supervisor);
    if (!added) return call.reply.error("ERR " + added.error().message());
    entry = *added;
  }
  cache.note_use(*entry, ScriptUse::kLoaded);
  call.reply.bulk(name.hex());
}

constexpr ArgSpec kScriptLoadArgs[] = {text_arg("script")};
constexpr CommandSpec kScriptLoad{
    .name = "LOAD",
    .summary = "Compiles a script for EVALSHA, and returns its SHA-1.",
    .complexity = "O(N), N being its length",
    .since = "2.6.0",
    .group = Group::kScripting,
    .arity = exactly(3),
    .flags = flag::kNoScript | flag::kStale,
    .traits = {.compiles = true},
    .acl_also = category::kScripting,
    .args = kScriptLoadArgs,
    .tips = {"request_policy:all_nodes", "response_policy:all_succeeded"},
    .handler = [](Call& call) { run_long(call, script_load); },
};

void script_show(Call& call) {
  const auto name = Sha1::parse(call.arg(2));
  const ScriptCache::Entry* const entry = name ? services_of(call).scripts.cache.find(*name) : nullptr;
  entry != nullptr ? call.reply.bulk(entry->second.source) : call.reply.error("NOSCRIPT No matching script.");
}

constexpr ArgSpec kScriptShowArgs[] = {text_arg("sha1")};
constexpr CommandSpec kScriptShow{
    .name = "SHOW",
    .summary = "Returns the source of a cached script.",
    .complexity = "O(1)",
    .since = "8.0.0",
    .group = Group::kScripting,
    .arity = exactly(3),
    .flags = flag::kNoScript | flag::kStale,
    .acl_also = category::kScripting,
    .args = kScriptShowArgs,
    .handler = script_show,
};

constexpr const CommandSpec* kScriptSubcommands[] = {&kScriptDebug, &kScriptExists, &kScriptFlush,
                                                     &kScriptHelp,  &kScriptKill,   &kScriptLoad,
                                                     &kScriptShow};

constexpr CommandSpec kScriptCommand{
    .name = "SCRIPT",
    .summary = "Manages Lua scripts.",
    .complexity = "Depends on the subcommand.",
    .since = "2.6.0",
    .group = Group::kScripting,
    .arity = at_least(2),
    .subcommands = kScriptSubcommands,
};

}  // namespace

void free_flushed_code(Call& call, std::shared_ptr<void> flushed, std::size_t count, std::size_t bytes) {
  constexpr std::size_t kQuickToFree = 512UL * 1024;
  Services& services = services_of(call);
  if (bytes <= kQuickToFree || services.is_copy) return;
  const bool is_async =
      call.size() == 3 ? call.is_word(2, "async") : services.settings.lazyfree_lazy_user_flush;
  services.process.free_later(std::move(flushed), count, is_async ? nullptr : &call.session);
}

void kill_script(Call& call, bool of_function) {
  LongCalls* const long_calls = services_of(call).long_calls;
  RunningScript* const work = long_calls != nullptr ? long_calls->work() : nullptr;
  if (work == nullptr) return call.reply.error("NOTBUSY No scripts in execution right now.");
  if (work->has_written) {
    return call.reply.error(
        "UNKILLABLE Sorry the script already executed write commands against the dataset. You can either wait the "
        "script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.");
  }
  if (work->is_function != of_function) return call.reply.error(work->refusal());
  work->is_killed = true;
  call.reply.ok();
}

SpecList scripting_commands() {
  static constexpr const CommandSpec* kOwn[] = {&kScriptCommand};
  static const auto all = joined({eval_commands(), function_commands(), kOwn});
  return all;
}

}  // namespace skein
