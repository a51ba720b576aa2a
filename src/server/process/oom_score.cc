#include <skein/config/settings.h>
#include <skein/server/process/oom_score.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>

#include <fmt/format.h>

namespace skein {

namespace {

constexpr std::string_view kOwnScore = "/proc/self/oom_score_adj";
constexpr int kMaxScore = 1000;

int read_own_score() {
  int score = 0;
  std::ifstream{std::string(kOwnScore)} >> score;
  return score;
}

Result<void> write_score(std::string_view path, int score) {
  std::ofstream file{std::string(path)};
  file << score << std::flush;
  if (file.good()) return {};
  return Error(fmt::format("Unable to write {} to {}: {}", score, path, std::strerror(errno)));
}

}  // namespace

int OomScore::score_of(const Settings& settings, Role role) const {
  const int wanted = settings.oom_score_adj_values[static_cast<std::size_t>(role)];
  const bool is_relative = settings.oom_score_adj != OomScoreAdj::kAbsolute;
  return std::clamp(wanted + (is_relative ? original_.value_or(0) : 0), -kMaxScore, kMaxScore);
}

Result<void> OomScore::apply(const Settings& settings, Role role) {
  if (settings.oom_score_adj == OomScoreAdj::kNo) {
    if (!original_) return {};
    const int before = *original_;
    original_.reset();
    current_.reset();
    return write_score(kOwnScore, before);
  }
  if (!original_) original_ = read_own_score();
  const int score = score_of(settings, role);
  if (current_ == score) return {};
  auto written = write_score(kOwnScore, score);
  if (written) current_ = score;
  return written;
}

}  // namespace skein
