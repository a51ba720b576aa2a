#include <skein/cluster/gossip/hosts.h>
#include <skein/cluster/gossip/judgement.h>
#include <skein/cluster/node/interface/node_views.h>
#include <skein/doctor/condition.h>

#include "diagnosis/host_loss.h"
#include "member.h"

namespace skein {

std::string NodeViews::nodes_text(Now now, ClientLink client) const {
  return member_->views.nodes_text(now, client);
}

Result<std::vector<std::string>> NodeViews::replicas(std::string_view id, Now now, ClientLink client) const {
  return member_->node_commands.replicas(id, now, client);
}

std::vector<SlotsEntry> NodeViews::slots_view(ClientLink client) const {
  return member_->views.slots_view(client);
}

std::string NodeViews::slots_view_version() const { return member_->views.slots_view_version(); }

std::vector<Shard> NodeViews::shards_view(ClientLink client) const {
  return member_->views.shards_view(client);
}

std::vector<LinkView> NodeViews::links_view(Now now) const { return member_->views.links_view(now); }

ClusterInfo NodeViews::info() const { return member_->views.info(); }

DoctorReport NodeViews::doctor_report(Now now) const { return member_->findings.doctor_report(now.mono); }

std::string NodeViews::doctor_text(Now now) const { return format_report(diagnose({}, doctor_report(now))); }

ShardOutages NodeViews::shard_outages(MonoTime now) const { return member_->findings.shard_outages(now); }

LossPrediction NodeViews::predict_loss(bool of_zone) const {
  return member::predict_loss(member_->knowledge(), member_->tables(), member_->records, member_->sync_report,
                              of_zone);
}

std::vector<ShardGuarantee> NodeViews::guarantees() const { return member_->sync_report.guarantees(); }

std::uint64_t NodeViews::replacement_takeovers() const { return member_->replacement.takeovers(); }

std::string_view NodeViews::replacement_wait() const { return member_->replacement.wait(); }

LeaseFigures NodeViews::lease_figures() const { return member_->lease().figures(); }

std::string_view NodeViews::failback_state() const { return member_->failback.state_name(); }

std::string_view NodeViews::replica_exchange_state() const { return member_->exchange.state_name(); }

bool NodeViews::may_owe_replica() const {
  return member_->exchange.has_lender() && member_->knowledge().topology().replicas_of(kSelf).size() > 1;
}

std::string NodeViews::forming_wait() const {
  const auto& obstacle = member_->forming.obstacle();
  return obstacle ? obstacle->reason : "";
}

std::size_t NodeViews::count_inbound_only_peers() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(member_->tables().links, &member::NodeLinks::sends_inbound));
}

std::string_view NodeViews::restart_guard_state() const {
  if (member_->guard_state.is_active()) return "waiting-for-replica";
  return member_->guard_state.refuses_clients() ? "comparing" : "inactive";
}

std::string_view NodeViews::recovery_state() const {
  if (const RecoveryDecision* decision = member_->succession.recovery()) return decision->state_name();
  return member_->guard.state_name();
}

bool NodeViews::awaits_epoch() const { return member_->epochs.awaits_epoch(); }

SyncInfo NodeViews::sync_info() const { return member_->sync_report.info(); }

QuorumInfo NodeViews::quorum_info() const { return member_->sync_report.quorum_info(); }

std::vector<Location> NodeViews::locations() const {
  return HostNames(member_->knowledge().topology(), member_->tables().health).locations();
}

bool NodeViews::is_hearsay(NodeIndex index) const { return member_->tables().health.at(index).hearsay; }

std::vector<NodeIndex> NodeViews::primaries_with_functions() const {
  return find_primaries_with_functions(member_->knowledge().topology(), member_->tables().health);
}

std::uint64_t NodeViews::refused_packets() const { return member_->packets.refused(); }

}  // namespace skein
