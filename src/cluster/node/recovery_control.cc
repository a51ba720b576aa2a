#include <skein/cluster/node/interface/recovery_control.h>

#include "member.h"

namespace skein {

void RecoveryControl::hold_back_without_data(Now now) {
  member_->guard.begin(std::nullopt, now);
  member_->settle_input(now);
}

void RecoveryControl::compare_data(const DataPosition& place, Now now) {
  member_->guard.begin(place, now);
  member_->settle_input(now);
}

bool RecoveryControl::refuses_replicas() const {
  // A replica that is catching up with a new generation would send its older data under the new ID.
  const DataStatus& data = member_->knowledge().data;
  const bool is_catching_up = data.is_replicating && data.primary_link_up && !data.has_diverged &&
                              data.stamp.id != data.replication_id;
  return is_catching_up || member_->guard.refuses_replicas() || member_->records.is_fenced() ||
         member_->versions.refuses_replicas() || member_->following.is_demotion_pending();
}

void RecoveryControl::on_sync_request(const DataPosition& position, Now now) {
  member_->versions.hear(position.history);
  member_->guard.on_sync_request(position, now);
  member_->settle_input(now);
}

const std::optional<IdGrant>& RecoveryControl::id_grant() const { return member_->versions.grant(); }

RecoveryPoints RecoveryControl::recovery_points() const { return member_->recovery_log.points(); }

bool RecoveryControl::is_data_held_elsewhere() const {
  return member_->recovery_log.is_data_held_elsewhere();
}

void RecoveryControl::follow_recovery_points(RecoveryPoints points) {
  member_->recovery_log.replace(std::move(points));
}

bool RecoveryControl::is_holding_back() const {
  return member_->guard_state.is_active() || member_->in_sync.refuses_clients(member_->knowledge().last_tick);
}

bool RecoveryControl::gives_data_to_primary() const {
  return member_->guard_state.gives_data_to_primary() || member_->succession.gives_data_to_primary();
}

}  // namespace skein
