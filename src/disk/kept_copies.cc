#include <skein/disk/kept_copies.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <map>

#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>

#include <skein/disk/directory_sync.h>

#include <skein/disk/file_mode.h>
#include <skein/disk/system_error.h>

namespace skein {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view kMark = ".kept-";
// The maximum number of directory entries to scan, so that a huge directory does not stall the server.
constexpr int kMaxScannedFiles = 200'000;
constexpr std::string_view kTimeForm = "dddddddd-dddddd";

std::size_t max_copies_of(CopyKind kind) {
  // Placed files have a limit only because a script may put one in place at every start.
  if (kind == CopyKind::kPlacedFile) return 8;
  return kind == CopyKind::kTail ? 1 : 2;
}

bool is_time(std::string_view text) {
  return text.size() == kTimeForm.size() &&
         std::equal(text.begin(), text.end(), kTimeForm.begin(),
                    [](char c, char form) { return form == 'd' ? c >= '0' && c <= '9' : c == form; });
}

UnixMillis time_of_copy(const std::string& name) {
  std::tm utc{};
  ::strptime(name.c_str() + name.rfind(kMark) + kMark.size(), "%Y%m%d-%H%M%S", &utc);
  return {std::int64_t{::timegm(&utc)} * 1000};
}

// Returns whether `rest` is empty or the suffix of an AOF file. Files with other suffixes were named by the
// operator, and must not be deleted with the copy.
bool is_copy_suffix(std::string_view rest) {
  return rest.empty() ||
         (rest.starts_with('.') && (rest.ends_with(".manifest") || rest.ends_with(".base.rdb") ||
                                    rest.ends_with(".base.aof") || rest.ends_with(".incr.aof")));
}

template <typename Act>
void for_each_part(const std::string& path, Act&& act) {
  const fs::path file(path);
  const std::string name = file.filename().string();
  std::error_code failed;
  const fs::path directory = file.has_parent_path() ? file.parent_path() : fs::path(".");
  int left = kMaxScannedFiles;
  for (fs::directory_iterator entry(directory, failed), end; !failed && entry != end && left > 0;
       entry.increment(failed), --left) {
    const std::string found = entry->path().filename().string();
    if (const std::string_view copy = copy_of(found, name); !copy.empty()) act(copy, *entry);
  }
}

// Copies the contents, because a bind-mounted file can be neither hard-linked nor renamed.
Result<void> copy_mounted(const std::string& path, const std::string& copy) {
  std::error_code failed;
  fs::copy_file(path, copy, failed);
  limit_mode(copy);
  Result<void> done = failed ? Error(failed.message()) : sync_content(copy);
  if (!done) fs::remove(copy, failed);
  return done;
}

}  // namespace

std::string name_of_copy(std::string_view file, UnixMillis now) {
  const std::time_t time = now.value / 1000;
  std::tm utc{};
  ::gmtime_r(&time, &utc);
  return fmt::format("{}{}{:04}{:02}{:02}-{:02}{:02}{:02}", file, kMark, utc.tm_year + 1900, utc.tm_mon + 1,
                     utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec);
}

std::string_view copy_of(std::string_view name, std::string_view file) {
  const std::size_t size = file.size() + kMark.size() + kTimeForm.size();
  const bool is_copy = !file.empty() && name.size() >= size && name.starts_with(file) &&
                       name.substr(file.size()).starts_with(kMark) &&
                       is_time(name.substr(file.size() + kMark.size(), kTimeForm.size()));
  if (!is_copy) return {};
  const std::string_view copy = name.substr(0, name.find('.', size));
  return copy.substr(size) == suffix_of(kind_of_copy(copy)) && is_copy_suffix(name.substr(copy.size()))
             ? copy
             : std::string_view();
}

std::vector<KeptCopy> choose_copies_to_delete(std::vector<KeptCopy> copies, CopyKind kind) {
  std::erase_if(copies, [&](const KeptCopy& copy) { return kind_of_copy(copy.name) != kind; });
  if (copies.size() <= max_copies_of(kind)) return {};
  copies.pop_back();
  for (std::size_t kept = 1; kept < max_copies_of(kind); ++kept)
    copies.erase(std::ranges::max_element(copies, {}, &KeptCopy::bytes));
  return copies;
}

std::vector<KeptCopy> find_copies(const std::string& path) {
  std::map<std::string, std::uint64_t, std::less<>> found;
  for_each_part(path, [&](std::string_view copy, const fs::directory_entry& part) {
    std::error_code gone;
    const std::uintmax_t bytes = part.file_size(gone);
    found[std::string(copy)] += gone ? 0 : bytes;
  });
  std::vector<KeptCopy> copies;
  copies.reserve(found.size());
  for (auto& [name, bytes] : found) copies.push_back({name, bytes});
  return copies;
}

std::string new_copy_name(const std::string& path, UnixMillis now, CopyKind kind) {
  const std::vector<KeptCopy> copies = find_copies(path);
  const std::string file = fs::path(path).filename().string();
  std::string name = name_of_copy(file, now);
  if (copies.empty() || name > copies.back().name) return name.append(suffix_of(kind));
  // A copy was already made in this second, or the clock went back. The new name must still sort last, or the
  // copy could be deleted as an old one.
  return name_of_copy(file, time_of_copy(copies.back().name) + std::chrono::seconds{1})
      .append(suffix_of(kind));
}

void limit_copies(const std::string& path, CopyKind kind) {
  for (const KeptCopy& copy : choose_copies_to_delete(find_copies(path), kind))
    delete_copy(fs::path(path).replace_filename(copy.name));
}

void delete_copy(const std::string& copy) {
  const std::string name = fs::path(copy).filename();
  std::vector<fs::path> parts;
  for_each_part(copy.substr(0, copy.rfind(kMark)),
                [&](std::string_view found, const fs::directory_entry& part) {
                  if (found == name) parts.push_back(part.path());
                });
  std::error_code ignored;
  for (const fs::path& part : parts) fs::remove(part, ignored);
}

Result<std::optional<std::string>> keep_copy(const std::string& path, UnixMillis now, CopyKind kind) {
  struct stat info{};
  if (::lstat(path.c_str(), &info) != 0 || !S_ISREG(info.st_mode) || info.st_size == 0)
    return std::optional<std::string>();
  const fs::path directory = fs::path(path).parent_path();
  std::error_code gone;
  for (const KeptCopy& copy : find_copies(path)) {
    if (kind_of_copy(copy.name) >= kind && fs::equivalent(directory / copy.name, path, gone))
      return std::optional((directory / copy.name).string());
  }
  const std::string copy = (directory / new_copy_name(path, now, kind)).string();
  if (::link(path.c_str(), copy.c_str()) != 0 && ::rename(path.c_str(), copy.c_str()) != 0) {
    const auto copied = errno == EBUSY ? copy_mounted(path, copy) : system_error("rename");
    if (!copied) return copied.error().within(copy);
  }
  // Fsync the directory before the caller replaces the original file. Otherwise a power failure could lose
  // both the original and the copy.
  if (auto synced = sync_folder_of(path); !synced) return synced.error();
  limit_copies(path, kind);
  return std::optional(copy);
}

}  // namespace skein
