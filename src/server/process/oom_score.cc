#include <skein/config/settings.h>
#include <skein/server/process/oom_score.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>

#include <fmt/format.h>

namespace skein {

namespace {

Result<void> write_score(std::string_view path, int score) {
  std::ofstream file{std::string(path)};
  file << score << std::flush;
  if (file.good()) return {};
  return Error(fmt::format("Unable to write {} to {}: {}", score, path, std::strerror(errno)));
}

}  // namespace

int OomScore::score_of(const Settings& settings, Role role) const {
  constexpr int kMost = 1000;
  const int wanted = settings.oom_score_adj_values[static_cast<std::size_t>(role)];
  const bool is_relative = settings.oom_score_adj != OomScoreAdj::kAbsolute;
  return std::clamp(wanted + (is_relative ? before_.value_or(0) : 0), -kMost, kMost);
}

Result<void> OomScore::apply(const Settings& settings, Role role) {
  constexpr std::string_view kOwn = "/proc/self/oom_score_adj";
  if (settings.oom_score_adj == OomScoreAdj::kNo) {
    if (!before_) return {};
    const int before = *before_;
    before_.reset();
    current_.reset();
    return write_score(kOwn, before);
  }
  if (!before_) {
    int now = 0;
    std::ifstream{std::string(kOwn)} >> now;
    before_ = now;
  }
  const int score = score_of(settings, role);
  if (current_ == score) return {};
  auto written = write_score(kOwn, score);
  if (written) current_ = score;
  return written;
}

Result<void> OomScore::apply_to_child(const Settings& settings, pid_t child) const {
  if (!before_) return {};
  return write_score(fmt::format("/proc/{}/oom_score_adj", child), score_of(settings, Role::kChild));
}

}  // namespace skein
