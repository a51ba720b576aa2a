// Decides whether a standalone primary that has crashed first copies the dataset of one of its replicas, and
// how long it waits for them. Does no I/O. See src/replication/README.md#restart-recovery.
//
// Invariant: the primary serves neither clients nor syncs while a replica that keeps offering later writes
// has not been copied, unless the copies fail. It never copies a dataset that its own contains.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <skein/base/dataset_order.h>
#include <skein/base/time.h>

namespace skein {

// A running primary saves this record, so that after a crash it knows how many replicas to wait for.
struct ReplicaNote {
  ReplicationId id{};        // The replication ID under which the primary accepts writes.
  std::size_t replicas = 0;  // How many replicas that can offer their data have synced under that ID.

  friend bool operator==(const ReplicaNote&, const ReplicaNote&) = default;
};

// A replica's description of its dataset.
struct RecoveryOffer {
  DataStamp data;
  bool has_diverged = false;  // The data may differ from the stream, for example on a writable replica.

  [[nodiscard]] std::string encode() const;
  [[nodiscard]] static std::optional<RecoveryOffer> parse(std::string_view text);

  friend bool operator==(const RecoveryOffer&, const RecoveryOffer&) = default;
};

class PrimaryRecovery {
 public:
  // A running replica repeats its offer every second.
  static constexpr seconds kWait{3};
  static constexpr seconds kCopyTimeout{10};  // A copy fails if no data arrives for this long.
  static constexpr int kMaxCopies = 4;
  static constexpr int kMaxFailuresPerReplica = 2;
  static constexpr std::size_t kMaxReplicas = 64;

  // `loaded` is where the primary's files end, with an empty ID if they have no position. `ancestry` lists
  // the earlier streams that they continue.
  PrimaryRecovery(const ReplicaNote& note, const DataStamp& loaded,
                  std::vector<DatasetPosition::Ancestor> ancestry, MonoTime now);

  // Returns true if the replica must send its dataset now. `replica` is its address.
  [[nodiscard]] bool on_offer(const std::string& replica, const RecoveryOffer& offer, MonoTime now);
  void on_copy_progress(MonoTime now);
  // Reports that the whole dataset has arrived. Loading it has no timeout.
  void on_copy_received();
  void on_copy_installed(MonoTime now);
  void on_copy_failed(MonoTime now);
  void on_tick(MonoTime now);

  [[nodiscard]] bool is_done() const { return std::holds_alternative<Done>(phase_); }
  // If this returns true, the caller must abandon the copy and call on_copy_failed().
  [[nodiscard]] bool is_copy_stalled(MonoTime now) const;
  [[nodiscard]] std::size_t missing_replicas() const;
  // Returns the address of a replica that has offered later writes than the primary has now, or "".
  [[nodiscard]] std::string newer_replica() const;

 private:
  struct Candidate {
    std::string replica;
    DataStamp data;
    MonoTime seen_at;
    int failures = 0;
  };
  struct Waiting {};
  struct Copying {
    std::size_t candidate;
    std::optional<MonoTime> deadline;  // It is empty once the dataset has arrived.
  };
  struct Done {};

  [[nodiscard]] bool has_later_writes(const DataStamp& data) const;
  [[nodiscard]] bool has_heard_enough(MonoTime now) const;
  [[nodiscard]] const Candidate* choose_candidate(MonoTime now) const;

  ReplicaNote note_;
  DatasetPosition own_;
  MonoTime deadline_;
  std::set<std::string> reported_;
  std::vector<Candidate> candidates_;
  int copies_ = 0;
  std::variant<Waiting, Copying, Done> phase_;
};

}  // namespace skein
