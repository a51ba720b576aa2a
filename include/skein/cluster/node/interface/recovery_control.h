// Decides after a restart, and at each sync, whose data the shard continues
// (src/replication/README.md#restart-recovery).
#pragma once

#include <optional>

#include <skein/base/ids.h>
#include <skein/base/time.h>
#include <skein/cluster/node/rules/recovery_points.h>
#include <skein/cluster/node/types/inputs.h>

namespace skein {

namespace member {
class Member;
}

class RecoveryControl {
 public:
  explicit RecoveryControl(member::Member& member) : member_(&member) {}

  // The owner has found no data to load, before the first tick or once that is known. With slots
  // and replicas the node lets itself be replaced (rules/recovery.h); else nothing.
  void hold_back_without_data(Now now);
  // The owner has loaded data that end there. A replica that has more of the same history is offered
  // this node's place, instead of copying the older data.
  void compare_data(const DataPosition& place, Now now);
  // Replicas would overwrite what they have: it holds back, or they have not told yet.
  [[nodiscard]] bool refuses_replicas() const;
  // Reports the position in a replica's PSYNC. Call it before refuses_replicas().
  void on_sync_request(const DataPosition& position, Now now);
  // Returns the replication ID for this primary's writes. The owner checks it after each input, and when it
  // stops replicating. Without a grant, a primary keeps its ID and expires no keys.
  [[nodiscard]] const std::optional<IdGrant>& id_grant() const;
  // A full sync carries the sender's recovery points. The receiver first calls decide_replacement(), with
  // these two results in its OutgoingData, and then adopts the points.
  [[nodiscard]] RecoveryPoints recovery_points() const;
  [[nodiscard]] bool is_data_held_elsewhere() const;
  void follow_recovery_points(RecoveryPoints points);
  // This node holds back now: no replica is served, no client's keys.
  [[nodiscard]] bool is_holding_back() const;
  // A replica's primary has lost the data that this node has, and may copy them from it.
  [[nodiscard]] bool gives_data_to_primary() const;

 private:
  member::Member* member_;
};

}  // namespace skein
