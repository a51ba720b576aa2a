// The state that a Sentinel's components share: settings, monitored instances and pending effects.
#pragma once

#include <deque>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <skein/base/random.h>
#include <skein/base/time.h>
#include <skein/sentinel/doctor.h>
#include <skein/sentinel/effects.h>
#include <skein/sentinel/settings.h>
#include <skein/sentinel/shard.h>

#include "script_queue.h"

namespace skein::sentinel {

// Formats a time like ctime(), without the newline. It uses local time to match the log's timestamps.
[[nodiscard]] std::string local_time(UnixMillis moment);

struct State {
  explicit State(Random chance) : random(chance) {}

  Settings settings;
  Periods periods;
  std::string run_id;
  int port = 0;  // The port that this Sentinel listens on.
  Epoch current_epoch;
  std::vector<std::unique_ptr<Shard>> shards;
  ScriptQueue scripts;

  std::optional<MonoTime> tilt_since;      // When TILT mode was entered; unset outside TILT.
  std::optional<MonoTime> stopping_since;  // When this Sentinel's shutdown began.
  MonoTime led_at{};                       // The last tick that began during a failover of this Sentinel.
  bool is_save_due = false;
  LocalProblems own;
  std::set<std::string> unresolved;  // Hostnames whose failed lookup has already been logged.
  bool crashes_when_elected = false;
  bool crashes_after_promotion = false;

  Now now;  // The time of the event that is being handled.
  Random random;
  Effects effects;
  std::deque<Decision> decisions;  // Recent warnings, for SENTINEL DOCTOR.
  std::uint64_t last_link_id = 0;

  [[nodiscard]] bool in_tilt() const { return tilt_since.has_value(); }
  [[nodiscard]] nanoseconds since(MonoTime then) const { return now.mono - then; }
  // Returns the current time plus up to a second of jitter, so that Sentinels do not retry together after a
  // split vote.
  [[nodiscard]] MonoTime now_with_jitter() { return now.mono + milliseconds(random.below(1000)); }
  // Returns the hostname or IP address to announce to clients and other instances.
  [[nodiscard]] const std::string& shown(const Address& address) const {
    const bool by_name = settings.announce_hostnames && settings.resolve_hostnames;
    return by_name || address.ip.empty() ? address.host : address.ip;
  }
  // Formats an instance for an event, as in "slave 10.0.0.2:6379 10.0.0.2 6379 @ mymaster 10.0.0.1 6379".
  [[nodiscard]] std::string describe(const Instance& instance) const;
  // Returns the port that this Sentinel announces.
  [[nodiscard]] int own_port() const { return settings.announce_port != 0 ? settings.announce_port : port; }

  // Emits an event whose text is the description of `instance` followed by `more`. A warning also runs the
  // shard's notification script.
  void emit(Level level, std::string_view type, const Instance& instance, std::string_view more = {});
  // Emits an event with exactly this text.
  void emit_text(Level level, std::string_view type, const Shard* shard, std::string text);
  void remember(std::string text);
  // Logs a warning and keeps it for SENTINEL DOCTOR.
  void warn(std::string text);
  // Saves the state to disk before any later effect is performed.
  void save() { effects.emplace_back(Save{}); }
  // Saves the state on the next tick, so that a flood of incoming messages cannot keep the disk busy.
  void save_soon() { is_save_due = true; }
};

}  // namespace skein::sentinel
