// The thread that compresses a background snapshot's chunks and writes them to a file or a pipe.
//
// The thread receives encoded bytes and never reads the keyspace. It is never joined, so a hung disk
// cannot block the server. Only the main thread may call these functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include <skein/base/result.h>
#include <skein/disk/descriptor.h>
#include <skein/persist/snapshot_format.h>
#include <skein/server/snapshots/snapshot_plan.h>

namespace skein {

class SnapshotWriter {
 public:
  // The walk waits while this many bytes are queued. Only changed keys make the queue longer.
  static constexpr std::size_t kNormalQueue = std::size_t{4} << 20;

  // Returns true while to_file() fails, because too many cancelled threads still wait for the disk.
  [[nodiscard]] static bool is_disk_hung();
  // `folder` is empty or ends with '/'. Without a `name`, the file gets a temporary one.
  static Result<SnapshotWriter> to_file(const SnapshotPlan& plan, std::unique_ptr<ChunkWriter> format,
                                        const std::string& folder, const std::string& name);
  // The thread closes the pipe after it has set the outcome.
  static Result<SnapshotWriter> to_pipe(const SnapshotPlan& plan, std::unique_ptr<ChunkWriter> format,
                                        Descriptor pipe);

  void add(std::deque<SnapshotChunk> chunks);
  // While the snapshot is behind its changed keys, the thread skips compression if that makes it faster.
  void set_behind(bool is_behind);
  // Says that no more chunks follow. The thread then completes and installs the file.
  void finish();

  struct Cancelled {
    std::shared_ptr<void> chunks;  // The caller decides where they are freed.
    bool was_installed = false;    // The file has already replaced the RDB file.
  };
  // Deletes the unfinished file. If the thread is already installing the file, this waits for that, so no
  // file is installed after it returns.
  Cancelled cancel();

  // Returns the final path of the file.
  [[nodiscard]] const std::string& path() const;
  [[nodiscard]] std::size_t queued_bytes() const;
  [[nodiscard]] std::size_t memory() const;
  // Returns a number that grows whenever the thread makes progress.
  [[nodiscard]] std::uint64_t progress() const;
  // Returns nullopt until the thread has ended.
  [[nodiscard]] std::optional<Result<void>> outcome() const;

 private:
  struct Shared;
  explicit SnapshotWriter(std::shared_ptr<Shared> shared) : shared_(std::move(shared)) {}
  static Result<SnapshotWriter> start(std::shared_ptr<Shared> shared);
  void delete_file();

  std::shared_ptr<Shared> shared_;
};

}  // namespace skein
