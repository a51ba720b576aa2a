// Implements MODULE. Skein cannot load libraries, so LIST shows only built-in modules, and LOAD fails.
#include <skein/command/call.h>
#include <skein/command/handling/help.h>
#include <skein/command/handling/module_list.h>
#include <skein/command/table/grammar.h>
#include <skein/config/config.h>
#include <skein/session/access.h>

#include "family.h"

namespace skein {

namespace {

constexpr CommandSpec kModuleList{
    .name = "LIST",
    .summary = "Lists the modules that are loaded.",
    .complexity = "O(1)",
    .since = "4.0.0",
    .group = Group::kServer,
    .arity = exactly(2),
    .flags = flag::kAdmin | flag::kNoScript,
    .traits = {.skips_audit = true},
    .tips = {"nondeterministic_output_order"},
    .handler = reply_module_list,
};

// Replies with an error and returns false unless enable-module-command allows this client to use MODULE.
bool may_load(Call& call) {
  if (call.node.access.allows(call.session, Guarded::kModules)) return true;
  call.reply.error(errors::not_allowed("MODULE", "enable-module-command"));
  return false;
}

void module_load(Call& call) {
  if (!may_load(call)) return;
  if (module_of_library(call.arg(2)))
    return call.reply.error(
        "ERR Error loading the extension: this module is built in. Enable it with CONFIG SET builtin-modules");
  call.reply.error("ERR Error loading the extension: Skein does not support Redis modules");
}

constexpr ArgSpec kModuleLoadArgs[] = {text_arg("path"), optional(multiple(text_arg("arg")))};
constexpr CommandSpec kModuleLoad{
    .name = "LOAD",
    .summary = "Loads a module.",
    .complexity = "O(1)",
    .since = "4.0.0",
    .group = Group::kServer,
    .arity = at_least(3),
    .flags = flag::kAdmin | flag::kNoScript | flag::kNoAsyncLoading,
    .args = kModuleLoadArgs,
    .handler = module_load,
};

constexpr ArgSpec kModuleLoadexConfigs[] = {text_arg("name"), text_arg("value")};
constexpr ArgSpec kModuleLoadexArgs[] = {text_arg("arg")};
constexpr ArgSpec kModuleLoadexArgs2[] = {
    text_arg("path"),
    optional(multiple_with_token(ArgSpec{
        .name = "configs", .type = ArgType::kBlock, .token = "CONFIG", .arguments = kModuleLoadexConfigs})),
    optional(multiple(
        ArgSpec{.name = "args", .type = ArgType::kBlock, .token = "ARGS", .arguments = kModuleLoadexArgs}))};
constexpr CommandSpec kModuleLoadex = kModuleLoad.variant({
    .name = "LOADEX",
    .summary = "Loads a module with configuration of its own.",
    .since = "7.0.0",
    .args = kModuleLoadexArgs2,
    .handler = module_load,
});

void module_unload(Call& call) {
  if (!may_load(call)) return;
  const auto module = find_module(&BuiltinModule::listed_name, call.arg(2));
  if (module && call.node.settings.builtin_modules.has(*module))
    return call.reply.error(
        "ERR Error unloading module: this module is built in. Disable it with CONFIG SET builtin-modules");
  call.reply.error("ERR Error unloading module: no such module with that name");
}

constexpr ArgSpec kModuleUnloadArgs[] = {text_arg("name")};
constexpr CommandSpec kModuleUnload{
    .name = "UNLOAD",
    .summary = "Unloads a module.",
    .complexity = "O(1)",
    .since = "4.0.0",
    .group = Group::kServer,
    .arity = exactly(3),
    .flags = flag::kAdmin | flag::kNoScript | flag::kNoAsyncLoading,
    .args = kModuleUnloadArgs,
    .handler = module_unload,
};

constexpr CommandSpec kModuleHelp = help_spec("5.0.0", Group::kServer);

constexpr const CommandSpec* kModuleSubcommands[] = {&kModuleHelp, &kModuleList, &kModuleLoad, &kModuleLoadex,
                                                     &kModuleUnload};

}  // namespace

constexpr CommandSpec kModuleCommand{
    .name = "MODULE",
    .summary = "Lists the built-in modules; other modules cannot be loaded.",
    .complexity = "Depends on the subcommand.",
    .since = "4.0.0",
    .group = Group::kServer,
    .arity = at_least(2),
    .subcommands = kModuleSubcommands,
};

}  // namespace skein
