// Turns a key into the commands that recreate it. A collection is split into small commands, so that none of
// them blocks the receiver or exceeds its limits. AOF rewrites, atomic slot migration and --restore use this.
#pragma once

#include <initializer_list>
#include <span>
#include <string_view>

#include <skein/base/redis_version.h>
#include <skein/keyspace/entry.h>
#include <skein/keyspace/value_parts.h>

namespace skein::append_only {

class CommandSink {
 public:
  virtual ~CommandSink() = default;
  // The arguments are valid only during the call.
  virtual void write_command(std::span<const std::string_view> arguments) = 0;

  // Only a background snapshot overrides these two. If deferral() is not null, the value's parts go there.
  [[nodiscard]] virtual PartDeferral* deferral() { return nullptr; }
  virtual void write_set(std::string_view key, std::string_view value) { add({"SET", key, value}); }

  void add(std::initializer_list<std::string_view> arguments) {
    write_command({arguments.begin(), arguments.size()});
  }
};

struct KeyCommandOptions {
  RdbAudience audience{};
  // Creates consumer groups with XGROUP, as Redis does in an AOF, if that loses no pending entry. Otherwise a
  // small RESTORE creates them, which also preserves the consumers' idle times.
  bool avoids_restore = false;
};

// Writes the commands that recreate `entry` on a server where the key does not exist. The key's expiry
// comes last, because a key that expired midway would be recreated by the remaining commands.
void write_key_commands(const Entry& entry, const KeyCommandOptions& options, CommandSink& out);

}  // namespace skein::append_only
