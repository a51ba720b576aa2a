#include "find_sources.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/append_only/manifest.h>
#include <skein/base/clock.h>
#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>

#include "content_checksum.h"
#include "file_input.h"

namespace skein {

namespace {

namespace fs = std::filesystem;

bool is_aof_manifest(std::string_view name) { return name.ends_with(".manifest"); }

bool is_part_of_aof(std::string_view name) {
  return name.ends_with(".base.rdb") || name.ends_with(".base.aof") || name.ends_with(".incr.aof");
}

Result<append_only::Manifest> read_aof_manifest(const fs::path& path) {
  const auto text = read_file_part(path, 0, backup::kMaxManifestBytes + 1);
  if (!text) return text.error();
  if (text->size() > backup::kMaxManifestBytes) return Error(path.string() + " is too large for a manifest");
  auto manifest = append_only::Manifest::parse({}, *text);
  if (!manifest) return manifest.error().within(path.string());
  return manifest;
}

// Returns whether the directory contains files of a multi-part AOF. A .manifest file counts only if it parses
// as an AOF manifest, because other backup tools use the same suffix.
bool is_aof_directory(const fs::path& path) {
  const auto names = list_directory(path);
  return names && std::ranges::any_of(*names, [&](const std::string& name) {
           return is_part_of_aof(name) || (is_aof_manifest(name) && read_aof_manifest(path / name));
         });
}

// Returns whether `path` might contain data that the user wants restored: it has a name such as dump.rdb.gz,
// is a directory with such a file, or cannot be inspected. The safety copies that Skein and skein-check-aof
// make (.kept-*, .before-fix) do not count.
bool may_hold_data(const fs::path& path, int levels = 3) {
  const std::string name = path.filename().string();
  const auto has = [&](std::string_view part) { return name.find(part) != std::string::npos; };
  if (has(".kept-") || has(".before-fix")) return false;
  std::error_code error;
  if (!fs::is_directory(path, error)) {
    const fs::path extension = path.extension();
    const bool is_archive =
        std::ranges::any_of(std::array{".gz", ".tgz", ".tar", ".zip", ".zst", ".xz", ".bz2", ".lz4"},
                            [&](const char* suffix) { return extension == suffix; });
    return error || extension == ".rdb" || extension == ".aof" || (is_archive && !has("log"));
  }
  if (levels == 0) return false;
  const auto names = list_directory(path);
  return !names || std::ranges::any_of(*names, [&](const std::string& inner) {
    return may_hold_data(path / inner, levels - 1);
  });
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

class SourceFinder {
 public:
  SourceFinder(std::vector<RestoreSource>& sources, const RestoreOptions& options)
      : sources_(sources),
        completeness_(options.completeness),
        config_(options.config),
        needs_aof_(options.before_last_flush) {}

  Result<void> add(const fs::path& path) {
    std::error_code error;
    if (!fs::is_directory(path, error)) return add_file(path);
    if (fs::exists(path / backup::kManifestName, error))
      return add_backup(path / backup::kManifestName, backup::parse_manifest);
    if (fs::exists(path / backup::kRedisManifestName, error))
      return add_backup(path / backup::kRedisManifestName, backup::parse_redis_manifest);
    auto names = list_directory(path);
    if (!names) return names.error();
    if (!is_aof_directory(path)) return add_loose_files(path, *names);
    for (const std::string& name : *names) {
      if (is_aof_directory(path / name))
        return Error(fmt::format(
            "{} contains both an AOF and the AOF directory {}. Put their directories side by side, or name one manifest",
            path.string(), name));
    }
    std::erase_if(*names, [](const std::string& name) { return !is_aof_manifest(name); });
    if (names->empty()) return Error(fmt::format("the AOF is incomplete: {} has no manifest", path.string()));
    if (names->size() > 1)
      return Error(fmt::format("{} contains several AOFs. Name one of their manifests: {}", path.string(),
                               fmt::join(*names, ", ")));
    return add_aof(path / names->front());
  }

 private:
  Result<void> add_file(const fs::path& path) {
    if (path.filename() == backup::kManifestName) return add_backup(path, backup::parse_manifest);
    if (path.filename() == backup::kRedisManifestName) return add_backup(path, backup::parse_redis_manifest);
    if (is_aof_manifest(path.native())) return add_aof(path);
    if (is_part_of_aof(path.native())) {
      const std::string what =
          path.string() + " is only one file of an AOF. Name its directory to restore all of it";
      // Only warn for a base file in RDB format, because that file is a complete snapshot by itself.
      if (path.extension() == ".rdb") {
        print_warning(what);
      } else if (auto allowed = completeness_.note_missing(what); !allowed) {
        return allowed;
      }
    }
    sources_.emplace_back(path);
    return {};
  }

  Result<void> add_backup(const fs::path& path, Result<backup::Manifest> (*parse)(std::string_view)) {
    const auto text = read_file_part(path, 0, backup::kMaxManifestBytes + 1);
    if (!text) return text.error();
    const auto manifest = parse(*text);
    if (!manifest) return manifest.error().within(path.string());
    SlotBitmap missing = backup::every_slot();
    for (const backup::ShardFile& file : *manifest) {
      missing = missing - file.slots;
      sources_.emplace_back(path.parent_path(), file);
    }
    if (missing.empty()) {
      // Look for a shard file after the last listed one. --backup numbers its files without gaps, so such a
      // file exists only if a shard was removed from the manifest.
      const std::string next = backup::name_of_shard_file(manifest->size());
      std::error_code error;
      if (!fs::exists(path.parent_path() / next, error)) return {};
      return completeness_.note_missing(fmt::format("{} does not list all shards: it has {}, but {} exists",
                                                    path.string(), manifest->size(), next));
    }
    return completeness_.note_missing(
        fmt::format("the backup is incomplete: {} lists no file for slot {} and {} more", path.string(),
                    first_slot(missing).value, missing.count() - 1));
  }

  Result<void> note_unlisted_parts(const fs::path& path, const append_only::Manifest& manifest) {
    const auto names = list_directory(path.parent_path());
    if (!names) return names.error();
    const std::string prefix = path.stem().string() + ".";
    for (const std::string& name : *names) {
      std::error_code error;
      if (!name.starts_with(prefix) || manifest.names(name) ||
          !is_needed_part(manifest, name.substr(prefix.size())) ||
          fs::is_empty(path.parent_path() / name, error))
        continue;
      const std::string what =
          fmt::format("{} does not list {}, so that file is left out", path.string(), name);
      // Only warn if the manifest has a checksum, which proves that no line was removed. The unlisted file
      // probably comes from a rewrite that began after the manifest was copied.
      if (!manifest.lacks_checksum()) {
        print_warning(what);
      } else if (auto allowed = completeness_.note_missing(what); !allowed) {
        return allowed;
      }
    }
    return {};
  }

  Result<void> add_aof(const fs::path& path) {
    const auto manifest = read_aof_manifest(path);
    if (!manifest) return manifest.error();
    if (manifest->empty())
      return Error(fmt::format("the AOF is incomplete: {} lists no files", path.string()));
    if (auto allowed = note_unlisted_parts(path, *manifest); !allowed) return allowed;
    std::vector<std::string> paths;
    if (manifest->base()) paths.push_back(path.parent_path() / manifest->base()->name);
    for (const append_only::ListedFile& file : manifest->increments())
      paths.push_back(path.parent_path() / file.name);
    sources_.emplace_back(path, paths);
    std::error_code error;
    const std::uintmax_t size = fs::file_size(paths.back(), error);
    if (error || size >= manifest->closed_size()) return {};
    return completeness_.note_missing(
        fmt::format("the AOF is incomplete: {} is {} bytes shorter than when its server stopped",
                    paths.back(), manifest->closed_size() - size));
  }

  // Adds the directory's RDB files as sources, or its AOFs if there is no RDB file. With --before-last-flush,
  // the AOF is preferred if the directory looks like a server's data directory.
  Result<void> add_loose_files(const fs::path& directory, const std::vector<std::string>& names) {
    std::vector<fs::path> dumps;
    std::vector<fs::path> aofs;
    std::vector<fs::path> skipped;
    for (const std::string& name : names) {
      const bool is_ours = name.starts_with(backup::kShardFilePrefix);
      if (name.ends_with(".aof") || is_aof_directory(directory / name)) {
        aofs.push_back(directory / name);
      } else if (is_ours || name.starts_with(backup::kRedisFilePrefix)) {
        return Error(fmt::format("the backup is incomplete: {} has {} but no {}", directory.string(), name,
                                 is_ours ? backup::kManifestName : backup::kRedisManifestName));
      } else if (name.ends_with(".rdb")) {
        dumps.push_back(directory / name);
      } else if (may_hold_data(directory / name)) {
        skipped.push_back(directory / name);
      }
    }
    if (dumps.empty() && aofs.empty())
      return Error(directory.string() +
                   " contains neither a manifest, an AOF, nor a file whose name ends in .rdb");
    const bool is_data_directory =
        dumps.size() == 1 && aofs.size() <= 1 &&
        (dumps.front().filename() == "dump.rdb" ||
         (!aofs.empty() && aofs.front().filename().native().starts_with("appendonly")));
    if (needs_aof_ && is_data_directory && !aofs.empty()) dumps.clear();
    for (const fs::path& path : skipped) {
      const std::string what =
          path.string() +
          " may hold data, but is left out because it is not a readable RDB file or AOF directory. Unpack it or move it away";
      // If the directory has RDB files, a skipped file is usually an older copy and only gets a warning.
      // However, a file such as 2.rdb.gz without a matching 2.rdb is probably another shard, and counts as
      // missing data.
      const std::string name = path.filename();
      const std::size_t suffix = name.find(".rdb");
      const bool is_copy = is_data_directory || suffix == std::string::npos ||
                           std::ranges::count(dumps, directory / (name.substr(0, suffix) + ".rdb")) > 0;
      if (!dumps.empty() && is_copy) {
        print_warning(what);
      } else if (auto allowed = completeness_.note_missing(what); !allowed) {
        return allowed;
      }
    }
    for (const fs::path& dump : dumps) sources_.emplace_back(dump);
    if (!dumps.empty() && !aofs.empty()) return check_skipped_aofs(aofs, is_data_directory);
    for (const fs::path& aof : aofs) {
      if (auto added = add(aof); !added) return added;
    }
    return {};
  }

  // Checks that restoring only the RDB files in `sources_` loses nothing from the AOFs in `paths`. An AOF is
  // redundant if an RDB file has the same data, or if the same server saved its RDB file after the last write
  // to the AOF.
  Result<void> check_skipped_aofs(const std::vector<fs::path>& paths, bool is_data_directory) {
    const UnixMillis now = read_wall_clock();
    std::set<std::uint64_t> checksums;
    for (RestoreSource& dump : sources_) {
      // Ignore an unreadable RDB file here, because the restore reports the error when it verifies its
      // sources.
      if (const auto checksum = content_checksum(dump, config_, now)) checksums.insert(*checksum);
    }
    const auto is_redundant = [&](RestoreSource& aof) {
      if (is_data_directory && aof.was_last_written_before(sources_.front().summary().created)) return true;
      const auto checksum = content_checksum(aof, config_, now);
      return checksum && checksums.contains(*checksum);
    };
    for (const fs::path& path : paths) {
      Completeness strict(false);
      auto aofs = find_sources(path, {config_, false, strict});
      if (aofs && std::ranges::all_of(*aofs, is_redundant)) {
        fmt::print("Skipping the AOF {}, which is not newer than the RDB data\n", path.string());
      } else if (
          auto allowed = completeness_.note_missing(fmt::format(
              "the AOF {} may have writes that the RDB files lack. Name the AOF or the RDB file that you want, or move the other away",
              path.string()));
          !allowed) {
        return allowed;
      }
    }
    return {};
  }

  std::vector<RestoreSource>& sources_;
  Completeness& completeness_;
  const LoadedConfig& config_;
  bool needs_aof_;
};

}  // namespace

Result<std::vector<RestoreSource>> find_sources(const fs::path& path, const RestoreOptions& options) {
  std::vector<RestoreSource> sources;
  if (auto added = SourceFinder(sources, options).add(path); !added) return added.error();
  return sources;
}

}  // namespace skein
