#include "commands/failover_command.h"

#include <algorithm>

#include <skein/base/text.h>
#include <skein/cluster/node/types/names.h>
#include <skein/cluster/topology/slot_ranges.h>

#include "commands/refusals.h"

namespace skein::member {

Result<void> FailoverCommand::failover(Args options, Now now) {
  bool force = false;
  bool takeover = false;
  if (!options.empty()) {
    takeover = equals_ignore_case(options[0], "takeover");
    force = takeover || equals_ignore_case(options[0], "force");
    if (!force || options.size() > 1) return refusal("syntax error");
  }
  if (takeover && self().is_primary() && uses_.in_sync.is_stuck(now.mono)) {
    override_record(now);
    return {};
  }
  if (takeover && self().is_primary() && uses_.guard.stop_waiting(now)) return {};
  if (self().is_primary()) return refusal("You should send CLUSTER FAILOVER to a replica");
  if (self().primary.is_none()) return refusal("I'm a replica but my master is unknown to me");
  const bool ends_series = force && !takeover && uses_.records.is_synchronous() && !uses_.records.is_member();
  if (ends_series && !uses_.exits.allows_force()) {
    return refusal(
        "This replica is not in the in-sync set and may lack acknowledged writes. Use a replica that is in sync, or CLUSTER FAILOVER TAKEOVER to accept the loss");
  }
  if (!force && is_primary_down())
    return refusal("Master is down or failed, please use CLUSTER FAILOVER FORCE");
  // Refuse to promote an empty replica if another has the data, because that one would resync and lose it.
  const NodeIndex sibling = uses_.datasets.sibling_with_data();
  const bool was_in_sync = data_.offset.value != 0 && data_age_.at(now.mono) != milliseconds::max();
  const bool has_nothing = !was_in_sync && !uses_.records.is_member() && !uses_.guard_state.has_shard_data();
  if (force && has_nothing && !sibling.is_none()) {
    return refusal(
        "This replica has none of its master's data, but replica {} has it. Send CLUSTER FAILOVER to that replica",
        name_node(topology_.node(sibling)));
  }

  uses_.mf_state.bid().end();
  uses_.elections.stop();
  if (takeover) {
    uses_.decisions.decide(EventLevel::kWarning, "kTakeover", "Taking over the master (user request).", now);
    take_over(now);
  } else if (force) {
    uses_.decisions.decide(EventLevel::kWarning, "kForced", "Forced failover user request accepted.", now);
    if (ends_series)
      uses_.exits.end_series("CLUSTER FAILOVER FORCE was sent to a replica that is not in sync", now);
    uses_.mf_state.bid().force(now.mono);
    uses_.elections.run_election(now);
  } else {
    uses_.decisions.decide(EventLevel::kWarning, "kRequested", "Manual failover user request accepted.", now);
    uses_.manual_failover.request_failover(now);
  }
  return {};
}

void FailoverCommand::take_over(Now now) {
  if (self().is_primary()) return override_record(now);
  // Having the highest epoch is not enough, because a restarted replica has loaded its primary's epoch.
  uses_.epochs.bump_epoch();
  if (uses_.records.is_in_use()) uses_.records.join_shard_of_primary();
  if (uses_.records.newest() != nullptr) override_record(now);
  uses_.promotion.replace_primary(std::nullopt, now);
}

// Bus links are opened at the next tick, so replication can be up while there is none.
bool FailoverCommand::is_primary_down() const {
  if (topology_.node(self().primary).has_failed()) return true;
  const NodeLinks& link = links(self().primary);
  const bool replicates = data_.primary_link_up && data_.primary_silence < settings_.node_timeout;
  return link.sending().is_none() && link.out_created != MonoTime{} && !replicates;
}

void FailoverCommand::override_record(Now now) {
  auto claim = uses_.records.is_synchronous() ? uses_.own_claim.successor_claim() : std::nullopt;
  if (claim) {
    // This node's record may be outdated, so it also keeps the slots that its shard has announced.
    claim->slots = claim->slots | topology_.slots_of(self().is_primary() ? kSelf : self().primary);
    claim->epoch = std::max(self().config_epoch, uses_.records.record()->claim->epoch);
  }
  uses_.records.begin_series(uses_.records.is_synchronous(), claim);
  if (!uses_.records.is_synchronous()) return;
  uses_.decisions.decide(
      EventLevel::kWarning, "kSyncOverride",
      "TAKEOVER overrides synchronous replication: this node is now the only member of the in-sync set. Acknowledged writes that it lacks are lost",
      now);
}

}  // namespace skein::member
