// The work that the node does by time, `hz` times a second: figures, expiry, limits, the timeouts of its
// parts.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>

#include <skein/base/time.h>

namespace skein {

class ActiveExpiry;
class AppendOnly;
class Certificates;
class Config;
class ForkedDebugging;
class Front;
class Gatekeeper;
class LeaseWatch;
class Loading;
class Log;
class ProcessTuning;
class Replication;
class RoleChanges;
class SentinelRunner;
class ServiceStatus;
class SettingEffects;
class Shutdown;
class Snapshots;
class TickClock;
class Turn;
struct Settings;

// Rounds a second: `hz`, and more with many clients, whose time-outs are looked at, as redis.
[[nodiscard]] int cron_frequency(const Settings& settings, std::size_t clients);

class Cron {
 public:
  struct Parts {
    asio::io_context& loop;
    const Config& config;
    Log& log;
    TickClock& tick_clock;
    Front& front;
    Turn& turn;
    Loading& loading;
    Snapshots& snapshots;
    Replication& replication;
    AppendOnly& append_only;
    const std::unique_ptr<SentinelRunner>& sentinel;
    ProcessTuning& tuning;
    LeaseWatch& lease;
    ActiveExpiry& expiry;
    Gatekeeper& gatekeeper;
    RoleChanges& role_changes;
    Shutdown& shutdown;
    SettingEffects& settings_effects;
    const ForkedDebugging& debug_forks;
    Certificates& certificates;
    ServiceStatus& status;
  };
  explicit Cron(Parts parts) : parts_(parts), timer_(parts.loop) {}

  void start() { run_later(); }
  // DEBUG PAUSE-CRON.
  void pause(bool on) { is_paused_ = on; }
  [[nodiscard]] int hz() const { return hz_; }
  // The most memory that a round, or a caller of this, has seen.
  std::uint64_t note_memory(std::uint64_t used) { return peak_memory_ = std::max(peak_memory_, used); }

 private:
  void run_later();
  void run();
  void once_a_second();

  Parts parts_;
  asio::steady_timer timer_;
  int hz_ = 10;
  std::uint64_t rounds_ = 0;
  std::uint64_t peak_memory_ = 0;
  bool is_paused_ = false;
  bool owes_round_ = false;  // for when a call that runs long has ended
};

}  // namespace skein
