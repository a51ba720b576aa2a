#include <skein/server/sentinel/resignation.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include <skein/disk/new_file.h>

namespace skein {

namespace {

namespace fs = std::filesystem;

// An older marker file is ignored, because by then clients have asked the Sentinels for the new primary.
constexpr seconds kCountsFor{60};

}  // namespace

// The file name includes the port, because several servers may share one `dir`.
std::string Resignation::place() const {
  return (fs::path(settings_.dir) / fmt::format(".resigned-{}", settings_.main_port())).string();
}

void Resignation::sign(const sentinel::Address& heir) {
  if (path_.empty()) path_ = place();
  heir_ = heir;
  auto file = NewFile::create(path_ + ".new", false);
  if (file && file->write(fmt::format("{} {}\n", heir.port, heir.host))) (void)file->commit(path_);
}

void Resignation::withdraw() {
  std::error_code none;
  if (is_signed()) fs::remove(path_, none);
  path_.clear();
  until_.reset();
}

void Resignation::load() {
  std::error_code none;
  const auto signed_at = fs::last_write_time(place(), none);
  if (none) return;
  path_ = place();
  std::ifstream(path_) >> heir_.port >> heir_.host;
  if (std::chrono::abs(fs::file_time_type::clock::now() - signed_at) > kCountsFor) withdraw();
}

bool Resignation::is_over(std::span<const sentinel::Address> replicas, MonoTime now) const {
  return (until_ && now >= *until_) ||
         std::any_of(replicas.begin(), replicas.end(),
                     [&](const auto& replica) { return heir_.port != 0 && heir_.is_same_place(replica); });
}

}  // namespace skein
