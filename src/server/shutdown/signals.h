// Handles signals in the event loop. SIGTERM, SIGINT and SIGQUIT shut the server down, SIGHUP reopens the log
// and reloads certificates and bus secrets, and SIGUSR2 runs CONFIG RELOAD.
#pragma once

#include <asio/io_context.hpp>
#include <asio/posix/stream_descriptor.hpp>

#include <skein/base/result.h>

namespace skein {

class Config;
class Log;
class Role;
class ServiceStatus;
class SettingEffects;
class Shutdown;
class Turn;
struct ShutdownState;

class Signals {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Log& log;
    Turn& turn;
    Shutdown& shutdown;
    const ShutdownState& stopping;
    SettingEffects& settings_effects;
    const Role& role;
    ServiceStatus& status;
  };
  explicit Signals(Parts parts) : parts_(parts), signals_(parts.loop) {}

  [[nodiscard]] Result<void> start();

 private:
  void wait_for_signal();
  void on_stop_signal(int signal);
  void reopen_log();
  void reload_config();
  void reload_secrets();

  Parts parts_;
  asio::posix::stream_descriptor signals_;
  char signal_ = 0;  // Holds the number of the most recently received signal.
};

}  // namespace skein
