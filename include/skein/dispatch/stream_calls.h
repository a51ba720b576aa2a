// Validates commands from a replication stream or an AOF, and classifies their failures.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include <skein/base/ids.h>
#include <skein/base/time.h>

namespace skein {

struct FailedCall;
struct Prepared;

// Returns whether an unsupported command can safely be skipped. This is true of the CLUSTER SYNCSLOTS control
// messages of Redis and Valkey, because separate commands transfer the migrated keys.
[[nodiscard]] bool is_ignored_in_stream(std::span<const std::string_view> words);

// Returns whether the command is XADD with the IDMP or IDMPAUTO option. The options are not parsed, so a
// stream field named "idmp" or "idmpauto" can cause a false positive.
[[nodiscard]] bool names_producer(const Prepared& request);

// Returns why the command cannot be part of a valid replication stream or AOF, or "" if it can. An unknown
// command or wrong arity suggests corruption. `error_suffix` completes the message for a forbidden command,
// for example "which no primary sends".
[[nodiscard]] std::string refuse_in_stream(const Prepared& request, std::string_view error_suffix);

// Classifies an error returned by a command from the primary or the AOF.
enum class FailureVerdict : std::uint8_t {
  kHarmless,       // The command changes no data, or is a script that also failed on the primary.
  kDataDiffer,     // The local data has diverged, so the write could not be applied.
  kNotUnderstood,  // Any other error, such as an unsupported option or payload.
};
[[nodiscard]] FailureVerdict classify_failure(const FailedCall& failed);
// Returns a message such as "'set' fails here: ERR syntax error".
[[nodiscard]] std::string describe_failure(const FailedCall& failed);

}  // namespace skein
