// The interface for SCRIPT DEBUG YES, which debugs a script in a forked child so that its writes are
// discarded.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/result.h>

namespace skein {

struct Call;

// The forked child's channel to the debugging client. The parent keeps the client's socket and relays the
// data.
class DebugPipe {
 public:
  virtual ~DebugPipe() = default;
  // Waits for the next debugger command. Returns nullopt if the client has disconnected.
  [[nodiscard]] virtual std::optional<std::vector<std::string>> read() = 0;
  virtual void write(std::string_view bytes) = 0;
  [[nodiscard]] virtual bool is_open() = 0;
};

class DebugForks {
 public:
  virtual ~DebugForks() = default;
  // Blocks the client and runs `work` in a forked child. The client is disconnected when `work` finishes.
  [[nodiscard]] virtual Result<void> start(Call& call, const std::function<void(DebugPipe&)>& work) = 0;
};

}  // namespace skein
