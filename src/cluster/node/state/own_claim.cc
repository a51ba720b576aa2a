#include "state/own_claim.h"

#include <algorithm>
#include <utility>

#include <skein/cluster/node/rules/epochs.h>
#include <skein/cluster/topology/slot_ranges.h>

namespace skein::member {

bool OwnClaim::needs_record() const {
  const ShardRecords& records = uses_.records;
  if (!records.is_synchronous() || !self().is_primary()) return false;
  const auto& accepted = records.own_vote().value;
  return records.mode() == FailoverMode::kRecord || has_proposed_change() || (accepted && accepted->claim);
}

bool OwnClaim::is_in_effect() const {
  return uses_.records.leads() && self().is_primary() && term_ == uses_.records.record()->term;
}

bool OwnClaim::is_recorded() const {
  return !needs_record() || (is_in_effect() && !pending_ && !has_proposed_change() &&
                             wanted_stamp_ == stamp() && wanted_ == uses_.records.record()->claim);
}

// Records alone never lead to this. It takes a TAKEOVER, or an election around a switch of the quorum.
bool OwnClaim::is_outranked(Epoch epoch) const {
  bool found = self().config_epoch > epoch;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    found = found || (index != kSelf && node.is_primary() && node.config_epoch >= epoch &&
                      uses_.records.is_in_shard(node.id));
  });
  return found;
}

insync::ShardClaim& OwnClaim::edit_pending() {
  wanted_stamp_ = {};
  return pending_ ? *pending_ : pending_.emplace();
}

bool OwnClaim::defer_epoch(Epoch epoch) {
  if (!needs_record()) return false;
  if (is_in_effect()) edit_pending().epoch = epoch;
  return true;
}

bool OwnClaim::defer_slot(Slot slot) {
  if (!needs_record()) return false;
  if (is_in_effect()) edit_pending().slots.set(slot);
  return true;
}

const SlotBitmap& OwnClaim::inherited_slots() const {
  if (std::exchange(inherited_stamp_, stamp()) == stamp()) return inherited_;
  const insync::Record& record = *uses_.records.record();
  inherited_ = record.claim ? record.claim->slots : SlotBitmap{};
  for (const NodeIndex owner : uses_.records.find_newer_owners(record))
    inherited_ = inherited_ - topology_.slots_of(owner);
  return inherited_;
}

std::optional<insync::ShardClaim> OwnClaim::successor_claim() const {
  const auto& claim = uses_.records.record()->claim;
  if (!claim) return std::nullopt;
  const Epoch known = max_epoch(topology_, voter_.current_epoch);
  return insync::ShardClaim{std::max(known, claim->epoch).next(), inherited_slots()};
}

// A change is proposed only when its cause is saved. Heartbeats to replicas do not wait for that save, and a
// migration's target could otherwise restart and abort although its proposal is chosen (rule 16).
const std::optional<insync::ShardClaim>& OwnClaim::next_claim() const {
  return outbox_.is_saved(wanted_barrier_) ? wanted_ : uses_.records.record()->claim;
}

void OwnClaim::on_proposed(const insync::Record& next) {
  const insync::Record& record = *uses_.records.record();
  if (next.claim && next.claim != record.claim) changed_from_ = record.id;
}

void OwnClaim::begin_term() {
  term_ = uses_.records.record()->term;
  pending_.reset();
  wanted_stamp_ = {};
}

std::optional<insync::ShardClaim> OwnClaim::take_recorded() {
  if (!pending_) return std::nullopt;
  // The shard has switched back, or its switch was not chosen.
  if (!needs_record()) return std::exchange(pending_, std::nullopt);
  const auto& claim = uses_.records.record()->claim;
  if (!claim || has_proposed_change() || claim->epoch < pending_->epoch) return std::nullopt;
  const insync::ShardClaim recorded{claim->epoch, pending_->slots & claim->slots};
  pending_->slots = pending_->slots - claim->slots;
  if (pending_->slots.empty()) pending_.reset();
  return recorded;
}

void OwnClaim::update() {
  if (!is_in_effect()) {
    term_ = 0;
    pending_.reset();
  }
  if (!uses_.records.leads() || std::exchange(wanted_stamp_, stamp()) == stamp()) return;
  const auto& recorded = uses_.records.record()->claim;
  std::optional<insync::ShardClaim> wanted = recorded;
  if (is_in_effect()) {
    wanted = {next_epoch(), topology_.slots_of(kSelf)};
    if (pending_) wanted->slots = wanted->slots | pending_->slots;
  }
  if (recorded && is_outranked(wanted->epoch)) {
    wanted->epoch = max_epoch(topology_, voter_.current_epoch).next();
    if (!is_in_effect()) wanted->slots = inherited_slots();
  }
  if (std::exchange(wanted_, wanted) != wanted) wanted_barrier_ = outbox_.last_barrier();
}

}  // namespace skein::member
