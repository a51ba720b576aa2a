// A session as CLIENT LIST shows it, and what sessions are sorted into.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include <skein/base/compat.h>
#include <skein/base/ids.h>
#include <skein/base/time.h>

namespace skein {

class Session;

enum class ClientClass : std::uint8_t { kNormal, kReplica, kPubsub, kPrimary };

// By the word TYPE takes, in any case.
[[nodiscard]] std::optional<ClientClass> parse_client_class(std::string_view word);
[[nodiscard]] ClientClass class_of(const Session& session);

// Returns the letters of the `flags` field in CLIENT LIST.
[[nodiscard]] std::string client_flags(const Session& session);

// Bytes the session holds beyond its own object.
[[nodiscard]] std::size_t memory_of(const Session& session);

// One line, with its end. `argument_bytes` of the call it is executing, if it is.
[[nodiscard]] std::string describe_session(const Session& session, MonoTime now, std::size_t argument_bytes,
                                           const Compat& compat);

}  // namespace skein
