#include "examination.h"
#include "members/forming.h"
#include "members/removal_check.h"
#include "members/spare_search.h"
#include "migration/handover.h"
#include "migration/migration_jobs.h"
#include "outages.h"
#include "replica_exchange.h"
#include "restart_guard/restart_guard.h"
#include "settings/drift.h"
#include "settings/settings_exchange.h"
#include "state/decisions.h"
#include "state/guard_state.h"
#include "sync/sync_report.h"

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
  if (self().is_replica()) data.primary_silence = data_age_.at(now);
  return look(Patient{.topology = topology_,
                      .health = health_,
                      .settings = settings_,
                      .state = shared_.state,
                      .data = data,
                      .write_lease_end = lease_.end(),
                      .voted_out = lease_.voted_out(),
                      .holding_back = uses_.guard_state.is_active(),
                      .has_old_data = uses_.guard_state.has_old_data(),
                      .recovery_wait = uses_.guard.wait_text(),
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
                      .exchange_advice = uses_.exchange.advice()});
}

std::vector<Diagnosis> Examination::findings(MonoTime now) const {
  if (shared_.group_state != GroupState::kMember) return uses_.forming.findings();
  // The other checks would mistake the effects of the removal for network faults and a lost shard.
  if (uses_.removal_check.is_removed()) return {uses_.removal_check.finding()};
  std::vector<Diagnosis> all;
  for (auto& found : look_at_self(now, [](const Patient& patient) { return examine(patient); })) {
    all.push_back({std::string(ailment_name(found.ailment)), severity_of(found.ailment),
                   std::move(found.text), std::move(found.cure)});
  }
  for (const auto& more :
       {uses_.drift.findings(now), uses_.settings_exchange.findings(now), uses_.outages.findings(now),
        uses_.sync_report.findings(now), uses_.handover.findings(now), uses_.migration_jobs.findings(now),
        uses_.spare_search.findings(now), uses_.forming.findings()}) {
    if (!more.empty()) all = join_findings(more, std::move(all));
  }
  return all;
}

ShardOutages Examination::shard_outages(MonoTime now) const {
  return uses_.removal_check.is_removed() ? ShardOutages{} : uses_.outages.shards(now);
}

FindingCounts Examination::count_own_findings(MonoTime now) const {
  return skein::count_findings(findings(now));
}

std::vector<Finding> Examination::find_closed_ports(MonoTime now) const {
  if (uses_.removal_check.is_removed()) return {};
  return look_at_self(now, [](const Patient& patient) { return examine_bus_ports(patient); });
}

DoctorReport Examination::doctor_report(MonoTime now) const {
  const Node& node = self();
  DoctorReport report{.id = node.id,
                      .ip = node.address.ip,
                      .port = node.address.port,
                      .is_primary = node.is_primary(),
                      .slots = node.slot_count,
                      .state = shared_.state,
                      .nodes = topology_.node_count(),
                      .primaries_with_slots = topology_.voter_count(),
                      .current_epoch = voter_.current_epoch,
                      .findings = findings(now),
                      .decisions = {},
                      .group = settings_.wish.group,
                      .is_witness = node.is_witness};
  for (const Decisions::Decision& decision : uses_.decisions.last())
    report.decisions.push_back({decision.at, decision.verdict, decision.text});
  return report;
}

}  // namespace skein::member
