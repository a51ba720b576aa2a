// The interface for commands that may run for seconds, such as scripts. Such a command has exclusive access
// to the data, but yields every few milliseconds so that the server can handle the cluster bus and commands
// such as SCRIPT KILL. Other commands wait, and get a BUSY error after busy-reply-threshold.
#pragma once

#include <cstdint>
#include <string_view>

#include <skein/base/time.h>
#include <skein/command/table/flags.h>

namespace skein {

// The state of a running script or function, as needed for BUSY errors and SCRIPT KILL.
struct RunningScript {
  [[nodiscard]] std::string_view kill_command() const {
    return is_function ? "FUNCTION KILL" : "SCRIPT KILL";
  }
  [[nodiscard]] std::string_view refusal() const {
    return is_function
               ? "BUSY Redis is busy running a script. You can only call FUNCTION KILL or SHUTDOWN NOSAVE."
               : "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.";
  }

  const Call& call;
  bool is_function = false;
  std::string_view name;
  bool has_written = false;  // A script that has written data can no longer be killed.
  bool is_killed = false;
};

class LongCalls {
 public:
  enum class YieldResult : std::uint8_t {
    kGoOn,
    kOverdue,   // The command cannot yield, and has run for longer than busy-reply-threshold.
    kAbandoned  // The server is shutting down, and the command's writes will be discarded.
  };

  virtual ~LongCalls() = default;
  // Runs `work`, the whole body of a command handler, and allows it to yield to the event loop. `work` must
  // propagate its writes within a NestedCalls. Yielding moves the command's arguments in memory, so `work`
  // must not keep views of them across yield_if_due() or yield_and_wait().
  virtual void run(Call& call, Handler work) = 0;
  // Yields to the event loop if the time slice is used up. Never yields for a command from the primary, or
  // while the server is loading, syncing, pausing writes or shutting down.
  [[nodiscard]] virtual YieldResult yield_if_due(RunningScript& work) = 0;
  // Yields to the event loop for a few milliseconds. A script calls this while it is idle, for example while
  // waiting for debugger input. Returns false if the script cannot yield or the server is shutting down.
  [[nodiscard]] virtual bool yield_and_wait(RunningScript& work) = 0;
  // Returns the script that is suspended while the event loop runs, or null if there is none.
  [[nodiscard]] virtual RunningScript* work() = 0;
};

}  // namespace skein
