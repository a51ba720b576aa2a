#include <skein/server/replication/oldest_peer_file.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <fstream>
#include <iomanip>
#include <utility>

#include <fmt/format.h>

#include <skein/disk/new_file.h>

namespace skein {

// The file name includes the port, because several servers may share one `dir`.
std::string OldestPeerFile::file_path() const {
  return (std::filesystem::path(settings_.dir) / fmt::format(".oldest-peer-{}", settings_.main_port()))
      .string();
}

void OldestPeerFile::load() {
  constexpr int kLongestWord = 300;
  std::error_code none;
  if (!std::filesystem::is_regular_file(file_path(), none)) return;
  path_ = file_path();
  std::string word;
  std::ifstream(path_) >> std::setw(kLongestWord) >> word >> std::setw(kLongestWord) >> by_;
  age_ = word == name_of(PeerAge::kRedis62) ? PeerAge::kRedis62 : PeerAge::kRedis70;
  const auto is_shown = [](char c) { return std::isgraph(static_cast<unsigned char>(c)) != 0; };
  if (by_.empty() || !std::all_of(by_.begin(), by_.end(), is_shown)) by_ = "?";
}

Result<void> OldestPeerFile::write(PeerAge age, std::string by) {
  age_ = age;
  by_ = std::move(by);
  const std::string before = std::exchange(path_, file_path());
  auto file = NewFile::create(path_ + ".new", false);
  if (!file) return file.error();
  if (auto written = file->write(fmt::format("{} {}\n", name_of(age_), by_)); !written) return written;
  if (auto committed = file->commit(path_); !committed) return committed;
  std::error_code none;
  if (!before.empty() && before != path_) std::filesystem::remove(before, none);
  return {};
}

Result<void> OldestPeerFile::follow_settings() {
  if (path_.empty() || path_ == file_path()) return {};
  return write(age_, by_);
}

Result<void> OldestPeerFile::remove() {
  age_ = PeerAge::kCurrent;
  by_.clear();
  const std::string path = std::exchange(path_, {});
  std::error_code error;
  std::filesystem::remove(path, error);
  if (error) return Error(error.message()).within(path);
  return {};
}

}  // namespace skein
