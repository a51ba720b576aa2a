#include "restore.h"

#include <algorithm>
#include <deque>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/checksums.h>
#include <skein/base/clock.h>
#include <skein/base/text.h>
#include <skein/cluster/topology/slot_ranges.h>
#include <skein/config/shared_names.h>
#include <skein/server/restore_marker.h>

#include "find_sources.h"
#include "libraries.h"
#include "select_sources.h"
#include "shard_writer.h"
#include "target_saves.h"

namespace skein {

namespace {

// Counts the keys that several files have. It keeps a hash of each key in a slot that several files use. The
// lists are per slot, which makes a collision unlikely even among billions of keys.
class OverwriteCounter {
 public:
  void add_file(const SlotBitmap& slots) {
    shared_slots_ = shared_slots_ | (used_slots_ & slots);
    used_slots_ = used_slots_ | slots;
  }

  // Requires that all files have been added.
  void add_key(int db, std::string_view key) {
    if (const Slot slot = slot_of_key(key); shared_slots_.has(slot))
      hashes_[slot.value].push_back(std::hash<std::string_view>{}(key) + static_cast<std::size_t>(db));
  }

  [[nodiscard]] std::uint64_t count() {
    std::uint64_t overwritten = 0;
    for (std::vector<std::size_t>& hashes : hashes_) {
      std::ranges::sort(hashes);
      overwritten += std::ranges::unique(hashes).size();
    }
    return overwritten;
  }

 private:
  SlotBitmap used_slots_;
  SlotBitmap shared_slots_;
  std::vector<std::vector<std::size_t>> hashes_ = std::vector<std::vector<std::size_t>>(kSlotCount);
};

class Restore {
 public:
  explicit Restore(const RestoreOptions& options) : options_(options) {}

