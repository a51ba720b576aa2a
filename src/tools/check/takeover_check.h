// Checks whether Skein can replace a running Redis or Valkey server, using only read-only commands. It does
// no I/O itself: the caller supplies a function that sends the requests.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/resp/reply.h>

namespace skein {

struct TakeoverReport {
  std::string server;       // For example, "Redis 8.8.0, mode cluster".
  std::string config_file;  // The path on the server's machine, or empty if it has no configuration file.
  bool is_sentinel = false;
  std::vector<std::string> obstacles;  // Problems that would prevent startup, lose data or break clients.
  std::vector<std::string> notes;
  std::vector<std::string> unchecked;      // Checks that were skipped or could not decide.
  std::vector<std::string> start_options;  // The command-line options that Skein needs, with their reasons.

  [[nodiscard]] std::string text() const;
  // Returns 0 if Skein can replace the server, 1 if there are blocking problems, and 2 if some checks were
  // skipped.
  [[nodiscard]] int exit_code() const;
};

// The callback sends all requests as one pipeline, and returns one reply per request.
using AskedWords = std::vector<std::string_view>;
using Ask = std::function<Result<std::vector<Reply>>(const std::vector<AskedWords>&)>;

// Runs all checks. Returns an error only if the initial INFO request fails. `has_config_file` says that
// the caller checks the file from which Skein will start, so the running settings cannot prevent that start.
[[nodiscard]] Result<TakeoverReport> check_takeover(const Ask& ask, bool has_config_file);

}  // namespace skein
