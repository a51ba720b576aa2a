// Supervises a script while it is compiled or run: yields to the event loop periodically, and aborts the
// script on SCRIPT KILL, a timeout or shutdown.
#pragma once

#include <string_view>

#include <skein/base/ticks.h>
#include <skein/scripting/engine/script_engine.h>
#include <skein/scripting/scripts.h>
#include <skein/services/long_calls.h>
#include <skein/services/services.h>

namespace skein {

class DebugPipe;

// Runs the command handler `work`. If there is an event loop, `work` can yield to it. Automatic propagation
// of the command is turned off, so `work` must propagate its own writes.
inline void run_long(Call& call, Handler work) {
  call.effects = nullptr;
  LongCalls* const long_calls = services_of(call).long_calls;
  long_calls != nullptr ? long_calls->run(call, work) : work(call);
}

class ScriptSupervisor final : public ScriptHost {
 public:
  // `name` must stay valid while the script yields to the event loop.
  ScriptSupervisor(const Call& call, bool is_function, std::string_view name);

  [[nodiscard]] std::string_view interruption() override {
    if (read_ticks() < services_.scripts.next_check && !work.is_killed) [[likely]]
      return {};
    return poll();
  }
  void log(int level, std::string_view text) override;

  // Sets a timeout: the script is aborted with `error` after `time`.
  void set_timeout(milliseconds time, std::string_view error);
  // Yields to the event loop while the debugger waits for input. Returns false if the script must abort or
  // cannot yield.
  [[nodiscard]] bool yield_and_wait();

  RunningScript work;
  const std::uint32_t
      // The restrictions (such as out of memory or read-only replica) that applied when the script started,
      // as a mask of gate:: bits. It is 0 for scripts from the primary or the AOF.
      gates;
  DebugPipe* pipe = nullptr;  // The pipe to the parent process, if this is a forked debugging session.

 private:
  [[nodiscard]] std::string_view poll();

  Services& services_;
  Ticks deadline_ = UINT64_MAX;
  std::string_view timeout_error_;
};

}  // namespace skein
