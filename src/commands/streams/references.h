// KEEPREF, DELREF and ACKED: whether a group's pending entry stays when its entry leaves the stream.
//
// Words of Redis 8.2, which only a primary may say.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include <skein/command/call.h>
#include <skein/keyspace/values/stream.h>

namespace skein {

enum class References : std::uint8_t {
  kKeep,   // it stays pending, as in 7.0
  kDrop,   // it goes from all groups
  kAcked,  // only an entry leaves that every group has got and acknowledged
};

// Nothing where the argument is none of the three, or the call is a client's.
[[nodiscard]] std::optional<References> references_at(const Call& call, std::size_t position);

// False when the entry was not there, or stays.
bool erase_entry(Stream& stream, StreamId id, References references);
// How many went. With DELREF and ACKED a trim is exact and has no limit, as primaries hand it on.
std::size_t trim_entries(Stream& stream, const Stream::Trim& trim, References references);

}  // namespace skein
