#include "rules/sync_rules.h"

#include <algorithm>

#include <fmt/format.h>

#include "machines/host.h"
#include "rules/data_witness.h"
#include "rules/exemptions.h"

#include <skein/cluster/topology/slot_ranges.h>

namespace skein::sim {

namespace {

bool is_same_series(insync::RecordId a, const insync::RecordId& b) {
  a.number = b.number;
  return a == b;
}

// The first record of a series has no effect.
bool is_in_force(const insync::Record* record) {
  return record != nullptr && record->is_on && record->id.number > 0;
}

// A simulated zone stands for one host, unless the nodes have host names.
bool is_on_same_host(const Host& a, const Host& b) {
  const auto host_of = [](const NodeSettings& settings) -> const std::string& {
    return settings.host_name.empty() ? settings.availability_zone : settings.host_name;
  };
  return a.id() == b.id() ||
         (!host_of(a.settings()).empty() && host_of(a.settings()) == host_of(b.settings()));
}

}  // namespace

SyncRules::Outcome& SyncRules::outcome(KeyValue value) {
  outcomes_.resize(ledger_.last() + 1);
  return outcomes_[value];
}

bool SyncRules::must_survive(KeyValue value) {
  return outcome(value).is_protected && outcome(value).exemption.empty() &&
         ledger_.at(value).exemption != exemption::kInterruptedMigration;
}

// The keys of a slot that an operator has moved can be in any shard.
bool SyncRules::has_moved(KeyValue value) const {
  return cluster_.operated().contains(ledger_.at(value).slot);
}

const Host* SyncRules::find_running(const insync::Member& member) const {
  const Host* host = cluster_.hosts().at(member.node);
  return host->is_up() && host->node().sync.sync_identity() == member ? host : nullptr;
}

std::vector<KeyValue> SyncRules::missing_on(const Host& host, const SlotBitmap& slots) const {
  const WriteLedger::Set held = ledger_.held_in(host.data().data());
  std::vector<KeyValue> missing;
  for (KeyValue value = 1; value <= ledger_.last(); ++value) {
    if (!held[value] && (slots.has(ledger_.at(value).slot) || has_moved(value))) missing.push_back(value);
  }
  return missing;
}

bool SyncRules::is_complete(const Host& host, const SlotBitmap& slots) {
  return std::ranges::none_of(missing_on(host, slots),
                              [&](KeyValue value) { return must_survive(value) && !has_moved(value); });
}

void SyncRules::exempt_missing(const Host& host, const SlotBitmap& slots, Exemption reason) {
  for (const KeyValue value : missing_on(host, slots)) {
    if (outcome(value).exemption.empty()) outcome(value).exemption = reason;
  }
}

void SyncRules::end_protection(const SlotBitmap& slots) {
  for (KeyValue value = 1; value <= ledger_.last(); ++value) {
    if (slots.has(ledger_.at(value).slot) || has_moved(value)) outcome(value).is_protected = false;
  }
}

// A slot also loses its protection when it migrates to an asynchronous shard, or its primary runs Redis.
void SyncRules::end_protection_of_unprotected_slots(const Host& host) {
  const Topology& topology = host.node().topology();
  const insync::Record* record = host.node().sync.shard_record();
  if (!topology.self().is_voter() || (is_in_force(record) && !has_ended(*record))) return;
  const std::pair seen(host.starts(), topology.slots_revision());
  if (std::exchange(unprotected_[&host], seen) == seen) return;
  for (KeyValue value = 1; value <= ledger_.last(); ++value) {
    if (topology.owner(ledger_.at(value).slot) == kSelf && (host.runs_redis() || has_moved(value)))
      outcome(value).is_protected = false;
  }
}

// Returns whether rule A3 has ended the record's series, and a node still has that record or a newer one. The
// old primary may not know that yet, and then acknowledges writes as an asynchronous one would.
bool SyncRules::has_ended(const insync::Record& record) const {
  if (!automatic_) return false;
  return std::ranges::any_of(automatic_->exits(), [&](const insync::RecordId& exit) {
    return exit.shard == record.id.shard && exit > record.id &&
           std::ranges::any_of(seen_, [&](const auto& entry) {
             return entry.second.shard == exit.shard && entry.second >= exit;
           });
  });
}

bool SyncRules::was_given_up(KeyValue value) {
  const Outcome& one = outcome(value);
  return automatic_ && (!one.is_protected || one.exemption == exemption::kSyncLongWait);
}

// The effects of a TAKEOVER last until all nodes are up and agree on the slot's owner and its series.
bool SyncRules::is_contested(const Host& host, Slot slot) {
  if (!contested_.has(slot)) return false;
  const insync::Record& own = *host.node().sync.shard_record();
  for (const auto& [id, other] : cluster_.hosts()) {
    if (!other->is_up()) return true;
    const Topology& topology = other->node().topology();
    if (topology.owner(slot).is_none() || topology.node(topology.owner(slot)).id != host.node_id())
      return true;
    const insync::Record* known = other->node().sync.shard_record(host.node_id());
    if (known == nullptr || known->id != own.id || other->is_saving()) return true;
  }
  // A greater series can have been lost in a crash before it was saved.
  shards_.at(own.id.shard).newest = own;
  contested_.reset(slot);
  return false;
}

void SyncRules::check_real_time_order(const Host& host, const WriteRequest& read) {
  const auto& values = protected_[{read.slot, read.key}];
  const auto newest =
      std::find_if(values.rbegin(), values.rend(), [&](const auto& one) { return one.first <= read.sent; });
  if (newest == values.rend()) return;
  KeyValue seen = read.value;
  while (seen > newest->second) seen = ledger_.at(seen).previous;
  if (seen == newest->second || !must_survive(newest->second)) return;
  if (!is_in_force(host.node().sync.shard_record()))
    return journal_.count_exemption(exemption::kStaleWhileOff);
  if (has_ended(*host.node().sync.shard_record())) return journal_.count_exemption(exemption::kStaleAfterEnd);
  if (contested_.has(read.slot)) return journal_.count_exemption(exemption::kStaleAfterTakeover);
  if (has_moved(newest->second) && !cluster_.migrations().is_in_use())
    return journal_.count_exemption(exemption::kStaleInResharding);
  journal_.violation(fmt::format("{} serves a stale read of slot {}: it misses a write that {} had executed",
                                 host.name(), read.slot.value, ledger_.at(newest->second).host->name()));
}

void SyncRules::on_shown(const Host& host, KeyValue value, WorldTime now) {
  if (value == 0) return;
  outcome(value).is_shown = true;
  const insync::Record* own = host.node().sync.shard_record();
  if (!is_in_force(own)) return;
  const WriteLedger::Write& write = ledger_.at(value);
  if (is_contested(host, write.slot)) {
    if (!outcome(value).is_protected) outcome(value).exemption = exemption::kSyncTakeover;
    return;
  }
  if (has_ended(*own)) {
    if (!outcome(value).is_protected) outcome(value).is_ended = true;
    return;
  }
  // A deposed primary may not know yet that its successor has turned the setting off.
  insync::RecordId series_end = own->id;
  series_end.number = UINT64_MAX;
  if (!std::prev(records_.upper_bound(series_end))->second.is_on) return;
  // The stage would excuse this write only when the reply arrives. It still checks those that a current pod
  // has.
  if (replaced_.contains(&host) && !outcome(value).is_protected) on_copies_replaced(value);
  if (!outcome(value).is_protected) protected_[{write.slot, write.key}].emplace_back(now, value);
  const bool is_alone = host.settings().min_sync_replicas == 0 && !spans_hosts(*own);
  // A value depends on all earlier writes to its key.
  for (KeyValue at = value; at != 0 && !outcome(at).is_protected; at = ledger_.at(at).previous) {
    outcome(at).is_protected = true;
    outcome(at).sole_holder = is_alone ? &host : nullptr;
    journal_.count(EventKind::kProtectedWrite);
  }
  const insync::Record& newest = shards_.at(own->id.shard).newest;
  if (!must_survive(value) || has_moved(value) || !is_same_series(newest.id, own->id)) return;
  for (const insync::Member& member : newest.members) {
    const Host* copy = find_running(member);
    KeyValue held = copy == nullptr ? value : copy->data().data().value(write.slot, write.key);
    while (held > value) held = ledger_.at(held).previous;
    if (held != value)
      journal_.violation(fmt::format("{} shows a write to slot {} that the member {} lacks", host.name(),
                                     write.slot.value, copy->name()));
  }
}

void SyncRules::on_restored(const Host& target, KeyValue value) {
  const insync::Record* record = target.node().sync.shard_record();
  outcome(value).has_asynchronous_target = !is_in_force(record) || has_ended(*record);
  outcome(value).last_target = &target;
}

void SyncRules::on_moved(KeyValue value) {
  const Host* target = outcome(value).last_target;
  for (KeyValue at = value; at != 0; at = ledger_.at(at).previous) outcome(at).moved_to = target;
  if (!outcome(value).has_asynchronous_target) return;
  for (KeyValue at = value; at != 0; at = ledger_.at(at).previous) outcome(at).is_protected = false;
}

void SyncRules::on_takeover(const Host& host) {
  const insync::Record* record = host.node().sync.shard_record();
  SlotBitmap slots = host.node().topology().slots_of(kSelf);
  if (record != nullptr) shards_[record->id.shard].slots.for_each([&](Slot slot) { slots.set(slot); });
  exempt_missing(host, slots, exemption::kSyncTakeover);
  slots.for_each([&](Slot slot) { contested_.set(slot); });
  if (record == nullptr || !record->is_on) end_protection(slots);
}

// FORCE does not wait for the old primary's lease. If it has ended the series, that primary can begin another
// one before it hears of its successor. The guarantees exclude those writes, as after a TAKEOVER.
void SyncRules::on_forced_promotion(const Host& host) {
  const insync::Record* record = host.node().sync.shard_record();
  if (!automatic_ || record == nullptr || record->is_on) return;
  if (std::ranges::contains(automatic_->exits(), seen_[&host]))
    host.node().topology().slots_of(kSelf).for_each([&](Slot slot) { contested_.set(slot); });
}

void SyncRules::on_copies_replaced(KeyValue value) {
  outcome(value).exemption = exemption::kSyncAllMembersLost;
}

void SyncRules::after_step(const Host& host) {
  claims_.after_step(host);
  identities_[&host] = host.node().sync.sync_identity();
  if (automatic_) {
    automatic_->after_step(host);
    end_protection_of_unprotected_slots(host);
  }
  const insync::Record* record = host.node().sync.shard_record();
  if (record != nullptr &&
      (host.node().recovery.is_holding_back() || host.node().views.recovery_state() != "none"))
    versions_[&host] = version_of(host.data().data());
  // A replica can move to a shard that has never turned on. Any move gives up its copy, also if its primary
  // removes it from the record before failing.
  if (automatic_ && seen_[&host].shard != 0 &&
      (record == nullptr || record->id.shard != seen_[&host].shard)) {
    seen_.erase(&host);
    faults_.emplace(host.machine(), host.machine());
  }
  if (record == nullptr) return;
  const insync::RecordId former = std::exchange(seen_[&host], record->id);
  if (former == record->id) return;
  if (TermStart& start = term_starts_[&host]; start.term != record->term) {
    const insync::Member self = host.node().sync.sync_identity();
    const bool is_member = record->is_on && record->has(self) && host.data().is_in_sync();
    start = {record->term,
             is_member ? std::optional(self) : std::nullopt,
             {host.data().data().history(), host.data().data().offset()}};
  }
  const auto [known, is_new] = records_.try_emplace(record->id, *record);
  if (known->second != *record)
    journal_.violation(
        fmt::format("{} has a second record with the number {}", host.name(), record->id.number));
  if (is_new) on_new_record(host, *record, former);
}

void SyncRules::check_full_sync(const Host& replica, const Host& source) {
  const TermStart& start = term_starts_[&replica];
  if (!source.is_up() || start.member != replica.node().sync.sync_identity()) return;
  const insync::Record* record = source.node().sync.shard_record();
  if (record == nullptr || record->term != start.term || !record->is_on ||
      record->primary() != source.node().sync.sync_identity())
    return;
  if (source.data().data().includes(start.position.history, start.position.offset) &&
      source.data().replication().log().holds(start.position.offset))
    journal_.miss(fmt::format("{} needs a full sync, although it was not ahead of the successor {}",
                              replica.name(), source.name()));
}

void SyncRules::on_off_record(const Host& host, const insync::Record& record, const insync::RecordId& known) {
  const SlotBitmap& slots = shards_.at(record.id.shard).slots;
  if (automatic_ && record.id.number > 0) automatic_->check_turned_off(record);
  if (automatic_ && record.id.number == 0) {
    // The winner of an election in an asynchronous shard writes such a record too. That excuses nothing.
    const auto ended = records_.find(known);
    if (ended == records_.end() || !ended->second.is_on) return;
    const bool is_alone = is_left_alone(host, ended->second);
    if (is_alone) exempt_recovery_losses(host, slots, ended->second);
    automatic_->check_ended_series(host, ended->second, record.id, is_alone);
    for (const KeyValue value : missing_on(host, slots)) {
      if (outcome(value).is_protected) outcome(value).is_ended = true;
    }
  }
  end_protection(slots);
}

void SyncRules::on_new_record(const Host& host, const insync::Record& record, const insync::RecordId& known) {
  journal_.count(EventKind::kRecord);
  std::string members;
  for (const insync::Member& member : record.members)
    members += " " + cluster_.hosts().at(member.node)->name();
  if (record.claim) {
    members += fmt::format("; epoch {}, slots {}, acceptors", record.claim->epoch.value,
                           format_slot_ranges(record.claim->slots));
    for (const NodeId& id : record.acceptors) members += " " + cluster_.hosts().at(id)->name();
  }
  journal_.note(fmt::format("{} learns record {}.{}.{}:{}{}", host.name(), record.id.epoch, record.id.series,
                            record.id.number, members, record.is_on ? "" : " (off)"));
  Shard& shard = shards_[record.id.shard];
  if (shard.slots.empty()) shard.slots = host.node().topology().slots_of(kSelf);
  if (automatic_ && host.node().views.sync_info().possible_losses > 0)
    journal_.count(EventKind::kPossibleLoss);
  if (!record.is_on) on_off_record(host, record, known);
  // The first record of a series has no effect until it is saved.
  if (record.id.number == 0) return;
  insync::RecordId previous = record.id;
  --previous.number;
  const insync::Record& before = records_.at(previous);
  claims_.on_new_record(before, record);
  if (!before.has(record.primary())) review_recovery({record, shard.slots}, before);
  if (record.id < shard.newest.id) return;
  shard.newest = record;
  if (spans_hosts(record)) {
    for (Outcome& one : outcomes_) {
      if (one.sole_holder != nullptr && record.primary().node == one.sole_holder->node_id())
        one.sole_holder = nullptr;
    }
  }
  for (const insync::Member& member : record.members) {
    if (const Host* copy = find_running(member);
        copy != nullptr && !replaced_.contains(copy) && !is_complete(*copy, shard.slots))
      journal_.violation(fmt::format("the member {} lacks protected writes", copy->name()));
  }
}

void SyncRules::check_winner(const Host& winner, const insync::Record& before) {
  // Continuing with an intact member's data equals a failover to it, in which non-members are not compared.
  const bool has_members_data = std::ranges::any_of(before.members, [&](const insync::Member& member) {
    const Host* intact = find_running(member);
    return intact != nullptr && versions_[&winner] && version_of(intact->data().data()) == versions_[&winner];
  });
  for (const auto& [id, host] : cluster_.hosts()) {
    if (seen_[host].shard != before.id.shard) continue;
    // A restarted primary copies from an intact member without comparing versions. That member can still
    // receive uncommitted writes of the earlier process. on_new_record() checks the committed ones.
    const bool is_intact = host->is_up() && before.has(host->node().sync.sync_identity());
    const bool is_source = (is_intact || has_members_data) && winner.node_id() == before.primary().node;
    const Exemption excuse = is_source ? exemption::kOnlyUncommitted : Exemption{};
    if (host != &winner) cluster_.recoveries().check_choice(winner, versions_[&winner], *host, excuse);
  }
}

void SyncRules::note_timeouts(const Host& winner, const insync::Record& before) {
  const milliseconds setting = winner.settings().sync_recovery_timeout;
  const bool is_unset = setting == milliseconds{0};
  if (is_unset && !(automatic_ && automatic_->may_give_up(winner, before))) return;
  const milliseconds timeout =
      (is_unset ? AutoRules::long_wait(winner) : std::max<milliseconds>(setting, seconds{2})) * 99 / 100;
  for (const insync::Member& member : before.members) {
    const Host& other = *cluster_.hosts().at(member.node);
    // The winner measures the timeout with its own clock, which may be fast or slow.
    const auto silence = cluster_.recoveries().longest_silence(winner, other) * winner.clock_rate();
    if (&other != &winner && silence >= timeout) given_up_.emplace(&winner, winner.starts(), member.node);
  }
}

bool SyncRules::has_given_up(const Host& winner, const Host& member) const {
  return given_up_.contains({&winner, winner.starts(), member.node_id()});
}

bool SyncRules::spans_hosts(const insync::Record& record) const {
  return std::ranges::any_of(record.members, [&](const insync::Member& member) {
    return !is_on_same_host(*cluster_.hosts().at(member.node), *cluster_.hosts().at(record.primary().node));
  });
}

void SyncRules::observe_faults(const std::vector<std::unique_ptr<Host>>& hosts, const Network& network) {
  for (const auto& path : network.faulty_paths()) faults_.insert(path);
  for (const auto& host : hosts) {
    if (host->starts() == 0) continue;
    if (automatic_) automatic_->observe(*host, network.is_slow(host->machine()));
    const HostFaults& faults = host->faults();
    if (!host->is_running() || host->is_shutting_down() || host->has_disk_fault() || faults.refuses_writes ||
        faults.script_since)
      faults_.emplace(host->machine(), host->machine());
  }
}

// Returns whether every fault so far has hit the host of the record's primary, or a path to or from it.
// Moving a member to another shard gives up its copy, and so counts as a fault of its host.
bool SyncRules::was_only_faulty_host(const insync::Record& record) {
  std::set<MachineId> own;
  for (const auto& [id, node] : cluster_.hosts()) {
    if (is_on_same_host(*node, *cluster_.hosts().at(record.primary().node)))
      own.insert({node->machine(), node->data().machine()});
    else if (!node->is_up() || node->starts() > 1 ||
             (record.find(id) != nullptr && seen_[node].shard != record.id.shard))
      return false;
  }
  return std::ranges::all_of(faults_, [&](const auto& path) {
    return own.contains(path.first) || own.contains(path.second);
  });
}

// No member of `before` has kept these writes. One faulty host excuses that only in the two-copy window.
void SyncRules::exempt_lost_copies(const std::vector<KeyValue>& values, const insync::Record& before) {
  const bool is_one_host = was_only_faulty_host(before);
  for (const KeyValue value : values) {
    Outcome& lost = outcome(value);
    if (!lost.exemption.empty()) continue;
    if (!is_one_host)
      lost.exemption = exemption::kSyncAllMembersLost;
    else if (lost.sole_holder != nullptr && before.find(lost.sole_holder->node_id()) != nullptr)
      lost.exemption = exemption::kTwoCopyWindow;
  }
}

// Writes may be given up only if no member of the previous record has kept its data, in memory or on disk.
void SyncRules::review_recovery(const Shard& shard, const insync::Record& before) {
  journal_.count(EventKind::kRecovery);
  const Host* winner = find_running(shard.newest.primary());
  if (winner == nullptr) return;
  check_winner(*winner, before);
  // Only a recovery with proof keeps silent members in the record, and it must lose nothing. Any recovery
  // keeps min-sync-replicas entries of restarted nodes (rule H5).
  const auto is_intact = [&](const insync::Member& member) { return find_running(member) != nullptr; };
  if (shard.newest.members.size() > 1 + winner->settings().min_sync_replicas ||
      std::ranges::count_if(shard.newest.members, is_intact) > 1)
    return;
  note_timeouts(*winner, before);
  exempt_recovery_losses(*winner, shard.slots, before);
}

bool SyncRules::has_kept_data(const insync::Member& member, const insync::Record& record) {
  const Host& host = *cluster_.hosts().at(member.node);
  return find_running(member) != nullptr ||
         (seen_[&host].shard == record.id.shard && is_complete(host, shards_.at(record.id.shard).slots));
}

// Returns whether the record's restarted primary has waited for a member as long as rule A4 allows, and for
// each member that has writes which it lacks.
bool SyncRules::is_left_alone(const Host& host, const insync::Record& record) {
  if (record.primary().node != host.node_id() || find_running(record.primary()) != nullptr) return false;
  note_timeouts(host, record);
  const auto has_timed_out = [&](const insync::Member& member) {
    return has_given_up(host, *cluster_.hosts().at(member.node));
  };
  return std::ranges::any_of(record.members, has_timed_out) &&
         (has_kept_data(record.primary(), record) ||
          std::ranges::all_of(record.members, [&](const insync::Member& member) {
            return has_timed_out(member) || !has_kept_data(member, record);
          }));
}

void SyncRules::exempt_recovery_losses(const Host& winner, const SlotBitmap& slots,
                                       const insync::Record& before) {
  const auto has_data = [&](const insync::Member& member) { return has_kept_data(member, before); };
  if (std::ranges::none_of(before.members, has_data))
    return exempt_lost_copies(missing_on(winner, slots), before);
  const auto is_given_up = [&](const insync::Member& member) {
    return !has_data(member) || has_given_up(winner, *cluster_.hosts().at(member.node));
  };
  const bool has_timeout = winner.settings().sync_recovery_timeout > milliseconds{0};
  const auto starts_timeout = [&](const insync::Member& member) {
    return !has_data(member) || (has_timeout && identities_[cluster_.hosts().at(member.node)] != member);
  };
  if (std::ranges::all_of(before.members, is_given_up) && std::ranges::any_of(before.members, starts_timeout))
    return exempt_missing(winner, slots,
                          has_timeout ? exemption::kSyncRecoveryTimeout : exemption::kSyncLongWait);
  exempt_moved_writes(winner, before);
}

// is_complete() ignores migrated slots, whose keys may have left the shard. A write to such a slot is exempt
// if a member of `before` executed it or received its key, and the files of all members lost it in their
// restart.
void SyncRules::exempt_moved_writes(const Host& winner, const insync::Record& before) {
  std::vector<KeyValue> missing = missing_on(winner, {});
  for (const insync::Member& member : before.members) {
    if (find_running(member) != nullptr) return;
    const WriteLedger::Set held = ledger_.held_in(cluster_.hosts().at(member.node)->data().data());
    std::erase_if(missing, [&](KeyValue value) { return held[value]; });
  }
  const auto is_member = [&](const Host* host) {
    return host != nullptr && before.find(host->node_id()) != nullptr;
  };
  std::erase_if(missing, [&](KeyValue value) {
    return !is_member(ledger_.at(value).host) && !is_member(outcome(value).moved_to);
  });
  exempt_lost_copies(missing, before);
}

void SyncRules::check_lost_writes() {
  WriteLedger::Set kept = ledger_.empty_set();
  for (const auto& [id, host] : cluster_.hosts()) {
    for (const auto& [slot, keys] : host->data().data().slots()) {
      if (cluster_.find_owner(slot) == host) ledger_.collect(keys, kept);
    }
  }
  for (KeyValue value = 1; value <= ledger_.last(); ++value) {
    if (kept[value] || !outcome(value).is_shown) continue;
    const WriteLedger::Write& write = ledger_.at(value);
    if (must_survive(value)) {
      return journal_.violation(
          fmt::format("a protected write is lost: slot {} on {} at {:.3f} s", write.slot.value,
                      write.host->name(),
                      std::chrono::duration<double>(write.at.time_since_epoch()).count()));
    }
    journal_.count(EventKind::kLostWrite);
    Exemption otherwise = outcome(value).is_ended ? exemption::kSyncEnded : exemption::kSyncOff;
    if (outcome(value).is_protected) otherwise = exemption::kSyncResharding;
    journal_.count_exemption(outcome(value).exemption.empty() ? otherwise : outcome(value).exemption);
  }
}

}  // namespace skein::sim
