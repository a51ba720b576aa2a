#include "io_thread_plan.h"

#include <algorithm>
#include <bit>
#include <cstdlib>

#include <fmt/format.h>

#include <skein/base/text.h>
#include <skein/config/settings.h>
#include <skein/net/io_threads.h>
#include <skein/server/process/available_cores.h>

namespace skein {

namespace {

std::optional<std::size_t> test_override(const char* variable, std::size_t least, std::size_t most) {
  const char* const text = std::getenv(variable);
  const auto number = text != nullptr ? parse_int64(text) : std::nullopt;
  if (!number || *number < 0) return std::nullopt;
  return std::clamp(static_cast<std::size_t>(*number), least, most);
}

}  // namespace

std::uint32_t IoThreadPlan::descriptors() const {
  return static_cast<std::uint32_t>(workers()) * IoThreads::kDescriptorsPerWorker;
}

std::string IoThreadPlan::describe() const {
  if (is_capped()) {
    return fmt::format(
        "io-threads is {}, but it acts as {}, the number of CPU cores that this process may use.", configured,
        threads);
  }
  return threads > 1 ? fmt::format("Serving clients with {} threads, including the main thread.", threads)
                     : "";
}

IoThreadPlan plan_io_threads(const Settings& settings) {
  constexpr std::size_t kMaxThreads = 128;
  const auto ring_bytes =
      test_override("SKEIN_TEST_IO_RING_BYTES", IoThreads::kMinRingBytes, IoThreads::kRingBytes);
  IoThreadPlan plan{.configured = settings.io_threads,
                    .ring_bytes = std::bit_floor(ring_bytes.value_or(IoThreads::kRingBytes))};
  if (const auto forced = test_override("SKEIN_TEST_IO_THREADS", 1, kMaxThreads)) {
    plan.configured = plan.threads = static_cast<int>(*forced);
  } else if (plan.configured > 1) {
    plan.threads = std::min(plan.configured, available_cores(settings.server_cpulist));
  }
  return plan;
}

}  // namespace skein
