// Implements DEBUG MALLCTL and MALLCTL-STR, which access jemalloc's settings and statistics.
#include <skein/base/allocator_settings.h>
#include <skein/command/call.h>

#include "debug_commands.h"

namespace skein {

namespace {

void reply_mallctl_error(Call& call, const Error& error) {
  call.reply.error(fmt::format("ERR {}", error.message()));
}

}  // namespace

void debug_allocator_number(Call& call) {
  std::optional<std::int64_t> value;
  if (call.size() > 3) {
    value = call.integer(3);
    if (!value) return;
  }
  const auto before = allocator_number(std::string(call.arg(2)), value);
  if (!before) return reply_mallctl_error(call, before.error());
  if (!*before) return call.reply.ok();
  call.reply.integer(**before);
}

void debug_allocator_text(Call& call) {
  const std::string name(call.arg(2));
  // VOID invokes a mallctl that performs an action and has no value, such as a purge.
  if (call.size() > 3 && call.is_word(3, "void")) {
    if (const auto done = run_allocator_action(name); !done) return reply_mallctl_error(call, done.error());
    return call.reply.ok();
  }
  const auto value = call.size() > 3 ? std::optional(std::string(call.arg(3))) : std::nullopt;
  const auto before = allocator_text(name, value);
  if (!before) return reply_mallctl_error(call, before.error());
  call.reply.bulk(*before);
}

}  // namespace skein
