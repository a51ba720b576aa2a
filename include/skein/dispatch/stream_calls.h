// Calls that another server has written down: in a primary's stream, or in an append-only file.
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

// Calls of other servers that change no data and cannot be carried out here: the steps of CLUSTER
// SYNCSLOTS, by which slots move in one piece. Their keys come and go by other calls. Asked of those that
// would be refused.
[[nodiscard]] bool is_passed_over(std::span<const std::string_view> words);

// Whether it is an XADD with IDMP or IDMPAUTO. A field of that name is taken for the option.
[[nodiscard]] bool names_producer(const Prepared& request);

// Why no server writes this request down, or nothing. What is no command, or cannot be called like this,
// shows that bytes were changed on the way. `nobody` ends the sentence: "which no primary sends".
[[nodiscard]] std::string refuse_in_stream(const Prepared& request, std::string_view nobody);

// What an error says of a call that another server has carried out.
enum class FailureVerdict : std::uint8_t {
  kHarmless,       // it changes no data, or is a script, which has met the same error there
  kDataDiffer,     // the keys here are not what they were there, and the change is missing
  kNotUnderstood,  // any other error: an option or a payload that is not known here
};
[[nodiscard]] FailureVerdict judge_failure(const FailedCall& failed);
// "'set' fails here: ERR syntax error"
[[nodiscard]] std::string describe_failure(const FailedCall& failed);

}  // namespace skein
