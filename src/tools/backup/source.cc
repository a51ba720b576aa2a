#include "source.h"

#include <sys/stat.h>
#include <algorithm>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/server/append_only/command_file.h>
#include <skein/server/scratch_node.h>

#include "file_input.h"

namespace skein {

std::uint64_t RestoreSource::size_on_disk() const {
  std::uint64_t total = 0;
  for (const std::string& path : paths_) {
    std::error_code error;
    const std::uintmax_t size = std::filesystem::file_size(path, error);
    total += error ? 0 : size;
  }
  return total;
}

UnixMillis RestoreSource::last_modified() const {
  UnixMillis last{};
  for (const std::string& path : paths_) {
    struct stat status {};
    if (::stat(path.c_str(), &status) != 0) return UnixMillis{INT64_MAX};
    last = std::max(last, UnixMillis{status.st_mtime * 1000});
  }
  return last;
}

void RestoreSource::restrict_to(const SlotBitmap& slots) {
  if (slots.count() < kSlotCount) wanted_slots_ = wanted_slots_.value_or(slots) & slots;
  summary_.used_slots = summary_.used_slots & slots;
}

bool RestoreSource::has_commands_at(std::uint64_t offset) const {
  const auto first = read_file_part(name_, offset, 1);
  return first && (*first == "*" || *first == "#");
}

// Reads and verifies the RDB file, passing each key to `on_key`. Sets `is_aof_` if the snapshot turns out to
// be the preamble of an AOF.
Result<DumpSummary> RestoreSource::scan_rdb(UnixMillis now, const OnProgress& progress, const OnKey& on_key) {
  Result<void> status;
  DumpScanner scanner(listed_ ? listed_->slots : backup::every_slot(), now, [&](int db, const Entry& entry) {
    if (status && on_key) status = on_key(db, entry);
  });
  const auto read = read_in_chunks(name_, [&](std::string_view chunk) -> Result<void> {
    if (auto valid = scanner.feed(chunk); !valid) return valid.error().within(name_);
    progress(chunk.size());
    return status;
  });
  if (!read) return read.error();
  if (auto complete = scanner.finish(); !complete) return complete.error().within(name_);
  if (!status) return status.error();
  is_aof_ = !listed_ && has_commands_at(scanner.summary().bytes - scanner.summary().trailing_bytes);
  return scanner.summary();
}

Result<DumpSummary> RestoreSource::replay_aof(const RestoreOptions& options, const OnProgress& progress) {
  DumpSummary summary;
  for (const std::string& path : paths_) {
    if (auto read = add_file_checksum(path, summary); !read) return read.error();
  }
  auto aof = replay_in_scratch_node(paths_, options.config, options.before_last_flush, progress);
  if (!aof) return aof.error();
  replayed_ = std::move(aof->keyspace);
  report_ = std::move(aof->outcome.report);
  // A lone incremental file has a position too, but lacks the earlier data.
  if (has_all_parts_ || (paths_.size() == 1 && begins_with_snapshot(paths_.front())))
    summary.set_position(aof->outcome.end);
  for (int db = 0; db < replayed_->count(); ++db)
    replayed_->db(db).walk([&](const Entry& entry) { summary.count_key(db, entry, options.began); });
  summary.libraries = replayed_->libraries().texts();
  return summary;
}

Result<void> RestoreSource::check_trailing_bytes() {
  if (summary_.trailing_bytes == 0) return {};
  const auto next = read_file_part(name_, summary_.bytes - summary_.trailing_bytes, 6);
  if (!next) return next.error();
  if (next->starts_with("REDIS") || *next == "VALKEY") {
    report_.losses.push_back(
        name_ + " contains several snapshots, and only the first can be read. Put each in its own file");
  } else if (summary_.trailing_bytes > RdbLoadOptions::kFewScraps) {
    report_.warnings.push_back(fmt::format("{} has {} bytes after the end of the RDB data, which are ignored",
                                           name_, summary_.trailing_bytes));
  }
  return {};
}

Result<void> RestoreSource::compare_with_manifest() const {
  if (listed_->bytes.value_or(summary_.bytes) != summary_.bytes ||
      listed_->crc32c.value_or(summary_.crc32c) != summary_.crc32c)
    return Error(name_ + " has changed since the backup was made");
  if (summary_.keys >= listed_->keys.value_or(0) &&
      summary_.foreign_keys == listed_->foreign_keys.value_or(summary_.foreign_keys))
    return {};
  return Error(fmt::format(
      "{} does not match the manifest, which counts {} keys: it has {} keys in the listed slots, and {} in others",
      name_, listed_->keys.value_or(0), summary_.keys, summary_.foreign_keys));
}

Result<void> RestoreSource::verify(const RestoreOptions& options, const OnProgress& progress) {
  if (!listed_ && size_on_disk() > 0 && (name_.ends_with(".aof") || has_commands_at(0))) is_aof_ = true;
  const bool was_aof = is_aof_;
  auto summary = is_aof_ ? replay_aof(options, progress) : scan_rdb(options.began, progress, {});
  if (is_aof_ && !was_aof) summary = replay_aof(options, [](std::uint64_t) {});
  if (!summary) return summary.error();
  if (options.before_last_flush && !is_aof_)
    return Error(fmt::format("--before-last-flush needs an AOF, but {} is an RDB file", name_));
  summary_ = std::move(*summary);
  if (auto checked = check_trailing_bytes(); !checked) return checked;
  return listed_ ? compare_with_manifest() : Result<void>();
}

Result<void> RestoreSource::walk_replayed(const OnProgress& progress, const OnKey& on_key) const {
  Result<void> status;
  for (int db = 0; db < replayed_->count(); ++db) {
    replayed_->db(db).walk([&](const Entry& entry) {
      if (!status) return;
      status = on_key(db, entry);
      progress(summary_.bytes / summary_.keys);
    });
  }
  return status;
}

Result<void> RestoreSource::read_keys(const RestoreOptions& options, const OnProgress& progress,
                                      const OnKey& on_key) {
  const OnKey on_wanted = [&](int db, const Entry& entry) {
    return !wanted_slots_ || wanted_slots_->has(slot_of_key(entry.key())) ? on_key(db, entry)
                                                                          : Result<void>();
  };
  if (replayed_ == nullptr) {
    const auto again =
        is_aof_ ? replay_aof(options, [](std::uint64_t) {}) : scan_rdb(options.began, progress, on_wanted);
    if (!again) return again.error();
    if (again->bytes != summary_.bytes || again->crc32c != summary_.crc32c)
      return Error(name_ + " has changed during the restore");
  }
  return replayed_ != nullptr ? walk_replayed(progress, on_wanted) : Result<void>();
}

// If its address led to different nodes, as a service name can, the first release of --backup could download
// one shard twice and miss another. The two files then have the same replication ID. The wrong file is the
// one with more keys outside its listed slots (foreign keys); if the counts are equal, both files are
// reported. If a file has no replication ID, or the manifest has no key count, the file is reported if all of
// its keys are foreign.
Result<void> check_origins(const std::vector<RestoreSource>& sources, Completeness& completeness) {
  for (const RestoreSource& source : sources) {
    if (!source.listed() || source.listed()->foreign_keys) continue;
    const DumpSummary& own = source.summary();
    const bool is_wrong =
        own.replication_id && source.listed()->keys
            ? std::ranges::any_of(sources,
                                  [&](const RestoreSource& other) {
                                    return &other != &source &&
                                           other.summary().replication_id == own.replication_id &&
                                           other.summary().foreign_keys <= own.foreign_keys;
                                  })
            : own.keys == 0 && own.foreign_keys > 0;
    if (!is_wrong) continue;
    auto allowed = completeness.note_missing(fmt::format(
        "the backup is incomplete: {} appears to be the snapshot of another shard, so the keys of slots {} are missing",
        source.name(), format_slot_ranges(source.listed()->slots)));
    if (!allowed) return allowed;
  }
  return {};
}

}  // namespace skein
