#include <skein/server/sentinel/write_fence.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include <skein/disk/new_file.h>

namespace skein {

namespace {

namespace fs = std::filesystem;

// A marker file older than this is ignored unless it names the new primary. One that does is always valid,
// because a Sentinel that was stopped with this host can still send clients here after any length of time.
constexpr seconds kMaxMarkerAge{60};
// Another leader has promoted its replica within this time.
constexpr seconds kOtherLeaderDelay{3};

}  // namespace

// The file name includes the port, because several servers may share one `dir`.
std::string WriteFence::file_path() const {
  return (fs::path(settings_.dir) / fmt::format(".resigned-{}", settings_.main_port())).string();
}

void WriteFence::arm(const sentinel::Address& promoted) {
  if (path_.empty()) path_ = file_path();
  promoted_ = promoted;
  auto file = NewFile::create(path_ + ".new", false);
  std::string text = fmt::format("{} {}\n", promoted.port, promoted.host.empty() ? "-" : promoted.host);
  for (const auto& candidate : candidates_) text += fmt::format("{} {}\n", candidate.port, candidate.host);
  if (file && file->write(text)) (void)file->commit(path_);
}

void WriteFence::on_aborted(std::vector<sentinel::Address> candidates) {
  candidates_ = std::move(candidates);
  renew();
}

void WriteFence::disarm() {
  std::error_code none;
  if (is_armed()) fs::remove(path_, none);
  path_.clear();
  until_.reset();
  candidates_.clear();
}

void WriteFence::load() {
  std::error_code none;
  const auto armed_at = fs::last_write_time(file_path(), none);
  if (none) return;
  path_ = file_path();
  std::ifstream file(path_);
  file >> promoted_.port >> promoted_.host;
  for (sentinel::Address next; file >> next.port >> next.host;) candidates_.push_back(next);
  if (promoted_.port == 0 && std::chrono::abs(fs::file_time_type::clock::now() - armed_at) > kMaxMarkerAge)
    disarm();
}

bool WriteFence::is_over(std::span<const sentinel::Address> replicas, MonoTime now) const {
  const auto is_replica = [&](const sentinel::Address& server) {
    return std::ranges::any_of(replicas,
                               [&](const auto& replica) { return server.is_same_endpoint(replica); });
  };
  if (promoted_.port != 0 && is_replica(promoted_)) return true;
  const bool was_not_replaced = !candidates_.empty() && std::ranges::all_of(candidates_, is_replica);
  return until_ && now >= (was_not_replaced ? *until_ - kRefusesFor + kOtherLeaderDelay : *until_);
}

}  // namespace skein
