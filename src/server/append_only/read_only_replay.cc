#include <skein/server/append_only/read_only_replay.h>

#include <algorithm>
#include <optional>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <skein/base/clock.h>
#include <skein/keyspace/keyspace.h>
#include <skein/persist/rdb_loader.h>
#include <skein/server/snapshots/loading.h>

#include "aof_replay.h"

namespace skein {

namespace {

// Finds the largest number of keys that a replayed flush has deleted.
class LargestFlush final : public KeyListener {
 public:
  explicit LargestFlush(Keyspace& keyspace) : keyspace_(keyspace) {
    keyspace_.context().events.listen(*this, 0);
  }
  ~LargestFlush() override { keyspace_.context().events.stop(*this); }

  void on_changed(const KeyChange&) override {}
  void on_flushed(int db) override {
    keys_ = std::max<std::uint64_t>(keys_, db < 0 ? keyspace_.total_keys() : keyspace_.db(db).size());
  }
  [[nodiscard]] std::uint64_t keys() const { return keys_; }

 private:
  Keyspace& keyspace_;
  std::uint64_t keys_ = 0;
};

class ReadOnlyLoader {
 public:
  explicit ReadOnlyLoader(const ReadOnlyReplay& request) : request_(request) {}

  Result<ReplayOutcome> run() {
    for (const std::string& path : request_.paths) {
      const auto file = FileReader::open(path);
      if (!file) return file.error();
      parts_.push_back({.path = path, .end = file->size()});
    }
    // Drop empty files from the end of the list, because only the last listed file is allowed to end in an
    // incomplete command. Keep at least two files, so that the base file does not become the last one: a
    // crash cannot have truncated it.
    while (parts_.size() > 2 && parts_.back().end == 0) parts_.pop_back();
    if (auto loaded = load_snapshot(parts_.front()); !loaded) return loaded.error();
    if (request_.before_last_flush) {
      if (auto found = stop_at_last_flush(); !found) return found.error();
    }
    request_.loading.begin_foreign(false, 0);  // This suspends expiry.
    LargestFlush largest(request_.keyspace);
    for (const Part& part : parts_) {
      if (auto replayed = replay(part); !replayed) return replayed.error().within(part.path);
    }
    report_earlier_flushes(largest.keys());
    return ReplayOutcome{std::move(report_), std::move(end_)};
  }

 private:
  static constexpr std::size_t kListedFlushes = 10;

  // The byte range of a file that holds commands.
  struct Part {
    std::string path;
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
  };

  static Error corrupt_at(std::uint64_t offset) {
    return Error(
        fmt::format("it is corrupt or truncated after offset {}. Check it with skein-check-aof", offset));
  }

  Result<void> load_snapshot(Part& part) {
    if (!part.path.ends_with(".base.rdb") && !begins_with_snapshot(part.path)) return {};
    const auto loaded = request_.loading.load_file_now(
        part.path, {.now = read_wall_clock(), .drop_expired = false, .may_go_on = true, .tell = {}});
    if (!loaded.outcome) return loaded.outcome.error().within(part.path);
    part.begin = loaded.end;
    base_writer_ = loaded.facts.writer;
    end_.replication = loaded.facts.replication;
    end_.unsealed_end = loaded.facts.unsealed_end;
    end_.last_write = loaded.facts.last_write;
    end_.ancestry = loaded.facts.known_ancestors();
    end_.recovery_points = loaded.facts.recovery_points;
    request_.progress(loaded.end);
    return {};
  }

  // Shortens `parts_` so that the replay stops just before the last FLUSHALL or FLUSHDB. If that command is
  // inside a transaction, the replay stops before the MULTI. Flushes with no other write between them count
  // as one.
  Result<void> stop_at_last_flush() {
    std::optional<std::size_t> flush_part;
    std::uint64_t flush_offset = 0;
    std::uint64_t later_writes = 0;
    for (std::size_t i = 0; i < parts_.size(); ++i) {
      auto file = CommandFile::open(parts_[i].path, parts_[i].begin, parts_[i].end);
      if (!file) return file.error();
      const auto inspect = [&](const Arguments& arguments) {
        Prepared call{.arguments = arguments};
        request_.dispatcher.prepare_original(call, 0);
        if (call.command == nullptr || !call.command->is(flag::kWrite)) return;
        if (call.command->name != "flushall" && call.command->name != "flushdb") {
          ++later_writes;
          return;
        }
        if (flush_part && later_writes == 0) return;
        if (flush_part && (*flush_part != i || flush_offset != file->valid_until())) {
          if (earlier_flushes_.size() == kListedFlushes) earlier_flushes_.erase(earlier_flushes_.begin());
          earlier_flushes_.push_back(fmt::format("offset {} of {}", flush_offset, parts_[*flush_part].path));
        }
        flush_part = i;
        flush_offset = file->valid_until();
        later_writes = 0;
      };
      for (bool at_end = false; !at_end && !file->reader().is_broken();) {
        const auto stepped = file->step(inspect);
        if (!stepped) return stepped.error().within(parts_[i].path);
        at_end = *stepped;
      }
      // Fail even if the corruption comes after the flush that was found, because it may hide a later flush.
      if (is_corrupt(parts_[i], *file)) return corrupt_at(file->valid_until()).within(parts_[i].path);
      note_truncation(parts_[i], *file);
    }
    if (!flush_part)
      return Error(
          parts_.back().path +
          ": the AOF has no FLUSHALL or FLUSHDB. If it was rewritten since the flush, it no longer has the earlier data");
    parts_.resize(*flush_part + 1);
    parts_.back().end = flush_offset;
    report_.warnings.push_back(
        fmt::format("{}: stopping before the flush at offset {}. Later writes that are left out: {}",
                    parts_.back().path, flush_offset, later_writes));
    return {};
  }

