// The file at the end of an append-only folder, which is being written: the stream's bytes in blocks, each
// followed by its seal (skein/append_only/seal.h).
//
// One thread at a time, but for `sync`.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include <skein/append_only/seal.h>
#include <skein/base/ids.h>
#include <skein/base/result.h>
#include <skein/disk/append_file.h>

namespace skein {

class Increment {
 public:
  // Goes on in `file`, whose secret this is, with the first write. `db` is the one that the stream goes on
  // in; below zero: it will say.
  Increment(AppendFile file, std::string secret, int db);

  // Where the stream stands behind what is written.
  struct Stand {
    ReplicationId id;
    ReplOffset offset;
  };
  // All of it, or nothing and an error. Sealed if that is wanted, and where a power cut could leave the like.
  // `pieces` is as before when it returns.
  Result<void> write(std::vector<std::string_view>& pieces, const Stand& end, bool seals);
  // All of it is on the disk: says so at its end, so that what is wrong there later is damage.
  Result<void> close(const Stand& end);
  // From now on a write is also sealed if its length differs from that of the stream it covers, as when pings
  // are left out. After a crash the last seal and the length of what follows it then give the exact offset.
  void keep_offset_exact() { keeps_offset_exact_ = true; }
  // Returns the stream offset at the end of the last write, or nullopt before the first.
  [[nodiscard]] std::optional<ReplOffset> end_offset() const { return end_offset_; }
  // Writes a seal with this position, even if there are no new commands.
  Result<void> record_position(const Stand& end);
  [[nodiscard]] bool is_sealed() const { return is_sealed_; }
  // After an error it is not to be written any more. May run beside `write`: `size` is what was written
  // before.
  Result<void> sync(std::uint64_t size);
  [[nodiscard]] std::uint64_t size() const { return file_.size(); }
  [[nodiscard]] bool has_name() const { return file_.has_name(); }

 private:
  AppendFile file_;
  std::string secret_;
  append_only::Block block_;
  std::string begin_;  // the line
  std::string select_;
  bool has_begun_ = false;
  std::atomic<std::uint64_t> synced_{0};
  bool is_sealed_ = false;
  bool keeps_offset_exact_ = false;
  std::optional<ReplOffset> end_offset_;
};

}  // namespace skein
