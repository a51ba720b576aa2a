#include "find_sources.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/disk/leftovers.h>

#include "file_input.h"
#include "listed_files.h"

namespace skein {

namespace {

namespace fs = std::filesystem;

bool name_has(const fs::path& path, std::string_view part) {
  return path.filename().native().find(part) != std::string::npos;
}

bool is_kept_copy(const fs::path& path) {
  return name_has(path, ".kept-") || name_has(path, ".before-fix") || name_has(path, ".torn") ||
         name_has(path, ".retired");
}

bool is_marked_broken(const fs::path& path) {
  return path.extension() == ".broken" || path.extension() == ".bad" || path.extension() == ".corrupt";
}

bool is_temporary_file(const fs::path& path) {
  return writer_of_unfinished(path.filename().native()) || name_has(path, "temp-rewriteaof-") ||
         path.extension() == ".tmp";
}

// macOS stores the attributes of dump.rdb as ._dump.rdb in archives and on other file systems.
bool is_attribute_file(const fs::path& path) { return path.filename().native().starts_with("._"); }

bool is_part_of_aof(std::string_view name) {
  return name.ends_with(".base.rdb") || name.ends_with(".base.aof") || name.ends_with(".incr.aof");
}

bool is_aof_directory(const fs::path& path) {
  const auto names = list_directory(path);
  return names && std::ranges::any_of(*names, [&](const std::string& name) {
           return is_part_of_aof(name) || is_aof_manifest(path / name);
         });
}

bool has_data_suffix(const fs::path& path) {
  return path.extension() == ".rdb" || path.extension() == ".aof";
}

bool begins_as_aof(std::string_view head) {
  if (head.starts_with("#SKEIN:") || head.starts_with("#TS:")) return true;
  const std::size_t end = head.find_first_not_of("0123456789", 1);
  return head.starts_with('*') && end != std::string_view::npos && head.substr(end).starts_with("\r\n$");
}

bool is_archive(const fs::path& path, std::string_view head) {
  struct Format {
    std::string_view suffix;
    std::string_view magic;
    std::size_t offset = 0;
  };
  static constexpr Format kArchives[] = {
      {".gz", "\x1f\x8b"},          {".tgz", "\x1f\x8b"}, {".tar", "ustar", 257}, {".zip", "PK\3\4"},
      {".zst", "\x28\xb5\x2f\xfd"}, {".xz", "\3757zXZ"},  {".bz2", "BZh"},        {".lz4", "\4\"M\x18"}};
  return std::ranges::any_of(kArchives, [&](const Format& format) {
    return path.extension() == format.suffix ||
           head.substr(std::min(format.offset, head.size())).starts_with(format.magic);
  });
}

// The entries of a directory whose names say that they are data.
struct NamedData {
  std::vector<fs::path> dumps;
  std::vector<fs::path> aofs;

  NamedData(const fs::path& directory, const std::vector<std::string>& names) {
    for (const std::string& name : names) {
      if (is_temporary_file(name) || is_attribute_file(name) || is_part_of_aof(name) ||
          is_marked_broken(name))
        continue;
      if (name.ends_with(".aof") || is_aof_directory(directory / name)) {
        aofs.push_back(directory / name);
      } else if (name.ends_with(".rdb")) {
        dumps.push_back(directory / name);
      }
    }
  }

  [[nodiscard]] bool is_of_one_server() const {
    return dumps.size() == 1 && aofs.size() <= 1 &&
           (dumps.front().filename() == "dump.rdb" ||
            (!aofs.empty() && aofs.front().filename().native().starts_with("appendonly")));
  }
};

class SourceFinder {
 public:
  using Intent = FoundFile::Intent;

  explicit SourceFinder(bool before_last_flush) : needs_aof_(before_last_flush) {}

  Result<std::vector<FoundFile>> run(const fs::path& path) {
    std::error_code error;
    const auto added =
        fs::is_directory(path, error) ? add_directory(path, Intent::kNamed) : add_named_file(path);
    if (!added) return added.error();
    std::ranges::sort(found_, {}, &FoundFile::path);
    return std::move(found_);
  }

 private:
  static constexpr std::string_view kNoData = "not a data file";

  Result<void> list_only(const fs::path& path, std::string_view what) {
    found_.push_back({.path = path, .note = std::string(what)});
    return {};
  }