  // If an earlier flush has deleted more keys than the last one, the operator probably wants to undo that.
  void report_earlier_flushes(std::uint64_t deleted) {
    if (earlier_flushes_.empty() || deleted == 0) return;
    const std::uint64_t restored = request_.keyspace.total_keys();
    (deleted > restored ? report_.losses : report_.warnings)
        .push_back(fmt::format(
            "an earlier flush has deleted {} keys, and undoing the last one restores {}. The earlier flushes are at {}. "
            "To undo one, truncate a copy of the AOF at its offset, and restore that without --before-last-flush",
            deleted, restored, fmt::join(earlier_flushes_, ", ")));
  }

  void advance_position(const append_only::AofParser& reader) {
    if (!reader.has_writes() && !reader.last_record()) return;
    if (const auto& before = end_.position()) end_.ancestry.push_back({before->id, before->offset});
    end_.replication = end_.unsealed_end = std::nullopt;
    // The records do not describe an edited file, or commands that Redis has appended.
    if (reader.edits().are_new() || !(reader.ends_with_record() || reader.is_ours())) return;
    (reader.ends_with_record() ? end_.replication : end_.unsealed_end) = find_unsealed_end(reader);
    if (reader.has_writes()) end_.last_write = reader.last_write();
  }

  static bool ends_early(const Part& part, const CommandFile& file) {
    return file.valid_until() < part.end && !file.ends_blank();
  }

  // Returns whether `file` has damage other than an incomplete command at the end of the AOF. The caller must
  // have finished reading the file.
  [[nodiscard]] bool is_corrupt(const Part& part, const CommandFile& file) const {
    if (file.reader().is_broken()) return true;
    const bool lost_exec_in_edit = file.reader().edits().are_new() && file.offset() > file.valid_until();
    return ends_early(part, file) && (file.is_damaged() || lost_exec_in_edit || &part != &parts_.back());
  }

  // Reports an incomplete last command as possible data loss. The cause may be a harmless crash, but an
  // interrupted file copy or a corrupt length prefix looks the same and loses acknowledged writes.
  void note_truncation(const Part& part, const CommandFile& file) {
    if (ends_early(part, file))
      report_.losses.push_back(fmt::format(
          "{} ends with an incomplete command or transaction of {} bytes. Unless its server crashed or was still writing, the file is truncated or corrupt",
          part.path, part.end - file.valid_until()));
  }

  Result<void> replay(const Part& part) {
    auto opened = AofReplay::open({request_.keyspace, request_.dispatcher, request_.facts}, part.path,
                                  part.begin, edits_, base_writer_, part.end);
    if (!opened) return opened.error();
    AofReplay& commands = **opened;
    const CommandFile& file = commands.file();
    for (bool at_end = false; !at_end;) {
      const std::uint64_t before = file.read();
      const auto stepped = commands.step();
      if (!stepped) return stepped.error();
      at_end = *stepped;
      request_.progress(file.read() - before);
    }
    if (is_corrupt(part, file)) return corrupt_at(file.valid_until());
    note_truncation(part, file);
    if (commands.errors() > 0)
      report_.losses.push_back(fmt::format("{}: {} commands failed, the first {}", part.path,
                                           commands.errors(), commands.first_error()));
    edits_ = file.reader().edits();
    advance_position(file.reader());
    return {};
  }

  const ReadOnlyReplay& request_;
  std::vector<Part> parts_;
  append_only::Edits edits_;
  std::string base_writer_;
  std::vector<std::string> earlier_flushes_;
  ReplayReport report_;
  RdbFacts end_;
};

}  // namespace

Result<ReplayOutcome> replay_read_only(const ReadOnlyReplay& request) {
  return ReadOnlyLoader(request).run();
}

}  // namespace skein
