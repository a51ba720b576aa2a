// Decides which generation this node writes in while it is a primary, and which replication IDs count as
// versions of its shard's data. Rule numbers refer to src/replication/README.md#dataset-versions.
#pragma once

#include <optional>

#include <skein/base/data_version.h>

#include "member_part.h"
#include "shard_records.h"

namespace skein::member {

// How far a primary is with the recovery after its restart.
enum class RecoveryProgress : std::uint8_t {
  kWaiting,  // It is loading, or another node may have newer data. It keeps its ID and expires nothing.
  kOpen,     // It serves, but takes its generation only with the first write, expiry or sync.
  kFinished,
};

class Versions final : public Part {
 public:
  struct Uses {
    const ShardRecords& records;
  };
  Versions(SharedState& shared, const Uses& uses);

  // Returns the generation in `id`, or nullopt if `id` is not a version of this shard's data.
  [[nodiscard]] std::optional<Generation> generation_of(const ReplicationId& id) const;
  [[nodiscard]] std::optional<DataVersion> version_of(const ReplicationId& id, ReplOffset offset) const;
  [[nodiscard]] std::optional<DataVersion> own() const {
    return version_of(data_.stamp.id, data_.stamp.offset);
  }

  // Records the replication ID of another node of this shard, so that this node's generation exceeds it.
  void hear(const ReplicationId& id);
  void restore(Generation highest) { edit<VersionFacts>({}).highest_generation = highest; }
  // Gives the first generation to a new or reset node. Its shard ID is new, so nothing needs to be saved.
  void on_new_shard();
  // Keeps a planned primary from starting to serve until nodes.conf has its slots. After a crash it would
  // otherwise have keys but no role, and those keys would keep it from applying the plan again.
  void await_saved_plan() { plan_barrier_ = outbox_.last_barrier(); }
  // Called after each input. While synchronous replication is on, the shard record replaces `progress`.
  void update(RecoveryProgress progress, MonoTime now);

  // The ID for this primary's writes. It is empty on a replica, and until recovery lets a primary serve.
  [[nodiscard]] const std::optional<IdGrant>& grant() const { return grant_; }
  [[nodiscard]] const std::optional<Generation>& chosen() const { return chosen_; }
  // Returns whether the server has switched to a granted ID.
  [[nodiscard]] bool has_taken_generation() const { return grant_ && data_.uses_granted_id; }
  [[nodiscard]] bool refuses_replicas() const { return unsaved_ && !unsaved_->is_overdue; }
  // Returns whether this primary is saving its plan, or its generation after a recovery. A promoted node
  // needs no such wait, because it does not stop replicating until the same save has completed.
  [[nodiscard]] bool refuses_clients() const {
    if (shared_.state == ClusterState::kOk) return false;
    return !outbox_.is_saved(plan_barrier_) || (unsaved_ && !grant_ && shared_.promoted == MonoTime{});
  }

 private:
  struct Unsaved {
    SaveTicket ticket;
    MonoTime since;
    bool is_overdue = false;
  };

  [[nodiscard]] std::uint32_t shard_hash() const;
  void withdraw_grant();
  void grant_generation(const Generation& generation);
  void update_asynchronous(MonoTime now);
  void grant_when_saved(MonoTime now);

  const Uses uses_;
  Random id_random_;
  std::optional<Generation> chosen_;  // The generation that is granted or being saved.
  insync::Term chosen_term_ = 0;      // The term for which it was chosen, or 0 in asynchronous mode.
  std::optional<Unsaved> unsaved_;
  std::uint64_t plan_barrier_ = 0;
  std::optional<IdGrant> grant_;
  ReplicationId seen_id_;  // The last ID of this node's own data whose generation was recorded.
};

}  // namespace skein::member
