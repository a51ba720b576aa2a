// Calls that another server has written down: in a primary's stream, or in an append-only file.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include <skein/base/ids.h>
#include <skein/base/time.h>

namespace skein {

struct Prepared;

// Calls of other servers that change no data and cannot be carried out here: Valkey tells its replicas
// CLUSTER SETSLOT. Asked of those that would be refused.
[[nodiscard]] bool is_passed_over(std::span<const std::string_view> words);

// Why this is none of them, or nothing. What is no command, or cannot be called like this, shows that bytes
// were changed on the way. `nobody` ends the sentence: "which no primary sends".
[[nodiscard]] std::string refuse_in_stream(const Prepared& request, std::string_view nobody);

}  // namespace skein
