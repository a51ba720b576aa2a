// What BGREWRITEAOF, DEBUG LOADAOF and INFO ask of the append-only file.
//
// `server` implements it; command tests fake it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <skein/base/result.h>

namespace skein {

struct AofStatus {
  bool on = false;
  bool rewrite_scheduled = false;
  // The child waits for a sync to end; or it has written its part, and the manifest does not say so yet.
  bool is_rewriting_without_child = false;
  std::uint64_t rewrites_failed_in_a_row = 0;
  std::string trouble;  // why it cannot be written; empty: it can
  std::uint64_t size = 0;
  std::uint64_t base_size = 0;  // when it was rewritten last
  std::uint64_t waiting = 0;    // bytes that are not written yet
  // Bytes that clients were told of, and a kill would lose: the disk is full or slow.
  std::uint64_t unwritten_told = 0;
  bool syncing = false;
  std::uint64_t delayed = 0;        // writes that came beside a sync
  std::uint64_t slow_syncs = 0;     // for which their replies did not wait
  std::vector<std::string> kept{};  // earlier data under names of their own, the oldest first
};

class AppendOnlyActions {
 public:
  virtual ~AppendOnlyActions() = default;
  [[nodiscard]] virtual AofStatus append_only_facts() = 0;
  // BGREWRITEAOF. `later`: not before the call is over.
  enum class Rewrite : std::uint8_t { kStarted, kScheduled, kUnderWay, kFailed };
  virtual Rewrite rewrite(bool later) = 0;
  // DEBUG LOADAOF: the data are what the files hold.
  virtual Result<void> reload_append_only() = 0;
};

}  // namespace skein
