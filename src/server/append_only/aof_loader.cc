#include "aof_loader.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <asio/post.hpp>

#include <skein/base/clock.h>
#include <skein/base/text.h>
#include <skein/persist/rdb_loader.h>
#include <skein/server/append_only/changed_files.h>
#include <skein/server/log/log.h>
#include <skein/server/process/job_thread.h>
#include <skein/server/process/process.h>

#include "aof_directory.h"
#include "torn_write.h"

namespace skein {

namespace {

constexpr std::chrono::milliseconds kLoadSlice{2};

}  // namespace

void AofLoader::begin(const AofDirectory& folder, const append_only::Manifest& manifest,
                      std::function<void(Loaded)> done) {
  done_ = std::move(done);
  files_.clear();
  next_ = done_bytes_ = 0;
  facts_ = {};
  secret_.clear();
  edits_ = {};
  edited_.clear();
  needs_new_id_ = false;
  is_whole_ = true;
  is_changed_ = comparison_.is_short || manifest.lacks_checksum();
  manifest_ = folder.manifest_path();
  const auto add = [&](const append_only::ListedFile& file) {
    files_.push_back({.path = folder.path_of(file), .size = folder.size_of(file)});
  };
  const auto& base = manifest.base();
  has_base_ = base.has_value();
  if (base) add(*base);
  for (const auto& file : manifest.increments()) add(file);
  if (base && begins_with_snapshot(files_[0].path)) {
    load_base(files_[0].path, !base->name.ends_with(".rdb"));
  } else {
    replay_next();
  }
}

void AofLoader::begin_at_start(const AofDirectory& folder, const append_only::Manifest& manifest,
                               std::function<void(Loaded)> done) {
  if (auto compared = compare_files(folder, manifest); !compared)
    return done({.outcome = std::move(compared), .facts = {}});
  if (manifest.increments().empty()) return begin(folder, manifest, std::move(done));
  const std::string path = folder.path_of(manifest.increments().back());
  const std::uint64_t size = folder.size_of(manifest.increments().back());
  // A torn write is possible only if the machine has rebooted since the manifest was written. It can affect
  // only the last file, because each earlier file was fsynced before the next was created.
  const bool may_be_torn = !manifest.boot().empty() && manifest.boot() != boot_id();
  if (!may_be_torn) return begin(folder, manifest, std::move(done));
  // Scanning the file is slow, so a background thread does it. Meanwhile clients get -LOADING, and the
  // cluster bus keeps running.
  parts_.loading.begin_foreign(false, size);
  auto torn = std::make_shared<Result<std::optional<std::uint64_t>>>(std::nullopt);
  parts_.jobs.submit([path, torn] { *torn = find_torn_end(path); },
                     [this, folder, manifest, path, torn, done = std::move(done)] {
                       parts_.loading.end_foreign(0, 0);
                       const auto repaired = *torn ? repair_torn_end(path, **torn) : torn->error();
                       if (repaired) return begin(folder, manifest, done);
                       done({.outcome = repaired, .facts = {}});
                     });
}

Result<void> AofLoader::compare_files(const AofDirectory& folder, const append_only::Manifest& manifest) {
  comparison_ = {.last_secret = manifest.increments().empty() ? "" : manifest.last_secret()};
  const std::vector<ChangedFile> changed = find_changed_files(folder.path(), manifest);
  if (auto checked = check_not_emptied(changed, folder.manifest_path()); !checked) return checked;
  for (const ChangedFile& file : changed) note_changed_file(file.describe());
  if (const std::string later = folder.find_later_file(manifest); !later.empty()) {
    parts_.logger.warning(fmt::format(
        "The writes in {}{} are not loaded, because {} does not list that file. Either an initial AOF rewrite was "
        "interrupted, or the manifest is an older one",
        folder.path(), later, folder.manifest_path()));
  }
  if (manifest.increments().empty()) return {};
  const append_only::ListedFile& last = manifest.increments().back();
  if (const std::uint64_t size = folder.size_of(last); size < manifest.closed_size()) {
    comparison_.is_short = true;
    parts_.logger.warning(fmt::format(
        "!!! Warning: the AOF file {} is {} bytes shorter than at shutdown. Writes may be lost, and the next "
        "sync will be a full sync",
        folder.path_of(last), manifest.closed_size() - size));
  }
  return {};
}

void AofLoader::note_changed_file(std::string_view change) {
  comparison_.has_other_file = true;
  parts_.logger.warning(fmt::format(
      "!!! Warning: the AOF file {}. Writes may be lost, so the replication position is discarded, and the "
      "next sync will be a full sync",
      change));
}

Result<void> AofLoader::repair_torn_end(const std::string& path, std::optional<std::uint64_t> torn) const {
  if (!torn) return {};
  std::error_code unknown;
  const std::uint64_t size = std::filesystem::file_size(path, unknown);
  if (!parts_.settings.aof_load_truncated) {
    return Error(
        fmt::format("{}: a power failure or system crash left a torn write. The file is valid "
                    "up to offset {} of {}. Set 'aof-load-truncated yes' to truncate it there",
                    path, *torn, size));
  }
  parts_.logger.warning(fmt::format(
      "!!! Warning: a power failure or system crash left a torn write in the AOF file {}!!! Truncating "
      "the AOF at offset {}: the last {} bytes did not all reach the disk. They are saved in {}.torn",
      path, *torn, size - *torn, path));
  return truncate_tail(path, *torn);
}

AofLoader::Loaded AofLoader::load_now(const AofDirectory& folder, const append_only::Manifest& manifest) {
  Loaded outcome;
  blocking_ = true;
  begin(folder, manifest, [&](Loaded loaded) { outcome = std::move(loaded); });
  blocking_ = false;
  return outcome;
}

void AofLoader::load_base(const std::string& path, bool may_go_on) {
  // Load expired keys too, because later commands in the AOF may modify them. They expire after loading.
  const RdbLoadOptions options{.now = read_wall_clock(),
                               .drop_expired = false,
                               .verify_checksum = parts_.settings.rdbchecksum,
                               .may_go_on = may_go_on,
                               .skips_unsupported = parts_.settings.rdb_skip_unsupported && !blocking_};
  if (blocking_) return on_base(parts_.loading.load_file_now(path, options));
  parts_.loading.load_file(path, options, [this](const Loading::Loaded& loaded) { on_base(loaded); });
}

void AofLoader::on_base(const Loading::Loaded& loaded) {
  if (!loaded.outcome) return end(loaded.outcome.error());
  facts_ = loaded.facts;
  is_whole_ = loaded.skipped.empty();
  files_[0].at = loaded.end;
  if (loaded.end == files_[0].size) ++next_;  // No commands follow the RDB snapshot.
  replay_next();
}

void AofLoader::replay_next() {
  if (next_ == files_.size()) return end({});
  if (!std::exchange(replays_, true)) {
    std::uint64_t total = 0;
    for (std::size_t i = next_; i < files_.size(); ++i) total += files_[i].size - files_[i].at;
    parts_.loading.begin_foreign(false, total);
  }
  auto replay = AofReplay::open(parts_.replay, files_[next_].path, files_[next_].at, edits_, facts_.writer);
  if (!replay) return end(replay.error());
  replay_ = std::move(*replay);
  resume();
}

void AofLoader::resume() {
  const MonoTime until = read_boot_clock() + kLoadSlice;
  do {
    const auto at_end = replay_->step();
    if (!at_end) {
      return end(refuse_file(files_[next_], at_end.error().message()));
    }
    if (*at_end) {
      if (auto valid = end_file(); !valid) return end(valid);
      ++next_;
      return replay_next();
    }
  } while (blocking_ || read_boot_clock() < until);
  parts_.loading.note_foreign(done_bytes_ + replay_->file().read());
  asio::post(parts_.loop, [this, alive = std::weak_ptr(alive_)] {
    if (!alive.expired()) resume();
  });
}

// Returns whether the file being loaded was the last to receive writes, so that a crash could have truncated
// it. All later files must be empty. A base file that is followed by incremental files never qualifies,
// because it was complete before the manifest listed it.
bool AofLoader::is_last() const {
  if (next_ == 0 && has_base_ && files_.size() > 1) return false;
  return std::all_of(files_.begin() + static_cast<std::ptrdiff_t>(next_) + 1, files_.end(),
                     [](const File& file) { return file.size == 0; });
}

// Builds the error for an AOF file that cannot be loaded. The error suggests skein-check-aof only if the file
// is corrupt, because that tool cannot fix an unsupported command.
Error AofLoader::refuse_file(const File& file, std::string_view why) const {
  const bool is_repairable = replay_->file().is_damaged();
  return Error(fmt::format(
      "Bad file format reading the append only file {}: {}{}", file.path, why,
      is_repairable
          ? fmt::format(
                ". Run 'skein-check-aof --fix {}' to repair it. The tool backs up "
                "the file and keeps everything before the first unreadable command. Later writes are lost",
                shell_quote(manifest_))
          : ""));
}

Result<void> AofLoader::end_file() {
  const File& file = files_[next_];
  const append_only::AofParser& reader = replay_->file().reader();
  const std::uint64_t whole = replay_->file().valid_until();
  // A failed command is fatal if unsupported keys were skipped in the base file. For example, a RENAME of a
  // skipped key fails, which would leave the destination key with its old value.
  if (replay_->errors() > 0 && !is_whole_) {
    return Error(fmt::format("{} may need keys that were skipped in the base file: {}. {}", file.path,
                             replay_->first_error(), kUnsupportedAdvice));
  }
  if (replay_->errors() > 0) {
    parts_.logger.warning(fmt::format("{}: {} commands failed during AOF loading, the first {}", file.path,
                                      replay_->errors(), replay_->first_error()));
  }
  if (whole < file.size && (is_last() || !replay_->file().ends_blank())) {
    if (replay_->file().is_damaged())
      return refuse_file(file, fmt::format("at offset {}: the data from there on is corrupt", whole));
    // Refuse to truncate a hand-edited file at an unfinished MULTI. If the edit removed the EXEC, truncating
    // would also discard unrelated later commands.
    if (reader.edits().are_new() && replay_->file().offset() > whole) {
      return Error(fmt::format(
          "{} was edited, and the MULTI at offset {} has no EXEC: add an EXEC or remove the MULTI", file.path,
          whole));
    }
    if (auto truncate_tail = cut(file, whole); !truncate_tail) return truncate_tail;
  }
  done_bytes_ += replay_->file().read();
  secret_ = reader.secret();
  const std::string& expected = comparison_.last_secret;
  if (next_ + 1 == files_.size() && !secret_.empty() && !expected.empty() && secret_ != expected)
    note_changed_file(fmt::format("{} is not the file that the server wrote last", file.path));
  note_edits(file, reader.edits());
  if (file.size == file.at) return {};
  facts_.replication.reset();
  facts_.unsealed_end = find_unsealed_end(reader);
  // A manifest without a checksum may have lost the line of an earlier file.
  if (facts_.unsealed_end && is_changed_ && !comparison_.is_short) needs_new_id_ = true;
  if (reader.has_writes() || !facts_.last_write) facts_.last_write = reader.last_write();
  if (whole == file.size) restore_position(reader);
  return {};
}

void AofLoader::restore_position(const append_only::AofParser& reader) {
  const auto& seal = reader.last_record();
  const auto id = seal ? ReplicationId::parse(seal->replid) : std::nullopt;
  const auto db = replay_->selected_db();
  if (!id || !db || !reader.ends_with_record()) return;
  needs_new_id_ = is_changed_;
  if (is_changed_) return;
  facts_.replication = {.id = *id, .offset = seal->offset, .selected_db = *db};
}

void AofLoader::note_edits(const File& file, const append_only::Edits& edits) {
  edits_ = edits;
  if (edits.first_at()) edited_.push_back(fmt::format("{} (up to offset {})", file.path, *edits.first_at()));
}

// Handles a file that ends inside a command or transaction: truncates it if allowed, or returns an error.
Result<void> AofLoader::cut(const File& file, std::uint64_t whole) const {
  const auto refuse = [&](std::string_view why) {
    return Error(
        fmt::format("Unexpected end of file reading the append only file {}: valid up to offset {} of {}{}",
                    file.path, whole, file.size, why));
  };
  if (!is_last()) return refuse(", and other files follow it");
  // A crash cannot shorten a file that was closed, so this is probably an incomplete copy. A node that can
  // get the missing writes from a peer starts nevertheless. So does one whose file has commands but none of
  // Skein's annotations, because another program may have written that file since.
  const bool is_foreign = whole > 0 && replay_->file().reader().secret().empty();
  const bool has_peer = parts_.settings.is_on_bus() || !parts_.settings.replicaof.host.empty();
  if (comparison_.is_short && !is_foreign && !has_peer) {
    return refuse(fmt::format(
        ". The file is shorter than at shutdown, so writes are missing. Restore the whole file, or run "
        "'skein-check-aof --fix {}' to accept the loss",
        shell_quote(manifest_)));
  }
  if (!parts_.settings.aof_load_truncated) {
    return refuse(fmt::format(
        ". To truncate it at that offset, set 'aof-load-truncated yes' or run 'skein-check-aof --fix {}'",
        shell_quote(manifest_)));
  }
  // Save the truncated bytes in a .torn file only if they seem to contain more than one command. For example,
  // a hand-edited length prefix can make all later commands look like one incomplete command.
  const auto reader = FileReader::open(file.path);
  if (!reader) return reader.error();
  const bool has_others = find_in_file(*reader, whole, file.size, "\r\n*").has_value();
  parts_.logger.warning(
      fmt::format("!!! Warning: short read while loading the AOF file {}!!! Truncating the AOF {} "
                  "at offset {}: {} bytes of an incomplete command or transaction are removed{}",
                  file.path, file.path, whole, file.size - whole,
                  has_others ? fmt::format(". They are saved in {}.torn", file.path) : ""));
  if (has_others) return truncate_tail(file.path, whole);
  std::error_code failed;
  std::filesystem::resize_file(file.path, whole, failed);
  if (failed) return Error(failed.message()).within("truncate");
  return {};
}

void AofLoader::end(Result<void> outcome) {
  replay_.reset();
  if (std::exchange(replays_, false)) {
    std::uint64_t keys = 0;
    for (int i = 0; i < parts_.replay.keyspace.count(); ++i) keys += parts_.replay.keyspace.db(i).size();
    parts_.loading.end_foreign(keys, 0);
  }
  const Comparison comparison = std::exchange(comparison_, {});
  const bool was_edited = outcome && (edits_.are_new() || needs_new_id_);
  const bool needs_new_id = was_edited || (outcome && comparison.has_other_file);
  if (was_edited) {
    if (edited_.empty()) edited_.push_back(manifest_ + ", or the end of its last file,");
    parts_.logger.warning(fmt::format(
        "!!! Warning: {} was edited. The edited AOF was loaded, and replicas will need a full sync",
        fmt::join(edited_, ", ")));
  }
  // A partially loaded dataset does not correspond to any replication offset.
  if (!is_whole_ || needs_new_id) facts_.replication.reset();
  // If only the end is missing, the position at which the data now ends is true. It still ranks the data, so
  // that a replica with more of it takes over, but allows no partial resync.
  if (comparison.is_short && facts_.replication)
    facts_.unsealed_end = std::exchange(facts_.replication, std::nullopt);
  if (!is_whole_ || needs_new_id || facts_.replication) facts_.unsealed_end.reset();
  const auto done = std::exchange(done_, {});
  done({.outcome = std::move(outcome),
        .facts = std::move(facts_),
        .secret = secret_,
        .edit_line = needs_new_id ? edits_.line() : "",
        .is_whole = is_whole_});
}

}  // namespace skein