  Result<void> run(const Login& login, const std::filesystem::path& path) {
    auto files = find_sources(path, options_.before_last_flush);
    if (!files) return files.error();
    if (auto found = find_shards(login); !found) return found;
    auto sources = select_sources(path, std::move(*files), options_);
    if (!sources) return sources.error();
    sources_ = std::move(*sources);
    summarize_sources();
    if (auto able = check_modules(); !able) return Error(able.error().message() + ". Nothing was written");
    if (auto empty = check_target(); !empty) return empty;
    if (auto marked = set_marker(); !marked) return marked.error();
    if (auto written = write_all(); !written) {
      const std::string& cause = written.error().message();
      return Error(cause.substr(0, cause.find_last_not_of('.') + 1) +
                   ". The cluster holds a part of the backup. Fix the cause, and run the same command again");
    }
    if (auto saved = save_target(login, writers_); !saved)
      return Error(
          saved.error().message() +
          ". All keys were written, but a crash can lose them. Fix the cause and run BGSAVE there. If that node has restarted, restore again");
    if (const std::uint64_t overwritten = overwrites_.count(); overwritten > 0) {
      print_warning(fmt::format("a later file has overwritten {} of an earlier one",
                                counted(overwritten, "key", "keys")));
      options_.completeness.mark_incomplete();
      keys_ -= overwritten;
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
      if (options_.is_partial() && shard.config_epoch.empty()) return Error("--slots needs a cluster");
      ShardWriter& writer = writers_.emplace_back(login, shard, options_.slots);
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

  void summarize_sources() {
    LibraryVersions versions;
    for (const RestoreSource& source : sources_) {
      const DumpSummary& summary = source.summary();
      fingerprint_ += fmt::format("{}:{:08x} ", summary.bytes, summary.crc32c);
      databases_.insert(summary.databases.begin(), summary.databases.end());
      foreign_keys_ += summary.foreign_keys;
      overwrites_.add_file(summary.used_slots);
      versions.add(source.name(), summary.libraries);
    }
    if (options_.before_last_flush) fingerprint_ += "before-last-flush";
    if (options_.is_partial()) {
      // The running shards have newer libraries, and a new primary copies them.
      fingerprint_ += format_slot_ranges(options_.slots);
      return;
    }
    if (versions.warn_of_differences()) options_.completeness.mark_incomplete();
    libraries_ = versions.choose();
  }

  Result<void> check_modules() {
    for (ModuleIndex module = 0; module < kBuiltinModules.size(); ++module) {
      SlotBitmap slots;
      for (const RestoreSource& source : sources_) slots = slots | source.summary().module_slots[module];
      for (ShardWriter& writer : writers_) {
        if ((slots & writer.link().shard().slots).empty()) continue;
        if (auto able = writer.check_module(module, "backup"); !able) return able;
      }
    }
    return {};
  }

  // FUNCTION FLUSH cannot remove a library that is shared with CLUSTER APPLY, so it needs other advice.
  static std::string describe_libraries(ShardLink& link) {
    const auto settings = link.call({"CLUSTER", "SETTINGS", "LIST"});
    std::vector<std::string> shared;
    for (std::size_t i = 0; settings && i + 1 < settings->parts.size(); i += 2) {
      if (!settings->parts[i].is_text("names")) continue;
      for (const Reply& name : settings->parts[i + 1].parts) {
        if (name.text.starts_with(shared_library_name(""))) shared.push_back(name.text);
      }
    }
    if (!shared.empty())
      return fmt::format(
          "function libraries that are shared by all nodes (run CLUSTER SETTINGS RELEASE {}, and then FUNCTION FLUSH on each primary, which deletes all its libraries)",
          fmt::join(shared, " "));
    return fmt::format("function libraries (see FUNCTION LIST and FUNCTION FLUSH{})",
                       !settings && mentions(settings.error(), "NOPERM")
                           ? "; shared ones need CLUSTER SETTINGS RELEASE first"
                           : "");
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
      if (options_.is_partial())
        return Error(fmt::format(
            "{} has {} keys in the given slots, so nothing was written. Check the slots, and stop the writers",
            name_of(writer.link().shard()), *keys));
      return Error(fmt::format("{} has {}{}, so nothing was written. Restore into an empty cluster",
                               name_of(writer.link().shard()),
                               *keys > 0 ? fmt::format("{} keys", *keys) : describe_libraries(writer.link()),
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
      if (mentions(loaded.error(), "is shared by all nodes"))
        return Error(fmt::format(
            "the function library {} cannot be loaded, because its name is shared by all nodes. Run CLUSTER SETTINGS RELEASE {}",
            quote(library.name), shared_library_name(library.name)));
      if (!loaded.error().message().ends_with("already exists")) return loaded.error();
      // Skip this library, because a library from another shard of the backup has already registered one of
      // its function names.
      print_warning(fmt::format("the function library {} of {} is left out: {}", quote(library.name),
                                library.origins.front(), loaded.error().message()));
      options_.completeness.mark_incomplete();
      ++skipped_libraries_;
      break;
    }
    return {};
  }

  Result<void> write_key(int db, const Entry& entry) {
    if (db == 0 && std::ranges::count(backup::kMarkers, entry.key()) > 0) return {};
    const UnixMillis now = read_wall_clock();
    if (entry.expired_at(now)) {
      ++expired_keys_;
      return is_repeated_ ? owner_of(entry.key()).remove_partial(db, entry) : Result<void>();
    }
    ++keys_;
    overwrites_.add_key(db, entry.key());
    return owner_of(entry.key()).write(db, entry, now);
  }

  Result<void> write_keys() {
    ProgressLine progress("Restoring", total_bytes());
    std::uint64_t done = 0;
    SlotBitmap used_slots;
    for (RestoreSource& source : sources_) {
      // Without a manifest, files can overlap and contain the same key. In that case, reset the expected key
      // counts, so that the final check does not count a key twice.
      if (!(used_slots & source.summary().used_slots).empty())
        std::ranges::for_each(writers_, &ShardWriter::forget_written_keys);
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
      const bool has_marker = &writer == &owner_of(backup::kRestoreMarker) &&
                              options_.slots.has(slot_of_key(backup::kRestoreMarker));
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
    return owner_of(backup::kRestoreMarker).await_replicas();
  }

  std::vector<RestoreSource> sources_;
  RestoreOptions options_;
  std::deque<ShardWriter> writers_;
  std::vector<ShardWriter*> owners_ = std::vector<ShardWriter*>(kSlotCount);
  OverwriteCounter overwrites_;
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
  return Restore(options).run(login, path);
}

}  // namespace skein
