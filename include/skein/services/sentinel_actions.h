// The server interface that the SENTINEL commands call.
#pragma once

#include <string>

#include <skein/base/result.h>
#include <skein/sentinel/sentinel.h>

namespace skein {

class Session;

class SentinelActions {
 public:
  virtual ~SentinelActions() = default;

  [[nodiscard]] virtual sentinel::Sentinel& sentinel() = 0;
  // Performs the I/O that a SENTINEL command requested, before its reply is sent. Returns false if the state
  // had to be saved and that failed.
  virtual bool carry_out(sentinel::Effects effects) = 0;
  // Writes the Sentinel's state to its configuration file, and returns once it is on disk.
  virtual Result<void> save_state() = 0;
  // Returns whether `path` is an executable file.
  [[nodiscard]] virtual bool can_run(const std::string& path) = 0;
};

// Takes the place of SentinelActions on the discovery port of a replica group.
class DiscoveryActions {
 public:
  virtual ~DiscoveryActions() = default;

  [[nodiscard]] virtual sentinel::Listing& listing() = 0;
  [[nodiscard]] virtual std::size_t reachable_voters() const = 0;
  // Checks the client's permissions and starts a manual failover. An error is a complete reply.
  virtual Result<void> fail_over(const Session& session) = 0;
};

}  // namespace skein
