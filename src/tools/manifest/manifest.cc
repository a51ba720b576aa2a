#include <skein/tools/manifest/manifest.h>

#include <set>
#include <utility>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>

namespace skein::backup {

namespace {

using Json = nlohmann::json;

constexpr int kManifestFormat = 1;

struct NumberField {
  const char* name;
  std::optional<std::uint64_t> ShardFile::*member;
  bool is_required;
};
constexpr NumberField kNumberFields[] = {{"keys", &ShardFile::keys, false},
                                         {"foreign_keys", &ShardFile::foreign_keys, false},
                                         {"bytes", &ShardFile::bytes, true},
                                         {"crc32c", &ShardFile::crc32c, true}};

bool is_nested_too_deeply(std::string_view text) {
  int depth = 0;
  bool in_string = false;
  for (std::size_t at = 0; at < text.size() && depth <= kMaxManifestDepth; ++at) {
    const char c = text[at];
    if (c == '"') in_string = !in_string;
    if (c == '\\') ++at;
    if (!in_string && (c == '[' || c == '{')) ++depth;
    if (!in_string && (c == ']' || c == '}')) --depth;
  }
  return depth > kMaxManifestDepth;
}

// Collects a manifest's files, and rejects duplicate names and slots. Stopping at the first duplicate slot
// also limits the number of slot ranges that a malformed manifest can make this class parse.
class FileList {
 public:
  Result<void> add(ShardFile file, std::string_view ranges) {
    file.name.erase(0, file.name.rfind('/') + 1);
    if (file.name.empty() || file.name.find('\0') != std::string::npos)
      return Error("a file name is invalid");
    if (!names_.insert(file.name).second)
      return Error(fmt::format("it lists {} twice", quote(file.name.substr(0, 200))));
    do {
      const auto slots = parse_slot_ranges(take_until(',', ranges));
      if (!slots || slots->empty()) return Error("it has an invalid slot range");
      if (const SlotBitmap twice = covered_ & *slots; !twice.empty())
        return Error(fmt::format("it lists slot {} twice", first_slot(twice).value));
      covered_ = covered_ | *slots;
      file.slots = file.slots | *slots;
    } while (!ranges.empty());
    files_.push_back(std::move(file));
    return {};
  }

  Result<Manifest> finish() {
    if (files_.empty()) return Error("it lists no files");
    return std::move(files_);
  }

 private:
  Manifest files_;
  std::set<std::string> names_;
  SlotBitmap covered_;
};

// The readers below throw nlohmann's exceptions if a field is missing or has the wrong type.
Result<Manifest> read_skein_manifest(const Json& manifest) {
  if (!manifest.at("format").is_number_unsigned()) return Error("its format is invalid");
  if (manifest.at("format") != kManifestFormat) return Error("its format needs a newer version of Skein");
  FileList files;
  for (const Json& shard : manifest.at("shards")) {
    ShardFile file;
    file.name = shard.at("file").get<std::string>();
    file.node = shard.value("node", "");
    for (const NumberField& field : kNumberFields) {
      if (!field.is_required && !shard.contains(field.name)) continue;
      if (!shard.at(field.name).is_number_unsigned())
        return Error(fmt::format("its field {} is invalid", field.name));
      file.*field.member = shard.at(field.name).get<std::uint64_t>();
    }
    if (auto added = files.add(std::move(file), shard.at("slots").get<std::string>()); !added)
      return added.error();
  }
  return files.finish();
}

Result<Manifest> read_redis_manifest(const Json& nodes) {
  FileList files;
  for (const Json& node : nodes) {
    if (!node.at("replicate").is_null()) continue;
    if (node.contains("importing") || node.contains("migrating"))
      return Error(
          "slots were being migrated during the backup. To load all keys anyway, rename the files and remove nodes.json");
    std::string ranges;
    for (const Json& range : node.at("slots"))
      ranges += fmt::format("{}-{},", range.at(0).dump(), range.at(1).dump());
    if (ranges.empty()) continue;
    const std::string name =
        fmt::format("{}{}-{}-{}.rdb", kRedisFilePrefix, node.at("host").get<std::string>(),
                    node.at("port").dump(), node.at("name").get<std::string>());
    if (auto added = files.add({.name = name}, ranges); !added) return added.error();
  }
  return files.finish();
}

Result<Manifest> parse_with(Result<Manifest> (*read)(const Json&), std::string_view text) {
  if (text.size() > kMaxManifestBytes)
    return Error(fmt::format("it is larger than {} MiB", kMaxManifestBytes >> 20));
  if (is_nested_too_deeply(text))
    return Error(fmt::format("it is nested more than {} levels deep", kMaxManifestDepth));
  try {
    return read(Json::parse(text));
  } catch (const Json::exception& error) {
    return Error("it is invalid: " + quote(std::string_view(error.what()).substr(0, 200)));
  }
}

}  // namespace

SlotBitmap every_slot() { return parse_slot_ranges("0-16383").value_or(SlotBitmap{}); }

std::string name_of_shard_file(std::size_t shard) { return fmt::format("{}{}.rdb", kShardFilePrefix, shard); }

std::string encode_manifest(const Manifest& manifest, UnixMillis created) {
  using Ordered = nlohmann::ordered_json;
  Ordered root{{"format", kManifestFormat}, {"created", created.value / 1000}, {"shards", Ordered::array()}};
  for (const ShardFile& file : manifest) {
    Ordered shard{{"file", file.name}, {"node", file.node}, {"slots", format_slot_ranges(file.slots)}};
    for (const NumberField& field : kNumberFields) {
      if (const auto& number = file.*field.member) shard[field.name] = *number;
    }
    root["shards"].push_back(std::move(shard));
  }
  return root.dump(2, ' ', false, Ordered::error_handler_t::replace) + "\n";
}

Result<Manifest> parse_manifest(std::string_view text) { return parse_with(read_skein_manifest, text); }

Result<Manifest> parse_redis_manifest(std::string_view text) { return parse_with(read_redis_manifest, text); }

}  // namespace skein::backup
