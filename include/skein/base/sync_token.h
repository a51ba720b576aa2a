// Identifies a replication link for synchronous replication. The replica sends it in its handshake.
#pragma once

#include <cstdint>

namespace skein {

struct SyncToken {
  // Identifies the only node that may serve this link. It is derived from the shard's term and from that
  // node's incarnation, which changes on restart.
  std::uint64_t source = 0;
  // The replica's incarnation, which changes on restart.
  std::uint64_t replica = 0;

  // The token of an asynchronous link is empty.
  [[nodiscard]] bool empty() const { return replica == 0; }
  friend bool operator==(const SyncToken&, const SyncToken&) = default;
};

}  // namespace skein
