// Identifies a replication link for synchronous replication. The replica sends it in its handshake.
#pragma once

#include <cstdint>

namespace skein {

struct SyncToken {
  // Derived from the shard's term and the incarnation of the one node that may serve this link.
  std::uint64_t source = 0;
  // The replica's incarnation.
  std::uint64_t replica = 0;

  // The token of an asynchronous link is empty.
  [[nodiscard]] bool empty() const { return replica == 0; }
  friend bool operator==(const SyncToken&, const SyncToken&) = default;
};

}  // namespace skein
