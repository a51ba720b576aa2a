#include "find_sources.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/append_only/manifest.h>
#include <skein/cluster/topology/slot_ranges.h>

#include "file_input.h"

namespace skein {

namespace {

namespace fs = std::filesystem;

bool is_aof_manifest(std::string_view name) { return name.ends_with(".manifest"); }

bool is_part_of_aof(std::string_view name) {
  return name.ends_with(".base.rdb") || name.ends_with(".base.aof") || name.ends_with(".incr.aof");
}

bool is_aof_directory(const fs::path& path) {
  const auto names = list_directory(path);
  return names &&
         (std::ranges::any_of(*names, is_aof_manifest) || std::ranges::any_of(*names, is_part_of_aof));
}

class SourceFinder {
 public:
  SourceFinder(std::vector<RestoreSource>& sources, Completeness& completeness)
      : sources_(sources), completeness_(completeness) {}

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
    std::erase_if(*names, [](const std::string& name) { return !is_aof_manifest(name); });
    if (names->empty()) return Error(fmt::format("the AOF is incomplete: {} has no manifest", path.string()));
    if (names->size() > 1)
      return Error(fmt::format("{} contains several AOFs. Name one of their manifests: {}", path.string(),
                               fmt::join(*names, ", ")));
    return add_aof(path / names->front());
  }

 private:
  Result<void> add_file(const fs::path& path) {
    if (is_aof_manifest(path.native())) return add_aof(path);
    if (is_part_of_aof(path.native())) {
      const std::string what =
          path.string() + " is only one file of an AOF. Name its directory to restore all of it";
      // A base in RDB format is also a snapshot in its own right.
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
      // --backup numbers its files without gaps, so this file exists only if a shard was removed from the
      // list.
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

  Result<void> add_aof(const fs::path& path) {
    const auto text = read_file_part(path, 0, backup::kMaxManifestBytes + 1);
    if (!text) return text.error();
    if (text->size() > backup::kMaxManifestBytes)
      return Error(path.string() + " is too large for a manifest");
    const auto manifest = append_only::Manifest::parse({}, *text);
    if (!manifest) return manifest.error().within(path.string());
    if (manifest->empty())
      return Error(fmt::format("the AOF is incomplete: {} lists no files", path.string()));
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

  // Adds the directory's RDB files, or its AOFs if it has none.
  Result<void> add_loose_files(const fs::path& directory, const std::vector<std::string>& names) {
    std::vector<fs::path> dumps;
    std::vector<fs::path> aofs;
    for (const std::string& name : names) {
      const bool is_ours = name.starts_with(backup::kShardFilePrefix);
      if (name.ends_with(".aof") || is_aof_directory(directory / name)) {
        aofs.push_back(directory / name);
      } else if (is_ours || name.starts_with(backup::kRedisFilePrefix)) {
        return Error(fmt::format("the backup is incomplete: {} has {} but no {}", directory.string(), name,
                                 is_ours ? backup::kManifestName : backup::kRedisManifestName));
      } else if (name.ends_with(".rdb")) {
        dumps.push_back(directory / name);
      }
    }
    if (dumps.empty() && aofs.empty())
      return Error(directory.string() +
                   " contains neither a manifest, an AOF, nor a file whose name ends in .rdb");
    for (const fs::path& dump : dumps) sources_.emplace_back(dump);
    for (const fs::path& aof : aofs) {
      if (!dumps.empty()) {
        print_warning(fmt::format(
            "only the RDB files are restored, but the AOF {} may be newer. Name it to restore it instead",
            aof.string()));
      } else if (auto added = add(aof); !added) {
        return added;
      }
    }
    return {};
  }

  std::vector<RestoreSource>& sources_;
  Completeness& completeness_;
};

}  // namespace

Result<std::vector<RestoreSource>> find_sources(const fs::path& path, Completeness& completeness) {
  std::vector<RestoreSource> sources;
  if (auto added = SourceFinder(sources, completeness).add(path); !added) return added.error();
  return sources;
}

}  // namespace skein
