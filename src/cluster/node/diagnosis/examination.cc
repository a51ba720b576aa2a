#include "examination.h"
#include "diagnosis/doctor_parts.h"
#include "diagnosis/sync_report.h"
#include "members/forming.h"
#include "members/removal_check.h"
#include "placement/replica_exchange.h"
#include "restart_guard/restart_guard.h"
#include "state/datasets.h"
#include "state/decisions.h"
#include "state/guard_state.h"

namespace skein::member {

LinkFacts Examination::link_facts(NodeIndex index) const {
  const NodeLinks& link = links(index);
  return {.out_is_up = link.accepts_connections(),
          .in_exists = !link.in.is_none(),
          .out_created = link.out_created,
          .out_lost = link.out_lost,
          .open_slots = link.open_slots,
          .open_since = link.open_since,
          .out_failing_since = link.out_failing_since};
}

template <typename Look>
auto Examination::look_at_self(MonoTime now, Look&& look) const {
  DataStatus data = data_;
  // A link that is new, to another primary perhaps, says nothing of how old the data is.
  if (self().is_replica()) data.primary_silence = data_age_.for_election(now);
  return look(
      Patient{.topology = topology_,
              .health = health_,
              .settings = settings_,
              .state = shared_.state,
              .data = data,
              .write_lease_end = lease_.end(),
              .voted_out = lease_.voted_out(),
              .holding_back = uses_.guard_state.is_active(),
              .has_old_data = uses_.guard_state.has_old_data(),
              .recovery_wait = describe_recovery(),
              .links = [this](NodeIndex index) { return link_facts(index); },
              .lost_handshakes = uses_.decisions.lost_handshakes(),
              .twins = uses_.decisions.twins(),
              .not_formed = uses_.forming.obstacle() && !uses_.forming.is_waiting_spare()
                                ? &*uses_.forming.obstacle()
                                : nullptr,
              .started = shared_.started,
              .now = now,
              .quorum = uses_.quorum.record(),
              .is_cut_off = uses_.quorum.is_cut_off(),
              .exchange_advice = advise_exchange(),
              .shard_id = shared_.shard_id,
              .refuses_force = [this](NodeIndex replica) { return uses_.sync_report.refuses_force(replica); },
              .own_rank = uses_.datasets.rank_of(kSelf),
              .is_switching = uses_.sync_report.is_switching()});
}

std::vector<Diagnosis> Examination::findings(MonoTime now) const {
  std::vector<Diagnosis> all;
  look_at_self(now, [&](const Patient& patient) {
    all = examine(patient);
    if (auto unreachable = examine_unreachable(patient)) all.push_back(std::move(*unreachable));
  });
  return all;
}

Viewpoint Examination::viewpoint(MonoTime now) const {
  const NodeIndex primary = self().primary.is_none() ? kSelf : self().primary;
  const doctor::Nodes lost = look_at_self(now, [&](const Patient& patient) {
    return doctor::lost_from_shard(patient, primary, doctor::silent_nodes(patient));
  });
  Viewpoint view{.self = self().id, .shard = ids_of(topology_, lost)};
  if (const insync::Record* record = uses_.quorum.record()) view.voters = record->acceptors;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == primary || node.primary == primary) view.shard.push_back(node.id);
    if (node.is_voter()) view.voters.push_back(node.id);
  });
  return view;
}

std::vector<Diagnosis> Examination::find_closed_ports(MonoTime now) const {
  if (uses_.removal_check.is_removed()) return {};
  return look_at_self(now, [](const Patient& patient) { return examine_bus_ports(patient); });
}

}  // namespace skein::member
