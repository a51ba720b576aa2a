// A client's CLIENT TRACKING options and state. Invalidation messages are sent by pubsub/tracking.h.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace skein {

struct Command;

struct TrackingSession {
  bool broadcasts = false;     // BCAST: invalidate all keys that match the prefixes, even if never read.
  bool opts_in = false;        // OPTIN: track only the reads that follow CLIENT CACHING YES.
  bool opts_out = false;       // OPTOUT: track all reads except those that follow CLIENT CACHING NO.
  bool skips_own = false;      // NOLOOP: send no invalidations for the client's own writes.
  std::uint64_t redirect = 0;  // The ID of the client that receives the invalidations, or 0 for no REDIRECT.
  bool is_redirect_broken = false;
  std::vector<std::string> prefixes;  // The BCAST prefixes. There is at least one in BCAST mode.
  std::size_t prefixes_memory = 0;

  // Set by CLIENT CACHING, and cleared after the next command that is not a CLIENT subcommand.
  bool caching = false;
  const Command* caching_container = nullptr;

  // Ends the effect of CLIENT CACHING, unless the command that just ran was a CLIENT subcommand. Called after
  // each command, even a rejected one. For a subcommand, `container` is its parent command.
  void end_caching(const Command* container) {
    if (container != caching_container) caching = false;
  }

  // Returns whether the keys read by the current command should be tracked.
  [[nodiscard]] bool remembers() const {
    return !broadcasts && (!opts_in || caching) && (!opts_out || !caching);
  }
};

}  // namespace skein
