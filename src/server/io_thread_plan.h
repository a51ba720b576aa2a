// Decides how many I/O threads the server starts.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace skein {

struct Settings;

struct IoThreadPlan {
  int configured = 1;  // The value of io-threads. Like `threads`, it includes the main thread.
  int threads = 1;
  std::size_t ring_bytes = 0;

  [[nodiscard]] bool is_capped() const { return threads < configured; }
  [[nodiscard]] std::size_t workers() const { return static_cast<std::size_t>(threads - 1); }
  // Returns the number of file descriptors that the workers need.
  [[nodiscard]] std::uint32_t descriptors() const;
  // Returns a log message about the number of threads, or an empty string if io-threads is 1.
  [[nodiscard]] std::string describe() const;
};

// Caps io-threads at the available cores, because further threads would only compete with the main thread.
// For tests, SKEIN_TEST_IO_THREADS overrides both the setting and the cap, and SKEIN_TEST_IO_RING_BYTES sets
// the size of the ring buffers between the main thread and the I/O threads.
[[nodiscard]] IoThreadPlan plan_io_threads(const Settings& settings);

}  // namespace skein
