#include "restore.h"

#include <deque>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/base/text.h>
#include <skein/disk/file_reader.h>
#include <skein/persist/dump_payload.h>

#include "dump_scanner.h"
#include "layout.h"
#include "manifest.h"
#include "progress.h"

namespace skein {

namespace {

// This key is written first and deleted last. It holds the backup's checksums, so that a later run can tell
// an interrupted restore of the same backup from other data.
constexpr std::string_view kRestoreMarker = "skein:restore-in-progress";
constexpr seconds kRestoreTimeout{120};

// Pipelines commands to one primary. One batch runs there while the next one is being built.
class ShardWriter {
 public:
  explicit ShardWriter(LiveShard shard) : shard_(std::move(shard)) {}

  [[nodiscard]] const LiveShard& shard() const { return shard_; }
  Result<void> connect(const Login& login) { return located(client_.connect(login, shard_.address)); }
  // Requires that no batch is pending.
  Result<Reply> call(const BlockingClient::Words& words) { return located(client_.call(words)); }

  Result<void> add(const BlockingClient::Words& words) {
    constexpr std::size_t kBatchBytes = std::size_t{128} << 10;
    append_command(batch_, words);
    ++batched_;
    return batch_.size() < kBatchBytes ? Result<void>() : send_batch();
  }
  Result<void> flush() {
    if (auto sent = send_batch(); !sent) return sent;
    return send_batch();
  }

 private:
  template <typename Value>
  [[nodiscard]] Result<Value> located(Result<Value> result) const {
    if (!result) return result.error().within(name_of(shard_));
    return result;
  }

  Result<void> send_batch() {
    const auto replies = located(client_.receive(std::exchange(unanswered_, batched_)));
    if (!replies) return replies.error();
    for (const Reply& reply : *replies) {
      if (reply.kind == Reply::Kind::kError)
        return Error(fmt::format("{} replied {}", name_of(shard_), quote(reply.text.substr(0, 512))));
    }
    batched_ = 0;
    return located(client_.send(std::exchange(batch_, {})));
  }

  LiveShard shard_;
  BlockingClient client_{kRestoreTimeout};
  std::string batch_;
  std::size_t batched_ = 0;
  std::size_t unanswered_ = 0;
};

class Restore {
 public:
  explicit Restore(std::vector<BackupFile> files) : files_(std::move(files)) {}

  Result<void> run(const Login& login) {
    if (auto connected = connect(login); !connected) return connected;
    if (auto valid = verify_files(); !valid) return valid;
    if (auto empty = check_target(); !empty) return empty;
    if (auto written = write_all(); !written) {
      const std::string& cause = written.error().message();
      return Error(cause.substr(0, cause.find_last_not_of('.') + 1) +
                   ". The cluster holds a part of the backup. Fix the cause, and run the same command again");
    }
    fmt::print("Restored {} and {} into {}\n", counted(keys_, "key", "keys"),
               counted(libraries_.size(), "function library", "function libraries"),
               counted(writers_.size(), "shard", "shards"));
    if (expired_keys_ > 0) fmt::print("Skipped {} keys that have expired\n", expired_keys_);
    if (foreign_keys_ > 0)
      fmt::print("Skipped {} keys in slots that their shard did not own\n", foreign_keys_);
    return {};
  }

 private:
  Result<void> connect(const Login& login) {
    const auto shards = read_layout(login);
    if (!shards) return shards.error();
    for (const LiveShard& shard : *shards) {
      ShardWriter& writer = writers_.emplace_back(shard);
      if (auto connected = writer.connect(login); !connected) return connected;
      shard.slots.for_each([&](Slot slot) { owners_[slot.value] = &writer; });
    }
    return {};
  }

  ShardWriter& marker_owner() { return *owners_[slot_of_key(kRestoreMarker).value]; }

  [[nodiscard]] std::uint64_t total_bytes() const {
    std::uint64_t total = 0;
    std::error_code error;
    for (const BackupFile& file : files_) {
      const std::uintmax_t size = std::filesystem::file_size(file.path, error);
      total += error ? 0 : size;
    }
    return total;
  }

  // Stops early if `status_` becomes an error. `done` counts the bytes of all files.
  Result<void> scan(const BackupFile& file, DumpScanner& scanner, ProgressLine& progress,
                    std::uint64_t& done) {
    constexpr std::size_t kChunk = std::size_t{1} << 20;
    const auto reader = FileReader::open(file.path.string());
    if (!reader) return reader.error();
    std::vector<char> chunk(kChunk);
    while (status_) {
      const auto size = reader->read_at(scanner.bytes(), chunk);
      if (!size) return size.error();
      const auto valid = *size == 0 ? scanner.finish() : scanner.feed({chunk.data(), *size});
      if (!valid) return valid.error().within(file.path.string());
      if (*size == 0) break;
      progress.update(done += *size);
    }
    if (status_ && (file.bytes.value_or(scanner.bytes()) != scanner.bytes() ||
                    file.crc32c.value_or(scanner.checksum()) != scanner.checksum()))
      return Error(file.path.string() + " has changed since the backup was made");
    return status_;
  }

  Result<void> verify_files() {
    ProgressLine progress("Verifying", total_bytes());
    std::uint64_t done = 0;
    for (BackupFile& file : files_) {
      DumpScanner scanner(file.slots, {});
      if (auto valid = scan(file, scanner, progress, done); !valid) return valid;
      file.crc32c = scanner.checksum();
      fingerprint_ += fmt::format("{}:{:08x} ", scanner.bytes(), scanner.checksum());
      for (const std::string& code : scanner.libraries()) {
        if (std::ranges::find(libraries_, code) == libraries_.end()) libraries_.push_back(code);
      }
    }
    return {};
  }

