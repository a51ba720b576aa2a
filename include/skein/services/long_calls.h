// Calls that may run for seconds, as scripts do. Such a call has the data to itself until it ends, and pauses
// every few milliseconds. Then the node serves the cluster bus and the commands that are allowed while it is
// busy; other calls wait, and are refused from busy-reply-threshold on.
#pragma once

#include <cstdint>
#include <string_view>

#include <skein/base/time.h>
#include <skein/command/table/flags.h>

namespace skein {

// The script that a call is busy with.
struct LongWork {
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
  bool has_written = false;  // and cannot be killed
  bool is_killed = false;
};

class LongCalls {
 public:
  enum class Breath : std::uint8_t {
    kGoOn,
    kOverdue,   // the call cannot pause, and has kept everybody waiting beyond busy-reply-threshold
    kAbandoned  // the node ends: nothing that the call has done is kept
  };

  virtual ~LongCalls() = default;
  // All that a handler has to do. `work` gives its effects inside a NestedCalls. It is handed a copy of the
  // call, whose arguments lie elsewhere after a pause: no view of them may be kept across `breathe` or
  // `rest`.
  virtual void run(Call& call, Handler work) = 0;
  // Pauses if it is time to. A call of the primary's stream never does, nor one on a node that is loading,
  // syncing or holding its writers.
  [[nodiscard]] virtual Breath breathe(LongWork& work) = 0;
  // Pauses for some milliseconds, for work that waits. False where it cannot.
  [[nodiscard]] virtual bool rest(LongWork& work) = 0;
  // The work that has paused; null: there is none.
  [[nodiscard]] virtual LongWork* work() = 0;
};

}  // namespace skein
