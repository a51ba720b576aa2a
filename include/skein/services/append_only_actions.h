// The AOF interface used by BGREWRITEAOF, DEBUG LOADAOF and INFO. The server implements it, and command tests
// use a fake.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <skein/base/result.h>

namespace skein {

struct AofStatus {
  bool on = false;
  bool rewrite_scheduled = false;
  bool rewrite_awaits_peer = false;
  // True if a rewrite is in progress but has no running snapshot: either its start is waiting for an fsync,
  // or it has finished and the manifest is not updated yet.
  bool is_rewriting_without_snapshot = false;
  std::uint64_t rewrites_failed_in_a_row = 0;
  std::string trouble;  // Why the AOF cannot be written, or empty if it can.
  std::uint64_t size = 0;
  std::uint64_t base_size = 0;  // The size of the AOF after the last rewrite.
  std::uint64_t waiting = 0;    // Buffered bytes that are not yet written to the AOF.
  // Bytes of acknowledged writes that are not in the AOF yet, because the disk is full or slow. Killing the
  // process would lose them.
  std::uint64_t unwritten_acked = 0;
  bool syncing = false;
  std::uint64_t delayed = 0;     // The number of AOF writes made while an fsync was still running.
  std::uint64_t slow_syncs = 0;  // The number of fsyncs so slow that replies stopped waiting for AOF writes.
  std::vector<std::string> kept{};  // Backup copies of replaced AOF files, oldest first.
};

class AppendOnlyActions {
 public:
  virtual ~AppendOnlyActions() = default;
  [[nodiscard]] virtual AofStatus aof_status() = 0;
  // The outcome of rewrite(), which implements BGREWRITEAOF. With `later`, the rewrite is only scheduled, as
  // is needed inside a transaction.
  enum class Rewrite : std::uint8_t { kStarted, kScheduled, kUnderWay, kFailed };
  virtual Rewrite rewrite(bool later) = 0;
  // Implements DEBUG LOADAOF, which replaces the dataset with the contents of the AOF.
  virtual Result<void> reload_append_only() = 0;
};

}  // namespace skein
