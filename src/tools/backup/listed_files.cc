#include "listed_files.h"

#include <fmt/format.h>

#include <skein/append_only/manifest.h>
#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/server/append_only/changed_files.h>

#include "file_input.h"

namespace skein {

namespace {

namespace fs = std::filesystem;

Result<append_only::Manifest> read_aof_manifest(const fs::path& path) {
  const auto text = read_file_part(path, 0, backup::kMaxManifestBytes + 1);
  if (!text) return text.error();
  if (text->size() > backup::kMaxManifestBytes) return Error(path.string() + " is too large for a manifest");
  auto manifest = append_only::Manifest::parse({}, *text);
  if (!manifest) return manifest.error().within(path.string());
  return manifest;
}

// Returns whether an AOF file that the manifest does not list has data that the listed files lack. `suffix`
// is the end of the file's name, such as "3.incr.aof". Not every unlisted file is needed, because a crash
// during a rewrite can leave redundant files.
bool is_needed_part(const append_only::Manifest& manifest, std::string_view suffix) {
  const auto seq = parse_int64(take_until('.', suffix));
  if (!seq) return false;
  if (suffix == "base.rdb" || suffix == "base.aof") return !manifest.base();
  return suffix == "incr.aof" && (manifest.increments().empty() || *seq > manifest.increments().back().seq);
}

Result<ReplayReport> find_unlisted_parts(const fs::path& path, const append_only::Manifest& manifest) {
  const auto names = list_directory(path.parent_path());
  if (!names) return names.error();
  ReplayReport report;
  const std::string prefix = path.stem().string() + ".";
  for (const std::string& name : *names) {
    std::error_code error;
    if (!name.starts_with(prefix) || manifest.names(name) ||
        !is_needed_part(manifest, name.substr(prefix.size())) ||
        fs::is_empty(path.parent_path() / name, error))
      continue;
    // Only warn if the manifest has a checksum, which proves that no line was removed. The unlisted file
    // probably comes from a rewrite that began after the manifest was copied.
    (manifest.lacks_checksum() ? report.losses : report.warnings)
        .push_back(fmt::format("{} does not list {}, so that file is left out", path.string(), name));
  }
  return report;
}

}  // namespace

bool is_aof_manifest(const fs::path& path) {
  return path.extension() == ".manifest" && read_aof_manifest(path);
}

Result<FoundFile> list_aof(const fs::path& path, FoundFile::Intent intent) {
  const auto manifest = read_aof_manifest(path);
  if (!manifest) return manifest.error();
  if (manifest->empty()) return Error(fmt::format("the AOF is incomplete: {} lists no files", path.string()));
  auto omissions = find_unlisted_parts(path, *manifest);
  if (!omissions) return omissions.error();
  std::vector<std::string> paths;
  if (manifest->base()) paths.push_back(path.parent_path() / manifest->base()->name);
  for (const append_only::ListedFile& file : manifest->increments())
    paths.push_back(path.parent_path() / file.name);
  std::error_code error;
  const std::uintmax_t size = fs::file_size(paths.back(), error);
  if (!error && size < manifest->closed_size())
    omissions->losses.push_back(
        fmt::format("the AOF is incomplete: {} is {} bytes shorter than when its server stopped",
                    paths.back(), manifest->closed_size() - size));
  const std::vector<ChangedFile> changed = find_changed_files(path.parent_path() / "", *manifest);
  for (const ChangedFile& file : changed) {
    const bool is_shorter = file.size == 0 || file.size < file.recorded_size;
    (is_shorter ? omissions->losses : omissions->warnings)
        .push_back("the AOF has changed: " + file.describe());
  }
  return FoundFile{.path = path,
                   .intent = intent,
                   .source = RestoreSource(path, paths, !manifest->lacks_checksum() && changed.empty()),
                   .omissions = std::move(*omissions),
                   .parts = paths};
}

Result<std::vector<FoundFile>> list_backup(const fs::path& path, FoundFile::Intent intent) {
  const auto text = read_file_part(path, 0, backup::kMaxManifestBytes + 1);
  if (!text) return text.error();
  const auto manifest = path.filename() == backup::kManifestName ? backup::parse_manifest(*text)
                                                                 : backup::parse_redis_manifest(*text);
  if (!manifest) return manifest.error().within(path.string());
  SlotBitmap missing = backup::every_slot();
  for (const backup::ShardFile& file : *manifest) missing = missing - file.slots;
  // --backup numbers its files without gaps, so this file exists only if a shard was removed from the
  // manifest.
  const std::string next = backup::name_of_shard_file(manifest->size());
  ReplayReport omissions;
  if (!missing.empty()) {
    omissions.losses.push_back(
        fmt::format("the backup is incomplete: {} lists no file for slot {} and {} more", path.string(),
                    first_slot(missing).value, missing.count() - 1));
  } else if (std::error_code error; fs::exists(path.parent_path() / next, error)) {
    omissions.losses.push_back(fmt::format("{} does not list all shards: it has {}, but {} exists",
                                           path.string(), manifest->size(), next));
  }
  std::vector<FoundFile> files{{.path = path, .note = "the manifest of a backup"}};
  for (const backup::ShardFile& file : *manifest) {
    files.push_back({.path = path.parent_path() / file.name,
                     .intent = intent,
                     .source = RestoreSource(path.parent_path(), file),
                     .omissions = omissions,
                     .backup = path});
  }
  return files;
}

}  // namespace skein
