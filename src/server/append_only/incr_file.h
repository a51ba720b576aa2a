// Appends to the last incremental AOF file. It writes the replication stream in blocks, each followed by a
// checksum record (skein/append_only/checksum_record.h).
//
// Only one thread may use the object at a time, except that `sync` may run concurrently with `write`.
#pragma once

#include <atomic>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include <skein/append_only/checksum_record.h>
#include <skein/base/ids.h>
#include <skein/base/result.h>
#include <skein/disk/append_file.h>

namespace skein {

class IncrFile {
 public:
  // Prepares to append to `file`, whose checksum records contain `secret`. The first write starts with a
  // SELECT of `db`. A negative `db` means that the stream will contain its own SELECT.
  IncrFile(AppendFile file, std::string secret, int db);

  // This is the replication ID and offset at the end of a write.
  struct Position {
    ReplicationId id;
    ReplOffset offset;
  };
  // Appends all of `pieces`, or appends nothing and returns an error. It adds a checksum record on request,
  // and also if the data has a run of zeros that could be mistaken for a torn write. `pieces` is restored on
  // return.
  Result<void> write(std::vector<std::string_view>& pieces, const Position& end, bool checksums);
  // Appends a final record saying that the file is fully fsynced, which the caller must have ensured. Any
  // damage found later is then treated as corruption and not as a torn write.
  Result<void> close(const Position& end);
  // Makes the exact replication offset recoverable after a crash, as the offset in the last checksum record
  // plus the number of bytes after that record. Bytes that are left out of the AOF, such as pings, would
  // break this sum, so `write` adds a checksum record after each such gap, and after a change of ID.
  void keep_offset_exact() { keeps_offset_exact_ = true; }
  // Returns the stream offset at the end of the last write, or nullopt before the first.
  [[nodiscard]] std::optional<ReplOffset> end_offset() const { return end_offset_; }
  // Returns the replication ID in the last checksum record that this object has written.
  [[nodiscard]] const ReplicationId& end_id() const { return end_id_; }
  // Writes a checksum record with this position, even if there are no new commands.
  Result<void> record_position(const Position& end);
  [[nodiscard]] bool has_checksum() const { return has_checksum_; }
  // Fsyncs the file, and records that its first `size` bytes are durable. The caller must read `size`
  // beforehand, because a concurrent `write` may extend the file. After an error, the caller must not write
  // to the file again.
  Result<void> sync(std::uint64_t size);
  [[nodiscard]] std::uint64_t size() const { return file_.size(); }
  [[nodiscard]] const std::string& secret() const { return secret_; }
  [[nodiscard]] bool has_name() const { return file_.has_name(); }

 private:
  AppendFile file_;
  std::string secret_;
  append_only::Block block_;
  std::string begin_;  // This is the #SKEIN:begin line that precedes the first write.
  std::string select_;
  bool has_begun_ = false;
  std::atomic<std::uint64_t> synced_{0};
  bool has_checksum_ = false;
  std::atomic<bool> keeps_offset_exact_ = false;
  std::optional<ReplOffset> end_offset_;
  ReplicationId end_id_;
};

}  // namespace skein
