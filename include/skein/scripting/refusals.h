// Checks whether a script may start, and whether it may run a given command. The order of the checks and the
// error messages match Redis.
//
// After a script's first write, conditions such as OOM no longer reject its commands, because that would
// leave the script half applied.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <skein/scripting/engine/script_flags.h>

namespace skein {

struct Command;

struct ScriptState {
  ScriptFlags flags = 0;
  bool is_read_only_call = false;  // True for EVAL_RO, EVALSHA_RO and FCALL_RO.
  // The restrictions (OOM, read-only replica and so on) in effect when the script started, as `gate` bits.
  // Always 0 for a script sent by the primary.
  std::uint32_t gates = 0;
  bool has_written = false;
};

// Both functions return an error reply, or "" if the script or command may run. `aof_error` is the current
// AOF write error, if any.
[[nodiscard]] std::string refuse_script(const ScriptState& script, std::string_view aof_error);
[[nodiscard]] std::string refuse_script_call(const ScriptState& script, const Command& command,
                                             std::string_view aof_error);
// Converts a cluster error such as MOVED or CLUSTERDOWN to the error that Redis gives inside a script.
[[nodiscard]] std::string_view reword_routing(std::string_view refusal);

// Converts script flags, such as no-writes, to the equivalent command flags. See Command::declared_flags.
[[nodiscard]] std::uint32_t command_flags_of(ScriptFlags flags);

}  // namespace skein
