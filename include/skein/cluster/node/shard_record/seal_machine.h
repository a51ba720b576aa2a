// Decides when this node writes or erases its seal, and how far it may acknowledge writes meanwhile. It does
// no I/O. See src/cluster/node/sync/README.md#the-seal.
//
// Invariant: any seal that a restart could find covers every write that its incarnation has acknowledged.
#pragma once

#include <limits>
#include <optional>
#include <string>
#include <string_view>

#include <skein/base/backoff.h>
#include <skein/base/result.h>
#include <skein/cluster/node/shard_record/seal.h>

namespace skein::insync {

// The state of the server's dataset.
struct SealStatus {
  DataStamp data;  // The end of the data in memory.
  // The position that the AOF would have after a power loss, with the ID none if that is not known yet. It is
  // unset unless each write is to be sealed, which needs a working AOF with `appendfsync always`.
  std::optional<DataStamp> fsynced;
};

// Asks the server to replace the seal file's contents durably. Without `seal`, the file is erased.
struct SealWrite {
  std::optional<Seal> seal;
};

class SealMachine {
 public:
  static constexpr ReplOffset kNoLimit{std::numeric_limits<std::int64_t>::max()};

  // Returns the next write, if one is due and none is running. `is_needed` says that `incarnation` is a
  // member of the in-sync set of a shard that has other nodes.
  [[nodiscard]] std::optional<SealWrite> update(Incarnation incarnation, bool is_needed,
                                                const SealStatus& status, MonoTime now);
  // Reports the outcome of that write. Call update() afterwards.
  void on_written(const Result<void>& outcome, MonoTime now);

  // Returns the offset in the stream `id` up to which `incarnation` may acknowledge writes.
  [[nodiscard]] ReplOffset limit(Incarnation incarnation, const ReplicationId& id) const;
  // The same for the incarnation and the stream of the last update().
  [[nodiscard]] ReplOffset limit() const { return limit(incarnation_, id_); }

  // Returns whether a restart could find a seal of the present incarnation.
  [[nodiscard]] bool may_be_on_disk() const { return may_be_on_disk_; }
  // Returns whether the seal of `incarnation` can be neither advanced nor erased. The node must then take a
  // new incarnation, for which the file says nothing.
  [[nodiscard]] bool is_abandoned(Incarnation incarnation) const { return incarnation == abandoned_; }
  // Returns whether the seal is behind the data, as of the last update().
  [[nodiscard]] bool awaits_disk() const { return waiting_since_ || (covered_ && !may_be_on_disk_); }
  // Returns whether acknowledgements have waited unusually long for the AOF or the seal file.
  [[nodiscard]] bool is_stalled() const { return is_stalled_; }
  // Returns why the last write failed, until a seal has been written again or none is wanted.
  [[nodiscard]] const std::string& error() const { return error_; }
  // Returns the value of `sync_seal_state` in INFO.
  [[nodiscard]] std::string_view state_name() const;

 private:
  struct Running {
    SealWrite write;
    Incarnation incarnation = 0;
  };

  [[nodiscard]] std::optional<SealWrite> choose_write(bool seals, const std::optional<DataVersion>& fsynced,
                                                      MonoTime now) const;

  Incarnation incarnation_ = 0;
  std::optional<Incarnation> abandoned_;
  ReplicationId id_;
  std::optional<Generation> generation_;  // The generation in `id_`.
  // While this is set, acknowledgements stop here, and no lower seal is written.
  std::optional<DataVersion> covered_;
  bool may_be_on_disk_ = false;
  bool must_erase_ = false;  // A write has failed, so the file's contents are unknown.
  std::optional<Running> running_;
  std::optional<MonoTime> waiting_since_;
  bool is_stalled_ = false;
  std::string error_;
  Backoff backoff_{seconds{1}, seconds{16}};
};

}  // namespace skein::insync
