// The list of enabled built-in modules, as MODULE LIST and HELLO reply with it.
#pragma once

#include <bit>

#include <skein/base/builtin_modules.h>
#include <skein/command/call.h>

namespace skein {

inline void reply_module_list(Call& call) {
  const ModuleSet enabled = call.node.settings.builtin_modules;
  ReplyWriter& reply = call.reply;
  reply.array(static_cast<std::size_t>(std::popcount(enabled.bits)));
  for (ModuleIndex module = 0; module < kBuiltinModules.size(); ++module) {
    if (!enabled.has(module)) continue;
    reply.map(4);
    reply.bulk("name");
    reply.bulk(kBuiltinModules[module].listed_name);
    reply.bulk("ver");
    reply.integer(kBuiltinModuleVersion);
    reply.bulk("path");
    reply.bulk("");
    reply.bulk("args");
    reply.array(0);
  }
}

}  // namespace skein
