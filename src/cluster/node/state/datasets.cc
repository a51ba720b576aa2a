#include "datasets.h"

#include <algorithm>

#include "guard_state.h"
#include "manual_failover_state.h"
#include "mark_store.h"
#include "recovery_log.h"
#include "versions.h"

namespace skein::member {

ReplOffset Datasets::shown_offset() const {
  if (data_.has_outdated_file) return {};
  if (self().primary.is_none() || !data_.is_whole || data_.is_loading ||
      data_age_.at(shared_.last_tick) != milliseconds::max())
    return data_.offset;
  // The version counts only once this node has adopted its new primary's shard ID.
  const bool has_version =
      uses_.versions.own() && shared_.shard_id_source == topology_.node(self().primary).id;
  const bool is_foreign = !has_version && !uses_.guard_state.has_shard_data();
  return is_foreign ? ReplOffset{} : data_.offset;
}

DatasetReport Datasets::describe_data() const {
  if (!data_.is_whole || data_.has_outdated_file) return {};
  DatasetReport report{.stamp = data_.stamp};
  if (self().is_replica()) report.stamp = uses_.recovery_log.points().ranked(data_.stamp);
  const bool is_current_id = report.stamp.id == data_.replication_id;
  if (is_current_id) report.former_id = data_.former_replication_id;
  if (self().primary.is_none()) {
    report.is_from_primary = uses_.versions.has_taken_generation();
    return report;
  }
  const auto generation = uses_.versions.generation_of(report.stamp.id);
  report.is_from_primary =
      (is_current_id && uses_.guard_state.has_synced_from_primary()) ||
      (generation && generation->epoch >= topology_.node(self().primary).config_epoch.value);
  return report;
}

std::optional<DatasetReport> Datasets::report_for(NodeIndex to, MonoTime now) const {
  const NodeIndex primary = self().primary;
  if (primary.is_none()) {
    if (topology_.node(to).primary != kSelf) return std::nullopt;
    const bool is_offer = uses_.mf_state.is_paused_towards(to) && uses_.guard_state.is_active();
    return is_offer ? DatasetReport{.stamp = uses_.mf_state.offered_position()} : describe_data();
  }
  // Other shards need the report only to advise the operator about a failed primary.
  if (to != primary && topology_.node(to).primary != primary && !topology_.node(primary).has_failed() &&
      !topology_.node(primary).is_suspected())
    return std::nullopt;
  DatasetReport report = describe_data();
  StandingFacts facts = eligibility(now);
  report.is_candidate = data_.is_whole && !data_.is_stopping && reaches_majority() &&
                        check_eligibility(facts) == StandVerdict::kStand;
  // A replica that has not synced may not know of a slot migration, and could drop its keys.
  const bool is_migrating = !links(primary).open_slots.empty() || uses_.marks.has_job();
  facts.is_qualified_by_sibling = false;
  report.qualifies_newer = !is_migrating && check_eligibility(facts) == StandVerdict::kStand;
  return report;
}

DatasetRank Datasets::rank_of(NodeIndex index) const {
  return index == kSelf ? DatasetRank::of(shown_offset(), describe_data())
                        : DatasetRank::of(health_.at(index).offset, announced(index).dataset);
}

DatasetRank Datasets::rank_in_own_stream(ReplOffset offset) const {
  return DatasetRank::of(offset,
                         DatasetReport{.stamp = {data_.stamp.id, offset, offset}, .is_from_primary = true});
}

bool Datasets::is_prefix_of_primary() const {
  DatasetRank primary = rank_of(self().primary);
  primary.is_from_primary = false;
  const DatasetRank own = DatasetRank::of(data_.offset, DatasetReport{.stamp = data_.stamp});
  return !has_newer_data(own, primary) && compare_positions(own, primary) != DatasetOrder::kDivergedOlder;
}

bool Datasets::includes(const DataStamp& required) const {
  return is_contained(compare_datasets(DatasetPosition::of(required), DatasetPosition::of(data_.stamp)));
}

NodeIndex Datasets::sibling_with_data() const {
  const std::vector<NodeIndex> siblings = rival_replicas(topology_);
  const auto found = std::ranges::find_if(siblings, [&](NodeIndex index) {
    return health_.at(index).offset > ReplOffset{};
  });
  return found == siblings.end() ? kNoNode : *found;
}

StandingFacts Datasets::eligibility(MonoTime now) const {
  StandingFacts facts{.told_not_to = settings_.replica_no_failover,
                      .node_timeout = settings_.node_timeout,
                      .validity_factor = settings_.replica_validity_factor,
                      .ping_period = settings_.replica_ping_period,
                      .data_age = data_age_.for_election(now)};
  if (self().primary.is_none()) return facts;
  facts.is_outdone = shown_offset() == ReplOffset{} && !sibling_with_data().is_none();
  if (facts.data_age <= oldest_data(facts) || uses_.marks.has_job()) return facts;
  facts.is_qualified_by_sibling = std::ranges::any_of(rival_replicas(topology_), [&](NodeIndex index) {
    const Announcement& sibling = announced(index);
    return sibling.dataset && sibling.dataset->qualifies_newer &&
           now - sibling.dataset_at <= settings_.node_timeout &&
           is_newer(compare_positions(rank_of(kSelf), rank_of(index)));
  });
  return facts;
}

}  // namespace skein::member
