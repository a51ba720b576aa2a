#include <skein/server/sentinel/write_fence.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include <skein/disk/new_file.h>

namespace skein {

namespace {

namespace fs = std::filesystem;

// A marker file older than this is ignored, because by then clients have asked the Sentinels for the new
// primary.
constexpr seconds kMaxMarkerAge{60};

}  // namespace

// The file name includes the port, because several servers may share one `dir`.
std::string WriteFence::file_path() const {
  return (fs::path(settings_.dir) / fmt::format(".resigned-{}", settings_.main_port())).string();
}

void WriteFence::arm(const sentinel::Address& promoted) {
  if (path_.empty()) path_ = file_path();
  promoted_ = promoted;
  auto file = NewFile::create(path_ + ".new", false);
  if (file && file->write(fmt::format("{} {}\n", promoted.port, promoted.host))) (void)file->commit(path_);
}

void WriteFence::disarm() {
  std::error_code none;
  if (is_armed()) fs::remove(path_, none);
  path_.clear();
  until_.reset();
}

void WriteFence::load() {
  std::error_code none;
  const auto armed_at = fs::last_write_time(file_path(), none);
  if (none) return;
  path_ = file_path();
  std::ifstream(path_) >> promoted_.port >> promoted_.host;
  if (std::chrono::abs(fs::file_time_type::clock::now() - armed_at) > kMaxMarkerAge) disarm();
}

bool WriteFence::is_over(std::span<const sentinel::Address> replicas, MonoTime now) const {
  return (until_ && now >= *until_) ||
         std::any_of(replicas.begin(), replicas.end(), [&](const auto& replica) {
           return promoted_.port != 0 && promoted_.is_same_endpoint(replica);
         });
}

}  // namespace skein