  Result<void> add_named_file(const fs::path& path) {
    if (path.filename() == backup::kManifestName || path.filename() == backup::kRedisManifestName)
      return add_backup(path, Intent::kNamed);
    if (path.extension() == ".manifest") return add_aof(path, Intent::kNamed);
    if (auto added = add_file(path, Intent::kNamed); !added || !is_part_of_aof(path.native())) return added;
    // Only warn for a base file in RDB format, because that file is a complete snapshot by itself.
    ReplayReport& omissions = found_.back().omissions;
    (path.extension() == ".rdb" ? omissions.warnings : omissions.losses)
        .push_back(path.string() + " is only one file of an AOF. Name its directory to restore all of it");
    return {};
  }

  Result<void> add_backup(const fs::path& path, Intent intent) {
    auto files = list_backup(path, intent);
    if (!files) return files.error();
    for (FoundFile& file : *files) {
      listed_.insert(file.path);
      found_.push_back(std::move(file));
    }
    return {};
  }

  Result<void> add_aof(const fs::path& path, Intent intent) {
    listed_.insert(path);
    auto aof = list_aof(path, intent);
    if (!aof) return aof.error();
    listed_.insert(aof->parts.begin(), aof->parts.end());
    found_.push_back(std::move(*aof));
    return {};
  }

  Result<void> add_file(const fs::path& path, Intent intent) {
    const bool is_named = intent == Intent::kNamed;
    if (!is_named && (name_has(path, ".incr") || name_has(path, ".base.")))
      return list_only(path, "a file of an AOF that the manifest does not list");
    if (std::error_code error; !is_named && fs::is_other(path, error)) return list_only(path, kNoData);
    const bool mentions_data = name_has(path, ".rdb") || name_has(path, ".aof");
    const auto head = read_file_part(path, 0, 512);
    // A text file can begin with REDIS too, but has no version number after it.
    const bool is_data = head && (begins_as_aof(*head) ||
                                  (begins_as_snapshot(*head) && head->find_first_of("0123456789", 8) == 8));
    if (!is_data && is_archive(path, head ? *head : "") &&
        (is_named || mentions_data || !name_has(path, "log")))
      return Error(path.string() + " is compressed or an archive. Unpack it or move it away");
    if (std::error_code error; !head && !fs::exists(path, error)) return head.error();
    const bool may_be_data = is_named || has_data_suffix(path) || (mentions_data && (!head || head->empty()));
    if (!is_data && !may_be_data) return list_only(path, kNoData);
    found_.push_back({.path = path, .intent = intent, .source = RestoreSource(path)});
    return {};
  }

  // Adds an entry of a directory. Only a named entry can fail; any other is recorded as unreadable.
  Result<void> add_entry(const fs::path& path, Intent intent) {
    if (listed_.contains(path)) return {};
    if (is_attribute_file(path)) return list_only(path, kNoData);
    if (is_marked_broken(path)) {
      found_.push_back({.path = path, .note = "skipped, because its name marks it as broken"});
      found_.back().omissions.warnings.push_back(
          path.string() + " is skipped, because its name marks it as broken. To restore it, name it");
      return {};
    }
    if (intent != Intent::kNamed && is_kept_copy(path))
      return list_only(path, "a kept copy, which is restored only if you name it");
    if (is_temporary_file(path)) intent = Intent::kRedundant;
    std::error_code error;
    if (fs::is_regular_file(path, error) && !has_data_suffix(path) && !is_archive(path, ""))
      intent = std::max(intent, Intent::kPossible);
    auto added = fs::is_directory(path, error) ? add_directory(path, intent) : add_file(path, intent);
    if (added || intent == Intent::kNamed) return added;
    found_.push_back({.path = path, .intent = intent, .note = added.error().message()});
    return {};
  }

  Result<void> add_directory(const fs::path& path, Intent intent) {
    std::error_code error;
    const std::string real = fs::canonical(path, error).string() + "/";
    if (std::ranges::any_of(parents_, [&](const std::string& parent) { return parent.starts_with(real); }))
      return list_only(path, "a link to a parent directory");
    const auto names = list_directory(path);
    if (!names) return names.error();
    const auto first = std::ssize(found_);
    parents_.push_back(real);
    auto added = add_entries(path, *names, intent);
    parents_.pop_back();
    const auto is_no_data = [](const FoundFile& file) { return file.note == kNoData; };
    if (!added || parents_.empty() || !std::all_of(found_.begin() + first, found_.end(), is_no_data))
      return added;
    found_.erase(found_.begin() + first, found_.end());
    return list_only(path / "", kNoData);
  }

