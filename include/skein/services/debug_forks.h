// SCRIPT DEBUG YES: a script is debugged in a copy of the node, and what it changes ends with the copy.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>

namespace skein {

struct Call;

// The copy's way to the client, whose connection stays with the node.
class DebugPipe {
 public:
  virtual ~DebugPipe() = default;
  // Waits for a request. Nothing: the client has gone.
  [[nodiscard]] virtual std::optional<std::vector<std::string>> read() = 0;
  virtual void write(std::string_view bytes) = 0;
  [[nodiscard]] virtual bool is_open() = 0;
};

class DebugForks {
 public:
  virtual ~DebugForks() = default;
  // Runs `work` in the copy and suspends the call. The client is closed when the work has ended.
  [[nodiscard]] virtual Result<void> start(Call& call, const std::function<void(DebugPipe&)>& work) = 0;
};

}  // namespace skein
