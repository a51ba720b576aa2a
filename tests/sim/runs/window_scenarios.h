// Runs the write window against a model of one pipelining client and one member of the in-sync set.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <skein/base/time.h>

namespace skein::sim {

struct WindowScenario {
  std::string_view name;
  // The size of one write, and the time that each node needs for it.
  std::int64_t bytes = 0;
  nanoseconds on_primary{};
  nanoseconds on_replica{};
  nanoseconds round_trip = milliseconds{2};
  bool changes_new_keys = false;
  bool replica_stalls = false;  // It stops for good, halfway through the run.

  // Returns a description of the limit that the window has failed to keep, if there is one.
  [[nodiscard]] std::optional<std::string> run() const;
};

[[nodiscard]] std::span<const WindowScenario> window_scenarios();

}  // namespace skein::sim
