#include "restore.h"

#include <deque>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/clock.h>
#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/server/restore_marker.h>

#include "find_sources.h"
#include "libraries.h"
#include "shard_writer.h"

namespace skein {

namespace {

class Restore {
 public:
  Restore(std::vector<RestoreSource> sources, const RestoreOptions& options)
      : sources_(std::move(sources)), options_(options) {}

  Result<void> run(const Login& login) {
    if (auto found = find_shards(login); !found) return found;
    if (auto valid = verify_sources(); !valid) return valid;
    if (auto able = check_modules(); !able) return Error(able.error().message() + ". Nothing was written");
    if (auto empty = check_target(); !empty) return empty;
    if (auto marked = set_marker(); !marked) return marked.error();
    if (auto written = write_all(); !written) {
      const std::string& cause = written.error().message();
      return Error(cause.substr(0, cause.find_last_not_of('.') + 1) +
                   ". The cluster holds a part of the backup. Fix the cause, and run the same command again");
    }
    fmt::print("Restored {} and {} into {}\n", counted(keys_, "key", "keys"),
               counted(libraries_.size() - skipped_libraries_, "function library", "function libraries"),
               counted(writers_.size(), "shard", "shards"));
    if (expired_keys_ > 0) fmt::print("Skipped {} keys that have expired\n", expired_keys_);
    if (foreign_keys_ > 0)
      fmt::print("Skipped {} keys in slots that their shard did not own\n", foreign_keys_);
    return {};
  }

 private:
  Result<void> find_shards(const Login& login) {
    const auto shards = read_layout(login);
    if (!shards) return shards.error();
    for (const LiveShard& shard : *shards) {
      ShardWriter& writer = writers_.emplace_back(login, shard);
      if (auto begun = writer.begin(); !begun) return begun;
      shard.slots.for_each([&](Slot slot) { owners_[slot.value] = &writer; });
    }
    return {};
  }

  ShardWriter& owner_of(std::string_view key) { return *owners_[slot_of_key(key).value]; }

  Result<Reply> call_on_marker(const BlockingClient::Words& command) {
    ShardLink& link = owner_of(backup::kRestoreMarker).link();
    if (auto selected = link.select(0); !selected) return selected.error();
    return link.call(command);
  }
  Result<Reply> set_marker() { return call_on_marker({"SET", backup::kRestoreMarker, fingerprint_}); }

  [[nodiscard]] std::uint64_t total_bytes() const {
    std::uint64_t total = 0;
    for (const RestoreSource& source : sources_) total += source.size_on_disk();
    return total;
  }

  Result<void> verify_sources() {
    ProgressLine progress("Verifying", total_bytes());
    std::uint64_t done = 0;
    LibraryVersions versions;
    for (RestoreSource& source : sources_) {
      if (auto valid = source.verify(options_, [&](std::uint64_t more) { progress.update(done += more); });
          !valid)
        return valid;
      if (sources_.size() > 1) source.release_memory();
      const DumpSummary& summary = source.summary();
      fingerprint_ += fmt::format("{}:{:08x} ", summary.bytes, summary.crc32c);
      databases_.insert(summary.databases.begin(), summary.databases.end());
      foreign_keys_ += summary.foreign_keys;
      versions.add(source.name(), summary.libraries);
    }
    if (options_.before_last_flush) fingerprint_ += "before-last-flush";
    versions.warn_of_differences();
    libraries_ = versions.choose();
    return check_origins(sources_, options_.completeness);
  }

  Result<void> check_modules() {
    for (ModuleIndex module = 0; module < kBuiltinModules.size(); ++module) {
      SlotBitmap slots;
      for (const RestoreSource& source : sources_) slots = slots | source.summary().module_slots[module];
      for (ShardWriter& writer : writers_) {
        if ((slots & writer.link().shard().slots).empty()) continue;
        if (auto able = writer.check_module(module); !able) return able;
      }
    }
    return {};
  }

  Result<void> check_target() {
    const auto marker = call_on_marker({"GET", backup::kRestoreMarker});
    if (!marker) return marker.error();
    is_repeated_ = marker->is_text(fingerprint_);
    if (is_repeated_) {
      fmt::print("Repeating an interrupted restore of this backup\n");
      return {};
    }
    for (ShardWriter& writer : writers_) {
      const auto keys = writer.count_keys(databases_);
      if (!keys) return keys.error();
      const auto libraries = writer.link().call({"FUNCTION", "LIST"});
      const bool has_libraries = !libraries_.empty() && libraries && !libraries->parts.empty();
      if (*keys == 0 && !has_libraries) continue;
      return Error(fmt::format("{} has {}{}, so nothing was written. Restore into an empty cluster",
                               name_of(writer.link().shard()),
                               *keys > 0 ? fmt::format("{} keys", *keys)
                                         : "function libraries (see FUNCTION LIST and FUNCTION FLUSH)",
                               marker->kind == Reply::Kind::kText
                                   ? " from an interrupted restore of another backup"
                                   : ""));
    }
    return {};
  }

