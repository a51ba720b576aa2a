#include "write_rules.h"

#include <fmt/format.h>

#include <algorithm>

#include <skein/cluster/node/rules/takeover.h>

#include "exemptions.h"
#include "machines/host.h"

namespace skein::sim {

namespace {

// Over one node timeout, the clocks of two machines drift apart by at most one part in this many.
constexpr int kDriftDivisor = 5000;

// How long a restarted primary must wait for a silent replica, according to the documentation. The product's
// constants are not used, so that a change to them is noticed.
nanoseconds promised_wait(const Host& host, bool is_empty) {
  const nanoseconds wait = is_empty ? 2 * host.settings().node_timeout + seconds{10} : seconds{2};
  return wait - wait / kDriftDivisor;
}

SlotBitmap owned_or_importing(const Topology& topology) {
  SlotBitmap slots = topology.slots_of(kSelf);
  for (const OpenSlot& open : topology.importing()) slots.set(open.slot);
  return slots;
}

bool has_only_its_file(const Host& replica) {
  return replica.starts() > 1 && replica.data().facts().primary_silence == milliseconds::max();
}

// A primary without slots needs a recovery only for keys that it has imported. Any others belong to other
// shards.
bool needs_recovery(const Host& primary, const Host& replica) {
  const Topology& topology = primary.node().topology();
  return topology.self().slot_count > 0 ||
         std::ranges::any_of(topology.importing(),
                             [&](const OpenSlot& open) { return replica.data().keys_in(open.slot) > 0; });
}

// Whether the host's shard has taken the slot in an atomic migration that is still open. Its primary may
// then have served the slot, although no other node has received the claim.
bool has_taken_slot(const Host& host, Slot slot) {
  const MigrationMarks& marks = host.node().migrator().marks();
  return marks.phase == MigrationPhase::kTaken && marks.slots.has(slot);
}

}  // namespace

NodeId WriteRules::shard_of(const Host& host) const {
  return cluster_.place_of(host.followed().is_none() ? host.node_id() : host.followed());
}

KeyValue WriteRules::on_write(const Host& host, Slot slot, KeyNumber key) {
  on_serving(host);
  const KeyValue value = ledger_.add({slot, key, host.data().data().value(slot, key), &host, queue_.now()});
  exempt_if_duplicated(host, value);
  return value;
}

void WriteRules::on_acknowledged(const Host& host, KeyValue value) {
  ledger_.at(value).is_acknowledged = true;
  check_single_writer(host, value);
}

void WriteRules::note_promotion(const Host& host, PromotionKind kind) {
  const Topology& topology = host.node().topology();
  // FORCE and TAKEOVER do not wait for the lease of the primary that they replace.
  if (kind == PromotionKind::kElected || kind == PromotionKind::kCoordinated)
    promotions_.push_back({&host, host.followed(), shard_of(host), topology.self().config_epoch,
                           owned_or_importing(topology), queue_.now()});
}

void WriteRules::observe_manual_failovers() {
  for (const auto& [id, host] : cluster_.hosts()) {
    if (host->is_up() && host->node().is_yielding()) yielded_at_[host] = queue_.now();
  }
}

void WriteRules::on_promoted(const Host& host, PromotionKind kind, bool may_lack_writes) {
  const Topology& topology = host.node().topology();
  for (const OpenSlot& open : topology.importing()) on_set_slot(host, open.slot, "importing");
  for (const OpenSlot& open : topology.migrating()) on_set_slot(host, open.slot, "migrating");
  // Redis does not tell replicas about open slots, so there any failover interrupts a migration.
  if (kind != PromotionKind::kCoordinated || !host.settings().mark_packets) interrupt_migrations(host);
  if (kind == PromotionKind::kCoordinated) {
    const Host& primary = *cluster_.hosts().at(host.followed());
    // A primary that is still loading after the node timeout is replaced like one that has stayed down.
    if (primary.is_loading() &&
        queue_.now() - primary.stopped_at() >= primary.settings().node_timeout - kClusterTick)
      exempt_missing_writes(host);
    review_restart(primary, host);
  } else if (may_lack_writes) {
    exempt_missing_writes(host);
    restarts_.erase(&host);  // This promotion has chosen the data, and no recovery follows.
  }
}

void WriteRules::on_durable(const Host& host) {
  const auto& saved = host.durable();
  if (!saved || !saved->is_primary) return;
  for (Promotion& promotion : promotions_) {
    if (promotion.winner == &host && saved->config_epoch >= promotion.epoch) promotion.is_saved = true;
  }
}

void WriteRules::on_confirmation_request(const Host& primary, Epoch own, Epoch round) {
  confirmations_[{&primary, round}] = epoch_before_confirmation(primary, own);
}

Epoch WriteRules::epoch_before_confirmation(const Host& primary, Epoch epoch) const {
  const auto found = confirmations_.find({&primary, epoch});
  return found == confirmations_.end() ? epoch : found->second;
}

void WriteRules::check_single_writer(const Host& host, KeyValue value) {
  const Slot slot = ledger_.at(value).slot;
  const Epoch epoch = host.node().topology().self().config_epoch;
  const Epoch first_epoch = epoch_before_confirmation(host, epoch);
  const insync::Record* record = host.node().sync.shard_record();
  const bool has_members = record != nullptr && record->is_on && record->members.size() > 1;
  for (Promotion& later : promotions_) {
    if (later.winner == &host && later.epoch == first_epoch) later.has_acknowledged = true;
    // A confirmation may override a promotion only if the winner has acknowledged nothing.
    const Epoch own = later.has_acknowledged ? first_epoch : epoch;
    // A replica also replaces its primary if it is elected in the epoch that the primary took without votes.
    const bool is_tied = later.epoch == own && later.replaced == host.node_id();
    if (later.winner == &host || (later.epoch <= own && !is_tied)) continue;
    if (!later.slots.has(slot)) continue;
    // The members' acknowledgements of an earlier write can arrive late. SyncRules checks that they have it.
    if (has_members && ledger_.at(value).at < later.at) continue;
    // MigrationRules checks the writers of different shards.
    if (cluster_.migrations().is_in_use() && !cluster_.migrations().is_same_shard(host, *later.winner))
      continue;
    if (const Exemption reason = explain_second_writer(host, slot, later); !reason.empty()) {
      journal_.count_exemption(reason);
      continue;
    }
    const std::string what =
        fmt::format("{} acknowledges a write to slot {} with epoch {}, {} us after {} was elected with {}",
                    host.name(), slot.value, epoch.value, (queue_.now() - later.at) / microseconds{1},
                    later.winner->name(), later.epoch.value);
    const bool is_breach = requires_single_writer_ || (is_automatic_ && !may_be_documented_case(host, later));
    return is_breach ? journal_.violation(what) : journal_.miss(what);
  }
}

// The three cases need a manual failover, the replacement of another voter, or five primaries. The lease is
// also weaker beside Redis nodes. A second writer in these cases still counts as a best-effort miss.
bool WriteRules::may_be_documented_case(const Host& host, const Promotion& later) const {
  const WorldTime begun = later.at - kTakeoverLimit;
  const auto yielded = yielded_at_.find(&host);
  const auto replaces_voter = [&](const Promotion& other) {
    return other.shard != later.shard && other.at > begun;
  };
  return (yielded != yielded_at_.end() && yielded->second > begun) ||
         std::ranges::any_of(promotions_, replaces_voter) || host.node().topology().voter_count() >= 5 ||
         std::ranges::any_of(cluster_.hosts(), [](const auto& entry) { return entry.second->runs_redis(); });
}

// Witness::check_claims ends each of these cases as soon as `host` receives the winner's claim.
Exemption WriteRules::explain_second_writer(const Host& host, Slot slot, const Promotion& later) const {
  if (const auto migration = migrations_.find(slot); migration != migrations_.end()) {
    const NodeId shard = shard_of(host);
    if (shard != later.shard && migration->second.shards.contains(shard)) return exemption::kMigration;
  }
  return later.is_saved ? Exemption{} : exemption::kUnsavedPromotion;
}

// Exempts the writes that the shard still has and `host` lacks. Writes that were lost earlier stay
// unexplained.
void WriteRules::exempt_missing_writes(const Host& host) {
  WriteLedger::Set in_shard = ledger_.empty_set();
  for (const auto& [id, other] : cluster_.hosts()) {
    if (shard_of(*other) != shard_of(host)) continue;
    ledger_.collect(other->data().data(), in_shard);
    if (const auto restart = restarts_.find(other); restart != restarts_.end()) {
      for (const KeyValue value : restart->second.dropped) in_shard[value] = true;
    }
  }
  const WriteLedger::Set held = ledger_.held_in(host.data().data());
  for (KeyValue value = 1; value <= ledger_.last(); ++value) {
    if (!in_shard[value] || held[value]) continue;
    const WriteLedger::Write& write = ledger_.at(value);
    // A replica that is promoted during a handover claims the slot later. It must have the source's writes,
    // because they precede the mark in the replication stream.
    const bool follows_handover = has_taken_slot(host, write.slot) && shard_of(*write.host) == shard_of(host);
    if (host.node().topology().owner(write.slot) == kSelf || migrations_.contains(write.slot) ||
        follows_handover)
      ledger_.exempt(value, exemption::kNotReplicated);
  }
}

void WriteRules::on_restart(const Host& host, const Dataset& loaded) {
  if (host.followed().is_none()) interrupt_migrations(host);
  const WriteLedger::Set before = ledger_.held_in(host.data().data());
  const WriteLedger::Set after = ledger_.held_in(loaded);
  WriteLedger::Set elsewhere = ledger_.empty_set();
  for (const auto& [id, other] : cluster_.hosts()) {
    if (other != &host) ledger_.collect(other->data().data(), elsewhere);
  }
  Restart& restart = restarts_[&host];
  for (KeyValue value = 1; value <= ledger_.last(); ++value) {
    if (!before[value] || after[value]) continue;
    restart.dropped.insert(value);
    if (!elsewhere[value]) restart.unreplicated.insert(value);
  }
  restart.is_empty = loaded.total_keys() == 0;
  restart.is_unversioned = has_unversioned_keys(loaded);
  restart.version = version_of(loaded);
  restart.last_pong.clear();
  restart.were_loading.clear();
  if (restart.dropped.empty()) restarts_.erase(&host);
}

void WriteRules::on_pong(const Host& host, const NodeId& sender) {
  const auto restart = restarts_.find(&host);
  if (restart == restarts_.end()) return;
  // The first PONG only shows that the replica is a Skein node. The question about its data follows within
  // 500 ms and a tick, and must be answered within the limit too.
  const nanoseconds answered_after = queue_.now() - host.started_at() + milliseconds{600};
  const bool is_late = answered_after > promised_wait(host, restart->second.is_empty);
  // The choice has been made once the primary serves or is handing over.
  const bool has_chosen = !host.node().recovery.is_holding_back() || host.node().is_yielding();
  if (is_late && has_chosen && !restart->second.last_pong.contains(sender)) return;
  const auto replica = cluster_.hosts().find(sender);
  if (replica == cluster_.hosts().end() || replica->second->followed() != host.node_id()) return;
  restart->second.last_pong[sender] = queue_.now();
  if (replica->second->is_loading()) restart->second.were_loading.insert(sender);
}

void WriteRules::on_synced(const Host& host) {
  if (!host.followed().is_none()) restarts_.erase(&host);
  // A primary can restore its data from a replica.
  if (const auto restart = restarts_.find(&host); restart != restarts_.end())
    restart->second.version = version_of(host.data().data());
}

// The shard continues with the dataset of `successor`, which may be the restarted primary itself. A write
// that the restart dropped may be missing only if no other node of the shard has it, or if the primary has
// waited for all that have it and they did not answer.
void WriteRules::review_restart(const Host& restarted, const Host& successor) {
  const auto entry = restarts_.find(&restarted);
  // In a run with automatic shards, SyncRules reviews the losses, and on_promoted() is not called.
  if (entry == restarts_.end() || is_automatic_) return;
  Restart& restart = entry->second;
  const bool has_waited = &successor != &restarted ||
                          queue_.now() - restarted.started_at() >= promised_wait(restarted, restart.is_empty);
  WriteLedger::Set anywhere = ledger_.empty_set();
  WriteLedger::Set available = ledger_.empty_set();
  const bool has_synced_successor = &successor != &restarted && !has_only_its_file(successor);
  const bool has_synced_replica =
      has_synced_successor || std::ranges::any_of(restart.last_pong, [&](const auto& pong) {
        return !has_only_its_file(*cluster_.hosts().at(pong.first));
      });
  for (const auto& [id, other] : cluster_.hosts()) {
    if (shard_of(*other) != shard_of(successor)) continue;
    ledger_.collect(other->data().data(), anywhere);
    const auto pong = restart.last_pong.find(id);
    const bool answers =
        pong != restart.last_pong.end() && queue_.now() - pong->second < restarted.settings().node_timeout;
    if (!answers && has_waited) continue;
    ledger_.collect(other->data().data(), available);
    const bool has_versions = restarted.settings().mark_packets && !restart.is_unversioned &&
                              !has_unversioned_keys(other->data().data());
    const bool is_passed_over = (has_synced_replica && restart.were_loading.contains(id)) ||
                                (!has_versions && has_synced_successor && has_only_its_file(*other));
    if (needs_recovery(successor, *other) && answers && has_versions && !is_passed_over &&
        other != &successor && restarted.is_up() && restarted.node().sync.shard_record() == nullptr &&
        !other->data().is_in_sync()) {
      cluster_.recoveries().check_choice(restarted,
                                         &successor == &restarted ? restart.version
                                                                  : version_of(successor.data().data()),
                                         *other);
    }
  }
  const WriteLedger::Set held = ledger_.held_in(successor.data().data());
  std::size_t unexplained = 0;
  for (const KeyValue value : restart.dropped) {
    if (held[value]) continue;
    if (!anywhere[value] || restart.unreplicated.contains(value)) ledger_.exempt(value, exemption::kOnlyCopy);
    if (!available[value]) ledger_.exempt(value, exemption::kReplicaSilent);
    if (!may_be_lost(value)) ++unexplained;
  }
  if (unexplained > 0) {
    journal_.note(fmt::format("{} continues without {} writes that another node could have supplied",
                              successor.name(), unexplained));
  }
  // A successor can crash before it saves its promotion, so the writes that it has may need another review.
  std::erase_if(restart.dropped, [&](KeyValue value) { return !held[value]; });
  if (&successor == &restarted) restarts_.erase(entry);
}

void WriteRules::on_set_slot(const Host& host, Slot slot, std::string_view action) {
  const Topology& topology = host.node().topology();
  for (const NodeIndex other : {topology.importing_from(slot), topology.migrating_to(slot)}) {
    if (!other.is_none())
      migrations_[slot].shards.insert({shard_of(host), cluster_.place_of(topology.node(other).id)});
  }
  const auto migration = migrations_.find(slot);
  if (migration == migrations_.end()) return;
  // The operator has abandoned the migration, or has started another one on top of it.
  if (action == "stable" || migration->second.shards.size() > 2) migration->second.is_interrupted = true;
}

void WriteRules::interrupt_migrations(const Host& host) {
  for (auto& [slot, migration] : migrations_) {
    if (migration.shards.contains(shard_of(host))) migration.is_interrupted = true;
  }
}

// After an interrupted migration a key can exist in two shards, and the repair keeps only one of the copies.
void WriteRules::exempt_if_duplicated(const Host& host, KeyValue value) {
  const WriteLedger::Write& write = ledger_.at(value);
  const auto migration = migrations_.find(write.slot);
  if (migration == migrations_.end() || !migration->second.is_interrupted) return;
  for (const auto& [id, other] : cluster_.hosts()) {
    KeyValue theirs = other->data().data().value(write.slot, write.key);
    if (theirs == 0 || !other->followed().is_none() || shard_of(*other) == shard_of(host)) continue;
    // Both copies contain the writes before their common ancestor, so those must survive.
    for (KeyValue ours = value; ours != theirs;) {
      KeyValue& newer = ours > theirs ? ours : theirs;
      ledger_.exempt(newer, exemption::kInterruptedMigration);
      newer = ledger_.at(newer).previous;
    }
  }
}

// Whether all nodes agree on the owner, none has the slot open, and only the owner's shard has keys in it.
bool WriteRules::is_migration_complete(Slot slot) const {
  const Host* owner = cluster_.find_owner(slot);
  if (owner == nullptr) return false;
  return std::ranges::all_of(cluster_.hosts(), [&](const auto& entry) {
    const Host& host = *entry.second;
    if (!host.is_up()) return !migrations_.at(slot).shards.contains(shard_of(host));
    const Topology& topology = host.node().topology();
    const NodeIndex seen = topology.owner(slot);
    return !seen.is_none() && topology.node(seen).id == owner->node_id() && !host.is_saving() &&
           topology.migrating_to(slot).is_none() && topology.importing_from(slot).is_none() &&
           (shard_of(host) == shard_of(*owner) || host.data().keys_in(slot) == 0);
  });
}

void WriteRules::review_migrations() {
  // A restart or a promotion can bring back a key that had already left.
  for (const auto& [slot, migration] : migrations_) {
    for (const auto& [id, host] : cluster_.hosts()) {
      if (!host->followed().is_none()) continue;
      for (const auto& [key, value] : host->data().data().keys(slot)) exempt_if_duplicated(*host, value);
    }
  }
  std::erase_if(migrations_, [&](const auto& entry) {
    if (!is_migration_complete(entry.first)) return false;
    // Earlier promotions are superseded, because every node knows the present owner.
    for (Promotion& promotion : promotions_) promotion.slots.reset(entry.first);
    return true;
  });
}

std::vector<KeyValue> WriteRules::lost_writes() const {
  WriteLedger::Set kept = ledger_.empty_set();
  for (const auto& [id, host] : cluster_.hosts()) {
    for (const auto& [slot, keys] : host->data().data().slots()) {
      if (cluster_.find_owner(slot) == host) ledger_.collect(keys, kept);
    }
  }
  std::vector<KeyValue> lost;
  for (KeyValue value = 1; value <= ledger_.last(); ++value) {
    if (ledger_.at(value).is_acknowledged && !kept[value]) lost.push_back(value);
  }
  return lost;
}

void WriteRules::check_lost_writes() {
  std::vector<KeyValue> unexplained;
  for (const KeyValue value : lost_writes()) {
    journal_.count(EventKind::kLostWrite);
    may_be_lost(value) ? journal_.count_exemption(ledger_.at(value).exemption) : unexplained.push_back(value);
  }
  if (unexplained.empty()) return;
  const auto describe_write = [&](KeyValue value) {
    const WriteLedger::Write& write = ledger_.at(value);
    return fmt::format("key {} of slot {} on {} at {:.3f} s", write.key, write.slot.value, write.host->name(),
                       std::chrono::duration<double>(write.at.time_since_epoch()).count());
  };
  journal_.miss(fmt::format("{} acknowledged writes are lost without a documented cause, from {} to {}",
                            unexplained.size(), describe_write(unexplained.front()),
                            describe_write(unexplained.back())));
}

}  // namespace skein::sim
