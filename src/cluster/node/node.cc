#include <skein/cluster/node/node.h>

#include "member.h"

namespace skein {

ClusterNode::ClusterNode(NodeSettings settings, std::optional<SavedState> saved, Random random,
                         const SlotKeys& keys, Now now)
    : member_(std::make_unique<member::Member>(std::move(settings), std::move(saved), random, keys, now)) {}
ClusterNode::~ClusterNode() = default;
ClusterNode::ClusterNode(ClusterNode&&) noexcept = default;

void ClusterNode::on_tick(Now now) { member_->on_tick(now); }
void ClusterNode::on_wake(Now now) { member_->on_wake(now); }
void ClusterNode::on_link_up(LinkId link, Now now) { member_->on_link_up(link, now); }
void ClusterNode::on_link_down(LinkId link, Now now) { member_->on_link_down(link, now); }
void ClusterNode::on_packet(const PacketOrigin& origin, std::string_view bytes, Now now) {
  member_->on_packet(origin, bytes, now);
}
void ClusterNode::on_resolved(ResolvedName result) { member_->seeds.on_resolved(std::move(result)); }
void ClusterNode::on_saved(SaveTicket ticket, Now now) { member_->on_saved(ticket, now); }
void ClusterNode::on_settings(NodeSettings settings, Now now) {
  member_->on_settings(std::move(settings), now);
}
void ClusterNode::on_data(DataStatus facts, Now now) { member_->on_data(std::move(facts), now); }
bool ClusterNode::wants_data() const { return member_->mf_state.wants_data(); }
Effects ClusterNode::take_effects() { return member_->take_effects(); }

bool ClusterNode::has_joined() const { return member_->forming.has_joined(); }
const NodeId& ClusterNode::shard_id() const { return member_->heartbeats.own_shard_id(); }
bool ClusterNode::is_yielding() const { return member_->mf_state.is_yielding(); }
MonoTime ClusterNode::write_lease_end() const { return member_->write_lease.write_lease_end(); }
std::uint64_t ClusterNode::lease_renewals() const { return member_->lease().renewals(); }

SlotMigrator& ClusterNode::migrator() { return member_->migration_jobs; }
const SlotMigrator& ClusterNode::migrator() const { return member_->migration_jobs; }

std::vector<MigrationStep> ClusterNode::advance_migration(const MigrationOwnerStatus& status, Now now) {
  std::vector<MigrationStep> steps = member_->migration_jobs.advance(status, now);
  if (member_->outbox().is_save_due()) member_->settle_input(now);
  return steps;
}

void ClusterNode::announce_fault(const Diagnosis* fault) { member_->outages.set_own_fault(fault); }

void ClusterNode::set_replica_obstacles(std::span<const std::pair<NodeId, Obstacle>> connected) {
  member_->shard_watch.set_replica_obstacles(connected);
}

UnsavedState ClusterNode::unsaved_state(Now now) const { return member_->unsaved_state(now); }

const Topology& ClusterNode::topology() const { return member_->knowledge().topology(); }
ClusterState ClusterNode::state() const { return member_->knowledge().state; }
Epoch ClusterNode::current_epoch() const { return member_->knowledge().voter().current_epoch; }
Epoch ClusterNode::last_vote_epoch() const { return member_->knowledge().voter().last_vote_epoch; }
bool ClusterNode::is_saving() const { return member_->outbox().is_waiting(); }
const NodeSettings& ClusterNode::settings() const { return member_->knowledge().settings; }

}  // namespace skein