  Result<void> check_target() {
    const auto marker = marker_owner().call({"GET", kRestoreMarker});
    if (!marker) return marker.error();
    if (marker->is_text(fingerprint_)) {
      fmt::print("Repeating an interrupted restore of this backup\n");
      return {};
    }
    for (ShardWriter& writer : writers_) {
      const auto keys = writer.call({"DBSIZE"});
      if (!keys) return keys.error();
      const auto libraries = writer.call({"FUNCTION", "LIST"});
      const bool has_libraries = !libraries_.empty() && libraries && !libraries->parts.empty();
      if (keys->number == 0 && !has_libraries) continue;
      return Error(fmt::format(
          "{} has {}{}, so nothing was written. Restore into an empty cluster", name_of(writer.shard()),
          keys->number > 0 ? fmt::format("{} keys", keys->number)
                           : "function libraries (see FUNCTION LIST and FUNCTION FLUSH)",
          marker->kind == Reply::Kind::kText ? " from an interrupted restore of another backup" : ""));
    }
    return {};
  }

  void write_key(const Entry& entry, Slot slot) {
    if (!status_ || entry.key() == kRestoreMarker) return;
    ++keys_;
    ShardWriter& writer = *owners_[slot.value];
    if (entry.has_expiry()) {
      status_ = writer.add(
          {"RESTORE", entry.key(), Digits(entry.expiry().value), dumper_.dump(entry), "REPLACE", "ABSTTL"});
    } else if (entry.type() == ValueType::kString) {
      Entry::Scratch scratch;
      status_ = writer.add({"SET", entry.key(), entry.bytes(scratch)});
    } else {
      status_ = writer.add({"RESTORE", entry.key(), "0", dumper_.dump(entry), "REPLACE"});
    }
  }

  Result<std::uint64_t> count_evicted_keys() {
    constexpr std::string_view kField = "evicted_keys:";
    std::uint64_t evicted = 0;
    for (ShardWriter& writer : writers_) {
      const auto info = writer.call({"INFO", "stats"});
      if (!info) return info.error();
      std::string_view rest(info->text);
      rest.remove_prefix(std::min(rest.size(), std::min(rest.find(kField), rest.size()) + kField.size()));
      evicted += parse_uint64(take_until('\r', rest)).value_or(0);
    }
    return evicted;
  }

  Result<void> write_keys() {
    ProgressLine progress("Restoring", total_bytes());
    std::uint64_t done = 0;
    for (const BackupFile& file : files_) {
      DumpScanner scanner(file.slots, [this](const Entry& entry, Slot slot) { write_key(entry, slot); });
      if (auto written = scan(file, scanner, progress, done); !written) return written;
      expired_keys_ += scanner.expired_keys();
      foreign_keys_ += scanner.foreign_keys();
    }
    for (ShardWriter& writer : writers_) {
      if (auto flushed = writer.flush(); !flushed) return flushed;
    }
    return {};
  }

  Result<void> await_replicas(ShardWriter& writer) {
    const auto wanted = static_cast<std::int64_t>(writer.shard().replicas);
    const auto reached = writer.call({"WAIT", Digits(wanted), "30000"});
    if (!reached) return reached.error();
    if (reached->number < wanted)
      fmt::print(stderr, "warning: some replicas of {} do not have all keys yet\n", name_of(writer.shard()));
    return {};
  }

  Result<void> write_all() {
    const auto evicted_before = count_evicted_keys();
    if (!evicted_before) return evicted_before.error();
    if (auto marked = marker_owner().call({"SET", kRestoreMarker, fingerprint_}); !marked)
      return marked.error();
    for (ShardWriter& writer : writers_) {
      for (const std::string& code : libraries_) {
        if (auto loaded = writer.call({"FUNCTION", "LOAD", "REPLACE", code}); !loaded) return loaded.error();
      }
    }
    if (auto written = write_keys(); !written) return written;
    const auto evicted = count_evicted_keys();
    if (!evicted) return evicted.error();
    if (*evicted > *evicted_before) {
      // The marker may have been evicted too.
      static_cast<void>(marker_owner().call({"SET", kRestoreMarker, fingerprint_}));
      return Error(fmt::format("the cluster evicted {} keys, because its maxmemory is too low",
                               *evicted - *evicted_before));
    }
    for (ShardWriter& writer : writers_) {
      if (auto replicated = await_replicas(writer); !replicated) return replicated;
    }
    if (auto unmarked = marker_owner().call({"DEL", kRestoreMarker}); !unmarked) return unmarked.error();
    return {};
  }

  std::vector<BackupFile> files_;
  std::deque<ShardWriter> writers_;
  std::vector<ShardWriter*> owners_ = std::vector<ShardWriter*>(kSlotCount);
  ValueDumper dumper_{false};
  std::string fingerprint_;
  std::vector<std::string> libraries_;
  Result<void> status_;
  std::uint64_t keys_ = 0;
  std::uint64_t expired_keys_ = 0;
  std::uint64_t foreign_keys_ = 0;
};

}  // namespace

Result<void> restore(const Login& login, const std::filesystem::path& path) {
  auto files = find_backup_files(path);
  if (!files) return files.error();
  return Restore(std::move(*files)).run(login);
}

}  // namespace skein
