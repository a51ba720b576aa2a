// How often a value is held, as OBJECT and DEBUG OBJECT answer.
#pragma once

#include <cstdint>

#include <skein/config/settings.h>
#include <skein/keyspace/entry.h>

namespace skein {

// Redis keeps one object for each of the first numbers and says so by an endless count. It
// shares none with policies for which each value needs its own clock.
[[nodiscard]] inline std::int64_t reference_count(const Entry& entry, const Settings& settings) {
  constexpr std::int64_t kSharedNumbers = 10000;
  const bool own_clock =
      settings.maxmemory != 0 && (settings.maxmemory_policy == MaxmemoryPolicy::kVolatileLru ||
                                  settings.maxmemory_policy == MaxmemoryPolicy::kAllkeysLru ||
                                  counts_frequency(settings.maxmemory_policy));
  const bool shared = !own_clock && entry.type() == ValueType::kString && entry.is_integer() &&
                      !entry.is_copied_integer() && entry.integer() >= 0 && entry.integer() < kSharedNumbers;
  return shared ? INT32_MAX : 1;
}

}  // namespace skein
