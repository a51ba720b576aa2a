// Runs a Lua script or function, and executes the commands that it calls through the normal dispatcher.
#pragma once

#include <cstddef>
#include <optional>

#include "script_supervisor.h"

namespace skein {

// Parses the numkeys argument of EVAL or FCALL. Replies with an error and returns nullopt if it is invalid.
// `no_number` is the error for a non-integer.
[[nodiscard]] std::optional<std::size_t> read_script_key_count(Call& call, std::string_view no_number);

struct ScriptToRun {
  ScriptEngine& engine;
  ScriptCode code;
  ScriptFlags flags;
  std::size_t keys;
  DebugTransport* debug = nullptr;
};

// Runs the script and replies with its result or error.
void run_script(Call& call, ScriptSupervisor& supervisor, const ScriptToRun& script);

}  // namespace skein