  Result<void> write_library(const LibraryVersions::Version& library) {
    for (ShardWriter& writer : writers_) {
      const auto loaded = writer.link().call({"FUNCTION", "LOAD", "REPLACE", library.code});
      if (loaded) continue;
      if (!loaded.error().message().ends_with("already exists")) return loaded.error();
      // Skip this library, because a library from another shard of the backup has already registered one of
      // its function names.
      print_warning(fmt::format("the function library {} of {} is left out: {}", quote(library.name),
                                library.origins.front(), loaded.error().message()));
      ++skipped_libraries_;
      break;
    }
    return {};
  }

  Result<void> write_key(int db, const Entry& entry) {
    if (db == 0 && entry.key() == backup::kRestoreMarker) return {};
    const UnixMillis now = read_wall_clock();
    if (entry.expired_at(now)) {
      ++expired_keys_;
      return is_repeated_ ? owner_of(entry.key()).remove_partial(db, entry) : Result<void>();
    }
    ++keys_;
    return owner_of(entry.key()).write(db, entry, now);
  }

  Result<void> write_keys() {
    ProgressLine progress("Restoring", total_bytes());
    std::uint64_t done = 0;
    SlotBitmap used_slots;
    for (RestoreSource& source : sources_) {
      // Without a manifest, files can overlap and contain the same key. In that case, reset the expected key
      // counts, so that the final check does not count a key twice.
      if (!(used_slots & source.summary().used_slots).empty()) {
        print_warning(source.name() +
                      " has keys in the same slots as an earlier file, and replaces any keys that both have");
        std::ranges::for_each(writers_, &ShardWriter::forget_written_keys);
      }
      used_slots = used_slots | source.summary().used_slots;
      auto written = source.read_keys(
          options_, [&](std::uint64_t more) { progress.update(done += more); },
          [this](int db, const Entry& entry) { return write_key(db, entry); });
      if (!written) return written;
      source.release_memory();
    }
    for (ShardWriter& writer : writers_) {
      if (auto flushed = writer.link().flush(); !flushed) return flushed;
    }
    return {};
  }

  Result<void> verify_target() {
    for (ShardWriter& writer : writers_) {
      const bool has_marker = &writer == &owner_of(backup::kRestoreMarker);
      if (auto complete = writer.verify(databases_, has_marker ? 1 : 0); !complete) return complete;
    }
    return {};
  }

  Result<void> write_all() {
    for (const LibraryVersions::Version& library : libraries_) {
      if (auto written = write_library(library); !written) return written;
    }
    if (auto written = write_keys(); !written) return written;
    for (ShardWriter& writer : writers_) {
      if (auto replicated = writer.await_replicas(); !replicated) return replicated;
    }
    if (auto complete = verify_target(); !complete) {
      // Set the restore-in-progress key again, so that the restore can be repeated. That key may have been
      // evicted or deleted along with the missing keys.
      static_cast<void>(set_marker());
      return complete;
    }
    if (auto unmarked = call_on_marker({"DEL", backup::kRestoreMarker}); !unmarked) return unmarked.error();
    return {};
  }

  std::vector<RestoreSource> sources_;
  RestoreOptions options_;
  std::deque<ShardWriter> writers_;
  std::vector<ShardWriter*> owners_ = std::vector<ShardWriter*>(kSlotCount);
  std::string fingerprint_;
  std::set<int> databases_{0};
  std::vector<LibraryVersions::Version> libraries_;
  bool is_repeated_ = false;
  std::size_t skipped_libraries_ = 0;
  std::uint64_t keys_ = 0;
  std::uint64_t expired_keys_ = 0;
  std::uint64_t foreign_keys_ = 0;
};

}  // namespace

Result<void> restore(const Login& login, const std::filesystem::path& path, const RestoreOptions& options) {
  auto sources = find_sources(path, options);
  if (!sources) return sources.error();
  return Restore(std::move(*sources), options).run(login);
}

}  // namespace skein
