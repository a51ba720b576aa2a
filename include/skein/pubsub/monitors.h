// MONITOR: clients that are shown every call as it runs.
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
  // `clock` tells microseconds since 1970, of this moment.
  Monitors(CallListeners& calls, std::function<std::int64_t()> clock)
      : calls_(calls), clock_(std::move(clock)) {}

  void add(Session& session);
  void forget(Session& session);

  void on_called(const Call& call) override;
  // A call that runs a script is shown before the calls of that.
  void show(const Call& call);

 private:
  CallListeners& calls_;
  std::function<std::int64_t()> clock_;
  std::vector<Session*> sessions_;
};

}  // namespace skein
