// One run of a script or function: its calls go the one call path, and its reply is written when it has
// ended.
#pragma once

#include <cstddef>
#include <optional>

#include "script_watch.h"

namespace skein {

// Of a call with the arguments of EVAL. Writes the refusal where they do not hold together.
[[nodiscard]] std::optional<std::size_t> read_key_count(Call& call, std::string_view no_number);

struct ScriptToRun {
  ScriptEngine& engine;
  ScriptCode code;
  ScriptFlags flags;
  std::size_t keys;
  DebugLine* debug = nullptr;
};

// Answers the call.
void run_script(Call& call, ScriptWatch& watch, const ScriptToRun& script);

}  // namespace skein
