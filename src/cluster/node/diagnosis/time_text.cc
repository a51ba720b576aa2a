#include "time_text.h"

#include <chrono>

#include <fmt/format.h>

namespace skein {

std::string format_utc(UnixMillis time) {
  const auto days = static_cast<int>(time.value / 86'400'000);
  const auto rest = time.value % 86'400'000;
  const std::chrono::year_month_day date{std::chrono::sys_days{std::chrono::days{days}}};
  return fmt::format("{:04}-{:02}-{:02} {:02}:{:02}:{:02}.{:03}", static_cast<int>(date.year()),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), rest / 3'600'000,
                     rest / 60'000 % 60, rest / 1000 % 60, rest % 1000);
}

}  // namespace skein