  Result<void> add_entries(const fs::path& path, const std::vector<std::string>& names, Intent intent) {
    const auto has = [&](std::string_view name) { return std::ranges::count(names, name) > 0; };
    Result<void> added;
    if (has(backup::kManifestName) || has(backup::kRedisManifestName)) {
      added =
          add_backup(path / (has(backup::kManifestName) ? backup::kManifestName : backup::kRedisManifestName),
                     intent);
    } else if (is_aof_directory(path)) {
      added = add_aof_directory(path, names, intent);
    } else {
      return add_loose_files(path, names, intent);
    }
    for (const std::string& name : names) {
      if (added) added = add_entry(path / name, std::max(intent, Intent::kPossible));
    }
    return added;
  }

  Result<void> add_aof_directory(const fs::path& path, std::vector<std::string> names, Intent intent) {
    for (const std::string& name : names) {
      if (is_aof_directory(path / name))
        return Error(fmt::format(
            "{} contains both an AOF and the AOF directory {}. Put their directories side by side, or name one manifest",
            path.string(), name));
    }
    std::erase_if(names, [](const std::string& name) {
      return !name.ends_with(".manifest") || is_attribute_file(name);
    });
    if (names.size() > 1)
      std::erase_if(names,
                    [](const std::string& name) { return is_kept_copy(name) || name.starts_with("temp-"); });
    if (names.empty()) return Error(fmt::format("the AOF is incomplete: {} has no manifest", path.string()));
    if (names.size() > 1)
      return Error(fmt::format("{} contains several AOFs. Name one of their manifests: {}", path.string(),
                               fmt::join(names, ", ")));
    return add_aof(path / names.front(), intent);
  }

  // A directory stands for its .rdb files, or for its AOFs if it has none.
  static Intent choose_intent(const fs::path& path, const NamedData& data) {
    if (std::ranges::count(data.dumps, path) > 0) return Intent::kNamed;
    if (std::ranges::count(data.aofs, path) > 0)
      return data.dumps.empty() ? Intent::kNamed : Intent::kExpected;
    if (data.dumps.empty()) return Intent::kExpected;
    // A file such as 2.rdb.gz is probably an older copy if there is a 2.rdb, and otherwise another shard.
    const std::string name = path.filename();
    const std::size_t suffix = name.find(".rdb");
    const bool is_copy =
        data.is_of_one_server() || suffix == std::string::npos ||
        std::ranges::count(data.dumps, path.parent_path() / (name.substr(0, suffix) + ".rdb")) > 0;
    return is_copy ? Intent::kPossible : Intent::kExpected;
  }

  Result<void> add_loose_files(const fs::path& directory, const std::vector<std::string>& names,
                               Intent intent) {
    NamedData data(directory, names);
    if (needs_aof_ && data.is_of_one_server() && !data.aofs.empty()) {
      found_.push_back(
          {.path = data.dumps.front(), .note = "a dump, which --before-last-flush does not use"});
      listed_.insert(data.dumps.front());
      data.dumps.clear();
    }
    for (const std::string& name : names) {
      const fs::path path = directory / name;
      const bool is_ours = name.starts_with(backup::kShardFilePrefix);
      if ((is_ours || name.starts_with(backup::kRedisFilePrefix)) && name_has(path, ".rdb"))
        return Error(fmt::format("the backup is incomplete: {} has {} but no {}", directory.string(), name,
                                 is_ours ? backup::kManifestName : backup::kRedisManifestName));
      const std::size_t first = found_.size();
      if (auto added = add_entry(path, std::max(intent, choose_intent(path, data))); !added) return added;
      if (data.is_of_one_server() && std::ranges::count(data.aofs, path) > 0 && found_[first].source) {
        found_[first].own_dump = data.dumps.front();
        found_[first].modified = found_[first].source->last_modified();
      }
    }
    return {};
  }

  bool needs_aof_;
  std::vector<FoundFile> found_;
  std::set<std::string> listed_;  // The paths that are accounted for before their directory is walked.
  std::vector<std::string> parents_;
};

}  // namespace

Result<std::vector<FoundFile>> find_sources(const fs::path& path, bool before_last_flush) {
  return SourceFinder(before_last_flush).run(path);
}

}  // namespace skein
