// The line between the script debugger and its client, `redis-cli --ldb`.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skein {

class DebugLine {
 public:
  virtual ~DebugLine() = default;
  // The script as the client has sent it.
  [[nodiscard]] virtual std::string_view source() const = 0;
  // Waits for the client's next request, which has words. Nothing: the client has gone, or the script is to
  // end.
  [[nodiscard]] virtual std::optional<std::vector<std::string>> read() = 0;
  // Lines, which redis-cli colours by their first word. The last ones come when the script has ended.
  virtual void answer(std::vector<std::string> lines, bool is_last) = 0;
  // Whether the script has run for so long since the last request that it may never stop by itself.
  [[nodiscard]] virtual bool has_run_long() = 0;
};

}  // namespace skein
