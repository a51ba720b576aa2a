// The host of a script, or of a source that is being compiled: it lets the node serve others from time to
// time, and says when the work has to end.
#pragma once

#include <string_view>

#include <skein/base/ticks.h>
#include <skein/scripting/engine/script_engine.h>
#include <skein/scripting/scripts.h>
#include <skein/services/long_calls.h>
#include <skein/services/services.h>

namespace skein {

class DebugPipe;

// As LongCalls::run, where there is an event loop. The call itself is no effect, whatever its work changes.
inline void run_long(Call& call, Handler work) {
  call.effects = nullptr;
  LongCalls* const long_calls = services_of(call).long_calls;
  long_calls != nullptr ? long_calls->run(call, work) : work(call);
}

class ScriptWatch final : public ScriptHost {
 public:
  // `name` has to outlast pauses.
  ScriptWatch(const Call& call, bool is_function, std::string_view name);

  [[nodiscard]] std::string_view interruption() override {
    if (read_ticks() < services_.scripts.next_look && !work.is_killed) [[likely]]
      return {};
    return look();
  }
  void log(int level, std::string_view text) override;

  // The work ends with this error when it has taken so long.
  void limit(milliseconds time, std::string_view error);
  // For the debugger's waits. False: the work has to end, or cannot pause.
  [[nodiscard]] bool rest();

  LongWork work;
  const std::uint32_t
      gates;  // that were shut before its first pause; none for a call of the primary's stream
  DebugPipe* pipe = nullptr;  // of the copy of the node that it runs in

 private:
  [[nodiscard]] std::string_view look();

  Services& services_;
  Ticks ends_at_ = UINT64_MAX;
  std::string_view late_error_;
};

}  // namespace skein
