#include <skein/server/sentinel/write_fence.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include <skein/base/clock.h>
#include <skein/disk/new_file.h>

namespace skein {

namespace {

namespace fs = std::filesystem;

// A marker file older than this is ignored unless it names the new primary. One that does is always valid,
// because a Sentinel that was stopped with this host can still send clients here after any length of time.
constexpr seconds kMaxMarkerAge{60};
// Another leader has promoted its replica within this time.
constexpr milliseconds kOtherLeaderDelay{1500};
// A Sentinel has had the reply to its PING this long after its hello message.
constexpr milliseconds kPromotionDelay{500};
// Earlier releases stop reading at this word, so they do not take the failover for aborted.
constexpr std::string_view kAskedMark = "asked";

}  // namespace

// The file name includes the port, because several servers may share one `dir`.
std::string WriteFence::file_path() const {
  return (fs::path(settings_.dir) / fmt::format(".resigned-{}", settings_.main_port())).string();
}

void WriteFence::write() {
  if (path_.empty()) path_ = file_path();
  auto file = NewFile::create(path_ + ".new", false);
  std::string text = fmt::format("{} {}\n", promoted_.port, promoted_.host.empty() ? "-" : promoted_.host);
  if (!sentinel_id_.empty()) text += fmt::format("{} {}\n", kAskedMark, sentinel_id_);
  for (const auto& candidate : candidates_) text += fmt::format("{} {}\n", candidate.port, candidate.host);
  if (file && file->write(text)) (void)file->commit(path_);
}

void WriteFence::arm(std::string sentinel_id, std::vector<sentinel::Address> candidates) {
  promoted_ = {};
  sentinel_id_ = std::move(sentinel_id);
  candidates_ = std::move(candidates);
  write();
}

void WriteFence::on_promoted(const sentinel::Address& promoted) {
  promoted_ = promoted;
  sentinel_id_.clear();
  candidates_.clear();
  write();
}

void WriteFence::on_aborted() {
  sentinel_id_.clear();
  settled_at_ = read_boot_clock() + kOtherLeaderDelay;
  write();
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
  file >> promoted_.port >> promoted_.host >> std::ws;
  if (std::string mark; file.peek() == kAskedMark.front()) file >> mark >> sentinel_id_;
  for (sentinel::Address next; file >> next.port >> next.host;) candidates_.push_back(next);
  const auto age = fs::file_time_type::clock::now() - armed_at;
  settled_at_ = read_boot_clock() + kOtherLeaderDelay - std::clamp<nanoseconds>(age, {}, kOtherLeaderDelay);
  if (promoted_.port == 0 && std::chrono::abs(age) > kMaxMarkerAge) disarm();
}

bool WriteFence::is_over(std::span<const sentinel::Address> replicas, std::span<const sentinel::Hello> heard,
                         MonoTime now) {
  const auto is_replica = [&](const sentinel::Address& server) {
    return std::ranges::any_of(replicas,
                               [&](const auto& replica) { return server.is_same_endpoint(replica); });
  };
  if ((promoted_.port != 0 && is_replica(promoted_)) || (until_ && now >= *until_)) return true;
  if (std::ranges::count(heard, sentinel_id_, &sentinel::Hello::run_id) > 0) {
    sentinel_id_.clear();
    settled_at_ = std::max(settled_at_, now + kPromotionDelay);
  }
  return sentinel_id_.empty() && now >= settled_at_ && !candidates_.empty() &&
         std::ranges::all_of(candidates_, is_replica);
}

}  // namespace skein
