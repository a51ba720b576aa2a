// How a session has its cache invalidated (CLIENT TRACKING). Plain state: who is told what is
// pubsub/tracking.h's.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace skein {

struct Command;

struct TrackingSession {
  bool broadcasts = false;     // BCAST: told of all keys with its prefixes, read or not
  bool opts_in = false;        // only what is read behind CLIENT CACHING YES
  bool opts_out = false;       // all but what is read behind CLIENT CACHING NO
  bool skips_own = false;      // NOLOOP: not told of what it changes itself
  std::uint64_t redirect = 0;  // the session that is told instead; 0: none
  bool is_redirect_broken = false;
  std::vector<std::string> prefixes;  // of BCAST; never empty then
  std::size_t prefixes_memory = 0;

  // CLIENT CACHING: for the next call that is none of its container.
  bool caching = false;
  const Command* caching_container = nullptr;

  // A call is over, refused or not; `container` is its command's, or itself one.
  void end_caching(const Command* container) {
    if (container != caching_container) caching = false;
  }

  // Whether what it reads now is remembered.
  [[nodiscard]] bool remembers() const {
    return !broadcasts && (!opts_in || caching) && (!opts_out || !caching);
  }
};

}  // namespace skein
