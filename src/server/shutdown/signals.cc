#include "signals.h"

#include <csignal>

#include <fmt/format.h>
#include <asio/buffer.hpp>

#include <skein/config/config.h>
#include <skein/server/clients/turn.h>
#include <skein/server/log/log.h>
#include <skein/server/process/process.h>
#include <skein/server/process/stop_signals.h>

#include "roles/role.h"
#include "settings/setting_effects.h"
#include "shutdown.h"
#include "shutdown_state.h"
#include "status/service_status.h"

namespace skein {

Result<void> Signals::start() {
  const auto descriptor = catch_signals();
  if (!descriptor) return descriptor.error().within("signal handlers");
  signals_.assign(*descriptor);
  wait_for_signal();
  return {};
}

void Signals::wait_for_signal() {
  signals_.async_read_some(asio::buffer(&signal_, 1), [this](const asio::error_code& error, std::size_t) {
    if (error) return;
    if (signal_ == SIGHUP) {
      reopen_log();
      reload_secrets();
    } else if (signal_ == SIGUSR2) {
      reload_config();
    } else {
      on_stop_signal(signal_);
    }
    wait_for_signal();
  });
}

void Signals::on_stop_signal(int signal) {
  const std::string_view name = signal == SIGINT ? "SIGINT" : signal == SIGQUIT ? "SIGQUIT" : "SIGTERM";
  if (parts_.turn.is_held()) {
    parts_.log.warning(fmt::format(
        "Received {} while a script runs. The server will shut down when the script ends. See CLUSTER DOCTOR for how to stop it.",
        name));
    return parts_.turn.postpone([this, signal] { on_stop_signal(signal); });
  }
  parts_.turn.begin();
  if (parts_.stopping.ending.is_under_way() && signal != SIGINT) {
    parts_.log.notice(fmt::format("Received {}: shutting down already", name));
  } else {
    parts_.log.warning(fmt::format("Received {} scheduling shutdown...", name));
    const std::uint8_t how =
        signal == SIGINT ? parts_.config->shutdown_on_sigint : parts_.config->shutdown_on_sigterm;
    const ShutdownRequest request{.save = (how & kShutdownSave) != 0,
                                  .nosave = (how & kShutdownNosave) != 0,
                                  .now = (how & kShutdownNow) != 0 || parts_.stopping.ending.is_under_way(),
                                  .force = (how & kShutdownForce) != 0,
                                  .safe = (how & kShutdownSafe) != 0,
                                  .failover = (how & kShutdownFailover) != 0};
    if (auto result = parts_.shutdown.begin(request); !result) {
      parts_.log.warning(fmt::format(
          "{} received but errors trying to shut down the server, check the logs for more information",
          name));
    }
  }
  if (parts_.stopping.is_final) return;
  if (parts_.stopping.ending.is_under_way()) {
    wait_to_stop();
  } else {
    serve_on();
  }
}

void Signals::reload_secrets() {
  if (parts_.turn.is_held()) return parts_.turn.postpone([this] { reload_secrets(); });
  parts_.settings_effects.reload_secrets();
}

// Reloads the configuration on SIGUSR2, and shows the result in the systemd status line. Unlike CONFIG
// RELOAD, the signal needs no password, so a service manager can use it.
void Signals::reload_config() {
  if (parts_.role.is_sentinel())
    return parts_.log.warning(
        "Received SIGUSR2, but a Sentinel manages its own config file and does not reload it: use SENTINEL SET and SENTINEL CONFIG");
  if (parts_.turn.is_held()) return parts_.turn.postpone([this] { reload_config(); });
  if (parts_.stopping.is_final) return;
  parts_.turn.begin();
  const auto report =
      parts_.settings_effects.reload_config(parts_.config->enable_protected_configs != Permit::kNo, nullptr);
  parts_.turn.end();
  parts_.status.note_reload(report ? "Reloaded: " + report->text()
                                   : "Not reloaded: " + report.error().message());
}

void Signals::reopen_log() {
  if (auto result = parts_.log.reopen(); !result) {
    parts_.log.warning(result.error().message());
    return;
  }
  parts_.log.notice("Received SIGHUP, log file opened again");
}

}  // namespace skein
