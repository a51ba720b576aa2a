// The connection between the Lua debugger and its client, `redis-cli --ldb`.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein {

class DebugTransport {
 public:
  virtual ~DebugTransport() = default;
  // Returns the source code of the script being debugged.
  [[nodiscard]] virtual std::string_view source() const = 0;
  // Waits for the next debugger command, which is never empty. Returns nullopt if the client has disconnected
  // or the script must stop.
  [[nodiscard]] virtual std::optional<std::vector<std::string>> read() = 0;
  // Sends output lines, which redis-cli colors by their first word. `is_last` ends the debugging session.
  virtual void answer(std::vector<std::string> lines, bool is_last) = 0;
  // Returns whether the script has run so long since the last debugger command that it may be in an infinite
  // loop.
  [[nodiscard]] virtual bool has_run_long() = 0;
};

}  // namespace skein
