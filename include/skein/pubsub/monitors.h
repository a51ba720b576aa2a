// Implements MONITOR, which streams executed commands to the monitoring clients.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/command/call_listener.h>

namespace skein {

class Session;

class Monitors final : public CallListener {
 public:
  // `clock` returns the current Unix time in microseconds.
  Monitors(CallListeners& calls, std::function<std::int64_t()> clock)
      : calls_(calls), clock_(std::move(clock)) {}

  void add(Session& session);
  void forget(Session& session);

  void on_called(const Call& call) override;
  // Sends a command to all monitors. EVAL and FCALL call this function before running their script, so that
  // MONITOR shows the EVAL or FCALL ahead of the script's commands.
  void show(const Call& call);

 private:
  CallListeners& calls_;
  std::function<std::int64_t()> clock_;
  std::vector<Session*> sessions_;
};

}  // namespace skein
