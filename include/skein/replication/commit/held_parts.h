// Divides one client's unsent output into parts that wait for different offsets, so that the client can
// execute more commands while its earlier writes are being committed.
//
// A part holds everything from its first byte to the end of the output, because replies stay in order. The
// output before the first part can be sent. Positions count from the first unsent byte.
#pragma once

#include <vector>

#include <skein/base/time.h>
#include <skein/replication/commit/commit_kinds.h>

namespace skein {

class HeldParts {
 public:
  // A client stops executing when the stream has grown by this much since its oldest uncommitted write. That
  // slows a bulk load to the pace of the AOF's fsyncs. WriteWindow does the same for the replicas.
  static constexpr std::int64_t kMaxBytesAhead = std::int64_t{8} << 20;
  static constexpr std::size_t kMaxParts = 1024;

  struct Part {
    std::size_t begin;
    Commit commit;
    ReplOffset offset;
    MonoTime since;
  };

  // Holds the output that was added after the last `on_checked`.
  void add(Commit commit, ReplOffset offset, MonoTime now);
  // Records that the first `size` bytes of the output need no other holds than those added so far.
  void on_checked(std::size_t size) { checked_ = size; }
  // Removes the parts whose offset is at most `committed`.
  void release(Commit commit, ReplOffset committed);
  void on_sent(std::size_t bytes);

  [[nodiscard]] bool empty() const { return parts_.empty(); }
  // Returns how many bytes can be sent. There must be a part.
  [[nodiscard]] std::size_t committed_size() const;
  // Returns the oldest part that waits for this kind of commit, or null.
  [[nodiscard]] const Part* first(Commit commit) const;
  [[nodiscard]] bool is_full() const;

 private:
  // Returns whether new output is held until `offset` anyway.
  [[nodiscard]] bool covers(Commit commit, ReplOffset offset) const;
  [[nodiscard]] const Part* last(Commit commit) const;

  std::vector<Part> parts_;  // The positions ascend, and so do the offsets of each kind.
  std::size_t checked_ = 0;
};

}  // namespace skein
