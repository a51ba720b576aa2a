// Describes one AOF job for a background thread, and stores its results. A job can write data, fsync the file
// and create the next incremental file.
#pragma once

#include <algorithm>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

#include <skein/base/clock.h>
#include <skein/base/result.h>
#include <skein/base/time.h>

#include "incr_file.h"

namespace skein {

struct AofJob {
  using MakeFile = std::function<Result<std::unique_ptr<IncrFile>>()>;

  // A job that takes longer than this is treated as a write error. Clients can be told about an error,
  // whereas a write that never finishes would keep them waiting.
  static constexpr seconds kTimeout{10};
  // The job timeout during a graceful shutdown. It is longer than kTimeout, because this is the last chance
  // to save the data, but it expires before systemd kills the process.
  static constexpr seconds kExitTimeout{60};

  std::shared_ptr<IncrFile> file;
  std::vector<std::string_view> pieces;  // The replication log owns these bytes.
  IncrFile::Position end;                // This is the stream position after `pieces`.
  std::uint64_t size = 0;                // This is the file size that an fsync-only job covers.
  bool writes = false;
  bool syncs = false;
  MakeFile make;  // If set, this function creates the next incremental file after the fsync.
  std::function<void(Result<void>)> on_made;

  Result<void> written;
  Result<void> synced;
  microseconds write_took{};
  microseconds sync_took{};
  Result<std::unique_ptr<IncrFile>> made = std::unique_ptr<IncrFile>();

  const MonoTime begun = read_boot_clock();
  [[nodiscard]] bool is_overdue(MonoTime now) const { return now - begun >= kTimeout; }
  // Performs the job. Only the background thread calls this function.
  void run() {
    MonoTime since = read_boot_clock();
    if (writes) written = file->write(pieces, end, syncs);
    write_took = time_since(since);
    since = read_boot_clock();
    if (written && syncs) synced = file->sync(writes ? file->size() : size);
    sync_took = time_since(since);
    if (make && synced) made = make();
    // Unlike a promise, this makes no system call if nothing waits.
    const std::lock_guard lock(mutex_);
    is_finished_ = true;
    finished_.notify_all();
  }
  // Waits for the job and returns whether it has finished. The timeout counts from the job's creation.
  [[nodiscard]] bool wait(nanoseconds timeout) const {
    const auto left = std::max(nanoseconds{0}, nanoseconds(begun + timeout - read_boot_clock()));
    std::unique_lock lock(mutex_);
    return finished_.wait_for(lock, left, [this] { return is_finished_; });
  }

 private:
  static microseconds time_since(MonoTime when) {
    return std::chrono::duration_cast<microseconds>(read_boot_clock() - when);
  }

  mutable std::mutex mutex_;
  mutable std::condition_variable finished_;
  bool is_finished_ = false;
};

}  // namespace skein
