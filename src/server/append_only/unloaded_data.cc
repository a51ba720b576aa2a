#include <skein/server/append_only/unloaded_data.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <skein/append_only/manifest.h>
#include <skein/base/text.h>
#include <skein/config/settings.h>
#include <skein/disk/file_reader.h>
#include <skein/persist/rdb_loader.h>
#include <skein/server/append_only/command_file.h>

namespace skein {

namespace {

namespace fs = std::filesystem;

// These limits keep the search for unloaded data files from delaying startup. kMaxFound paths are enough for
// the warning. A directory with more than kMaxEntries entries is evidently shared with other programs.
constexpr std::size_t kMaxFound = 5;
constexpr int kMaxEntries = 5000;

// Returns whether the RDB file may contain keys. Reading the start of the file is enough, because the first
// key directly follows the header fields.
bool snapshot_has_data(const std::string& path) {
  constexpr std::size_t kFirst = 256UL * 1024;
  std::ifstream file(path, std::ios::binary);
  std::string bytes(kFirst, '\0');
  file.read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
  bytes.resize(static_cast<std::size_t>(file.gcount()));
  if (!begins_as_snapshot(bytes)) return false;
  RdbLoader loader(nullptr, {.drop_expired = false, .verify_checksum = false, .may_go_on = true});
  const bool is_valid = loader.feed(bytes).has_value();
  return !is_valid || !loader.is_complete() || loader.loaded() > 0 || loader.offset() < bytes.size();
}

bool log_has_data(const std::string& path) {
  auto file = CommandFile::open(path, 0);
  bool found = false;
  if (!file) return false;
  (void)file->step([&](const Arguments& words) {
    found = found || (!words.empty() && !equals_ignore_case(words[0], "select"));
  });
  return found;
}

bool has_data(const std::string& path) {
  return begins_with_snapshot(path) ? snapshot_has_data(path) : log_has_data(path);
}

bool manifest_has_data(const fs::path& path) {
  if (!check_state_file_size(path.string())) return false;
  std::ifstream file(path, std::ios::binary);
  std::ostringstream text;
  text << file.rdbuf();
  const auto manifest = append_only::Manifest::parse("", text.str());
  if (!manifest) return false;
  const fs::path folder = path.parent_path();
  if (manifest->base() && has_data(folder / manifest->base()->name)) return true;
  return std::any_of(manifest->increments().begin(), manifest->increments().end(),
                     [&](const append_only::ListedFile& one) { return log_has_data(folder / one.name); });
}

bool is_data(const fs::path& path, const Settings& settings) {
  const std::string name = path.filename().string();
  std::error_code unknown;
  // Skip the copies that Skein preserved deliberately, because they have already been reported.
  if (name.find(".kept-") != std::string::npos || !fs::is_regular_file(path, unknown)) return false;
  if (name.ends_with(".manifest")) return manifest_has_data(path);
  if (name.ends_with(".rdb") || name == settings.dbfilename) return snapshot_has_data(path);
  return (name.ends_with(".aof") || name == settings.appendfilename) && has_data(path);
}

// Visits at most `left` directory entries, and decrements `left` for each.
template <typename Visit>
void visit_directory(const fs::path& folder, int& left, Visit&& visit) {
  std::error_code failed;
  for (fs::directory_iterator entry(folder, failed), end; !failed && entry != end && left > 0;
       entry.increment(failed)) {
    --left;
    visit(*entry);
  }
}

}  // namespace

std::vector<std::string> find_unloaded_data(const Settings& settings, const std::string& dump) {
  const fs::path dir = settings.dir.empty() ? "." : settings.dir;
  const fs::path manifest = dir / settings.appenddirname / (settings.appendfilename + ".manifest");
  std::vector<std::string> found;
  int left = kMaxEntries;
  const auto inspect = [&](const fs::path& path) {
    std::error_code unknown;
    const bool was_loaded = fs::equivalent(path, dump, unknown) ||
                            (settings.appendonly && fs::equivalent(path, manifest, unknown));
    if (!was_loaded && found.size() < kMaxFound && is_data(path, settings)) found.push_back(path.string());
  };
  visit_directory(dir, left, [&](const fs::directory_entry& entry) {
    std::error_code unknown;
    if (!entry.is_directory(unknown)) return inspect(entry.path());
    // In a subdirectory, check only manifests, because they list the AOF files that are in use.
    visit_directory(entry.path(), left, [&](const fs::directory_entry& inner) {
      if (inner.path().extension() == ".manifest") inspect(inner.path());
    });
  });
  std::sort(found.begin(), found.end());
  return found;
}

}  // namespace skein
