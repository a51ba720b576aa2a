// Specs and helpers that EVAL, SCRIPT and FUNCTION share.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>

#include <skein/command/table/grammar.h>
#include <skein/commands/scripting/specs.h>
#include <skein/services/services.h>

namespace skein {

[[nodiscard]] SpecList eval_commands();
[[nodiscard]] SpecList function_commands();

// Implements SCRIPT KILL and FUNCTION KILL.
void kill_script(Call& call, bool of_function);
// Returns whether the arguments of SCRIPT FLUSH or FUNCTION FLUSH are valid: none, SYNC or ASYNC.
[[nodiscard]] inline bool has_flush_mode(const Call& call) {
  return call.size() == 2 || (call.size() == 3 && (call.is_word(2, "sync") || call.is_word(2, "async")));
}
// Frees what SCRIPT FLUSH or FUNCTION FLUSH has removed: `count` scripts or libraries, whose Lua state has
// `bytes`. If that takes long, another thread does it, and only the caller of a synchronous flush waits.
void free_flushed_code(Call& call, std::shared_ptr<void> flushed, std::size_t count, std::size_t bytes);
inline constexpr ArgSpec kFlushModes[] = {word_arg("async", "ASYNC"), word_arg("sync", "SYNC")};

template <const std::string_view& kFirst>
inline constexpr ArgSpec kScriptCallArgs[] = {text_arg(kFirst), int_arg("numkeys"),
                                              optional(multiple(key_arg())),
                                              optional(multiple(text_arg("arg")))};

// Fills in the spec fields shared by EVAL, EVALSHA, FCALL and their read-only variants.
constexpr CommandSpec script_call_spec(CommandSpec spec, bool is_read_only, std::string_view key_notes = {}) {
  spec.complexity = "That of the script.";
  spec.group = Group::kScripting;
  spec.arity = at_least(3);
  spec.flags = flag::kNoScript | flag::kSkipMonitor | flag::kNoMandatoryKeys | flag::kStale |
               (is_read_only ? flag::kReadOnly : flag::kMayReplicate);
  spec.traits.runs_script = true;
  spec.acl_also = category::kScripting;
  KeySpec keys = counted_keys(2, key_use::kAccess | (is_read_only ? key_use::kReadOnly
                                                                  : key_use::kReadWrite | key_use::kUpdate));
  keys.notes = key_notes;
  spec.keys = {keys};
  spec.unroutable = {};
  return spec;
}
inline constexpr std::string_view kMayWriteKeys = "A script may do anything with its keys";
inline constexpr std::string_view kMayReadKeys = "A script may read all of its keys";

}  // namespace skein
