// The latency monitor behind the LATENCY command: keeps the most recent latency spikes of each event.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include <skein/base/time.h>

namespace skein {

class LatencyEvents {
 public:
  struct Sample {
    std::int64_t unix_seconds = 0;
    std::int64_t millis = 0;
  };
  struct Event {
    std::deque<Sample> samples;  // Oldest first, with at most one sample per second.
    std::int64_t worst = 0;      // The highest latency in milliseconds since the event was last reset.
  };

  // Sets latency-monitor-threshold. Shorter events are not recorded, and 0 disables the monitor.
  void set_threshold(milliseconds threshold) { threshold_ = threshold; }
  [[nodiscard]] milliseconds threshold() const { return threshold_; }

  void add(std::string_view event, microseconds took, UnixMillis at);
  [[nodiscard]] const std::map<std::string, Event, std::less<>>& all() const { return events_; }
  // Deletes an event's samples, for LATENCY RESET. Returns false if it had none.
  bool forget(std::string_view event);

 private:
  milliseconds threshold_{};
  std::map<std::string, Event, std::less<>> events_;
};

}  // namespace skein
