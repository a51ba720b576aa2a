#include <skein/server/sentinel/config_lines.h>

#include <unistd.h>

#include <algorithm>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/base/random.h>
#include <skein/disk/writable.h>

namespace skein {

bool is_executable_script(const std::string& path) { return ::access(path.c_str(), X_OK) == 0; }

std::string sentinel_state_file(const Settings& settings) {
  return fmt::format("sentinel-{}.state", settings.main_port());
}

Result<void> apply_sentinel_lines(sentinel::Sentinel& target, std::vector<ForeignLine> lines) {
  std::ranges::stable_sort(lines, {},
                           [](const ForeignLine& line) { return sentinel::Sentinel::load_pass(line.words); });
  for (const ForeignLine& line : lines) {
    const auto read = target.apply_line(line.words, is_executable_script);
    if (!read) return config_error(line.origin, "sentinel " + line.words.front(), read.error().message());
  }
  return {};
}

Result<void> check_sentinel_start(const LoadedConfig& loaded, const std::string& config_file) {
  sentinel::Sentinel trial(Random::from_system(), read_clocks());
  if (auto applied = apply_sentinel_lines(trial, loaded.sentinel_lines); !applied) return applied;
  if (check_writable(config_file) || check_writable(sentinel_state_file(loaded.config.settings()))) return {};
  return Error(fmt::format("Sentinel cannot save its state: neither {} nor {} is writable", config_file,
                           loaded.config->dir));
}

}  // namespace skein
