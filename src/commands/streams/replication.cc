// Accepts XCFGSET and XIDMPRECORD, which a Redis 8 primary sends to its replicas. They are validated but
// change nothing, and are not available to clients.
#include "family.h"

#include <skein/command/handling/options.h>
#include <skein/command/handling/typed_key.h>

#include "ids.h"

namespace skein {

namespace {

// Replies with an error and returns false unless the key holds a stream.
bool has_stream(Call& call) {
  const Entry* entry = call.db().find(call.key(1), Use::kChange);
  if (entry == nullptr) call.reply.error(errors::kNoSuchKey);
  return entry != nullptr && is_of_type(call, *entry, ValueType::kStream);
}

// These settings for idempotent XADD are not stored, because Skein does not offer IDMP to its clients.
constexpr ArgSpec kXcfgsetArgs[] = {int_arg("seconds", "IDMP-DURATION"), int_arg("count", "IDMP-MAXSIZE")};
constexpr OptionTable kXcfgsetOptions(kXcfgsetArgs);

void xcfgset(Call& call) {
  Options given(call, kXcfgsetOptions, 2);
  while (given.next()) {
    if (!call.integer(given.value())) return;
  }
  if (!given.is_refused() && has_stream(call)) call.reply.ok();
}

void xidmprecord(Call& call) {
  if (read_stream_id(call, 4) && has_stream(call)) call.reply.ok();
}

constexpr CommandSpec replication_only_spec(std::string_view name, int arity, Handler handler) {
  return {.name = name,
          .group = Group::kStream,
          .arity = arity,
          .flags = flag::kWrite | flag::kFast,
          .traits = {.replication_only = true},
          .keys = {key_at(1, key_use::kReadWrite | key_use::kUpdate)},
          .handler = handler};
}

constexpr CommandSpec kXcfgset = replication_only_spec("XCFGSET", at_least(2), xcfgset);
constexpr CommandSpec kXidmprecord = replication_only_spec("XIDMPRECORD", exactly(5), xidmprecord);

}  // namespace

SpecList stream_replication_commands() {
  static constexpr const CommandSpec* kSpecs[] = {&kXcfgset, &kXidmprecord};
  return kSpecs;
}

}  // namespace skein
