#include "manifest.h"

#include <algorithm>
#include <fstream>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/disk/new_file.h>

namespace skein {

namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;

constexpr std::string_view kManifestName = "manifest.json";
constexpr std::string_view kShardFilePrefix = "shard-";
constexpr int kManifestFormat = 1;
constexpr std::string_view kRedisManifestName = "nodes.json";
constexpr std::string_view kRedisFilePrefix = "redis-node-";

SlotBitmap every_slot() { return parse_slot_ranges("0-16383").value_or(SlotBitmap{}); }

// The readers below throw nlohmann's exceptions if a field is missing or has the wrong type.
Result<std::vector<BackupFile>> read_skein_manifest(const Json& manifest, const fs::path& directory) {
  if (manifest.at("format").get<int>() != kManifestFormat)
    return Error("its format needs a newer version of Skein");
  std::vector<BackupFile> files;
  for (const Json& shard : manifest.at("shards")) {
    const auto slots = parse_slot_ranges(shard.at("slots").get<std::string>());
    if (!slots) return Error("it has an invalid slot range");
    files.push_back({.path = directory / fs::path(shard.at("file").get<std::string>()).filename(),
                     .slots = *slots,
                     .bytes = shard.at("bytes").get<std::uint64_t>(),
                     .crc32c = shard.at("crc32c").get<std::uint32_t>()});
  }
  return files;
}

Result<std::vector<BackupFile>> read_redis_manifest(const Json& nodes, const fs::path& directory) {
  std::vector<BackupFile> files;
  for (const Json& node : nodes) {
    if (!node.at("replicate").is_null()) continue;
    BackupFile file{
        .path = directory /
                fs::path(fmt::format("{}{}-{}-{}.rdb", kRedisFilePrefix, node.at("host").get<std::string>(),
                                     node.at("port").get<int>(), node.at("name").get<std::string>()))
                    .filename()};
    if (node.contains("importing") || node.contains("migrating"))
      return Error(
          "slots were being migrated during the backup. To load all keys anyway, rename the files and remove nodes.json");
    for (const Json& range : node.at("slots")) {
      if (!add_slot_range(range.at(0).dump(), range.at(1).dump(), file.slots))
        return Error("it has an invalid slot range");
    }
    if (!file.slots.empty()) files.push_back(std::move(file));
  }
  return files;
}

template <typename Read>
Result<std::vector<BackupFile>> read_manifest(const fs::path& path, Read&& read) {
  std::ifstream stream(path);
  if (!stream) return Error("cannot read " + path.string());
  Result<std::vector<BackupFile>> files = Error("");
  try {
    files = read(Json::parse(stream), path.parent_path());
  } catch (const Json::exception& error) {
    return Error(fmt::format("{} is invalid: {}", path.string(),
                             quote(std::string_view(error.what()).substr(0, 200))));
  }
  if (!files) return files.error().within(path.string());
  SlotBitmap missing = every_slot();
  for (const BackupFile& file : *files) missing = missing - file.slots;
  if (missing.empty()) return files;
  return Error(fmt::format("the backup is incomplete: {} lists no file for slot {}", path.string(),
                           first_slot(missing).value));
}

}  // namespace

std::string name_of_shard_file(std::size_t shard) { return fmt::format("{}{}.rdb", kShardFilePrefix, shard); }

Result<void> write_manifest(const fs::path& directory, const std::vector<BackupFile>& files,
                            UnixMillis created) {
  Json manifest{{"format", kManifestFormat}, {"created", created.value / 1000}, {"shards", Json::array()}};
  for (const BackupFile& file : files) {
    manifest["shards"].push_back({{"file", file.path.filename().string()},
                                  {"node", file.node},
                                  {"slots", format_slot_ranges(file.slots)},
                                  {"keys", file.keys},
                                  {"bytes", file.bytes.value_or(0)},
                                  {"crc32c", file.crc32c.value_or(0)}});
  }
  const std::string path = (directory / kManifestName).string();
  auto out = NewFile::create(path + ".tmp", false);
  if (!out) return out.error();
  if (auto written = out->write(manifest.dump(2, ' ', false, Json::error_handler_t::replace) + "\n");
      !written)
    return written;
  return out->commit(path);
}

Result<std::vector<BackupFile>> find_backup_files(const fs::path& path) {
  std::error_code error;
  if (!fs::is_directory(path, error)) return std::vector{BackupFile{.path = path, .slots = every_slot()}};
  if (fs::exists(path / kManifestName, error))
    return read_manifest(path / kManifestName, read_skein_manifest);
  if (fs::exists(path / kRedisManifestName, error))
    return read_manifest(path / kRedisManifestName, read_redis_manifest);
  std::vector<BackupFile> files;
  for (fs::directory_iterator entry(path, error); !error && entry != fs::directory_iterator();
       entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    if (name.starts_with(kShardFilePrefix) || name.starts_with(kRedisFilePrefix)) {
      return Error(fmt::format("the backup is incomplete: {} has {} but no {}", path.string(), name,
                               name.starts_with(kShardFilePrefix) ? kManifestName : kRedisManifestName));
    }
    if (name.ends_with(".rdb")) files.push_back({.path = entry->path(), .slots = every_slot()});
  }
  if (error) return Error(fmt::format("cannot read {}: {}", path.string(), error.message()));
  if (files.empty())
    return Error(path.string() + " contains neither a manifest nor a file whose name ends in .rdb");
  std::ranges::sort(files, {}, &BackupFile::path);
  return files;
}

}  // namespace skein
