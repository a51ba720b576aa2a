// Whether a script may begin, and whether it may make a call: redis's judgement, in its order and its words.
//
// A script cannot wait, and once it has written it is not refused for anything that could have been known
// before: half of its writes would stand.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include <skein/scripting/engine/script_flags.h>

namespace skein {

struct Command;

struct ScriptStanding {
  ScriptFlags flags = 0;
  bool is_read_only_call = false;  // EVAL_RO, FCALL_RO
  std::uint32_t gates = 0;         // that were shut when it began; none for a script of the primary's stream
  bool has_written = false;
};

// Both are empty where nothing stands in the way. `file_trouble` as in NodeFacts.
[[nodiscard]] std::string refuse_script(const ScriptStanding& script, std::string_view file_trouble);
[[nodiscard]] std::string refuse_script_call(const ScriptStanding& script, const Command& command,
                                             std::string_view file_trouble);
// The error for a script whose call a client would have been answered this for by the router.
[[nodiscard]] std::string_view reword_routing(std::string_view refusal);

// The flags of a command that follow from a script's; see Command::declared_flags.
[[nodiscard]] std::uint32_t command_flags_of(ScriptFlags flags);

}  // namespace skein
