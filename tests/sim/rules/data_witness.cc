#include "data_witness.h"

#include <fmt/format.h>

#include <algorithm>

#include "exemptions.h"
#include "machines/host.h"
#include "rules/last_copy_rule.h"
#include "rules/promotion_rules.h"
#include "rules/sync_rules.h"
#include "write_rules.h"

namespace skein::sim {

namespace {

// For how long a primary that lost its data waits for replicas that it does not hear: see
// rules/recovery.h.
constexpr seconds kMostCaution{10};
// A replica accepts an offer that is up to 2 s old, and pursues it for 4 s.
constexpr seconds kOfferHolds{6};

// Returns whether a failover has already given up every write of `data`, and `primary` has loaded a file from
// after it.
bool is_only_a_tail(const Dataset& data, const Host& primary, const WriteLedger& ledger) {
  const auto version = version_of(data);
  const auto& loaded = primary.loaded_version();
  if (!version || !loaded || loaded->generation <= version->generation) return false;
  const WriteLedger::Set held = ledger.held_in(data);
  for (KeyValue value = 1; value <= ledger.last(); ++value) {
    if (held[value] && ledger.at(value).exemption != exemption::kNotReplicated) return false;
  }
  return true;
}

}  // namespace

DataWitness::DataWitness(const EventQueue& queue, Journal& journal)
    : queue_(queue),
      journal_(journal),
      writes_(std::make_unique<WriteRules>(*this, queue, journal)),
      promotions_(std::make_unique<PromotionRules>(*this, writes_->ledger(), queue, journal)),
      last_copies_(std::make_unique<LastCopyRule>(*this, writes_->ledger(), journal)) {}

DataWitness::~DataWitness() = default;

void DataWitness::use_sync_rules() {
  sync_ = std::make_unique<SyncRules>(*this, writes_->ledger(), journal_);
}

void DataWitness::on_read(const Host& host, const WriteRequest& read) {
  journal_.count(EventKind::kRead);
  if (!sync_) return;
  sync_->check_real_time_order(host, read);
  sync_->on_shown(host, read.value, queue_.now());
}

const Host* DataWitness::find_owner(Slot slot) const {
  const Host* best = nullptr;
  for (const auto& [id, host] : hosts_) {
    if (!host->is_up() || host->node().topology().owner(slot) != kSelf) continue;
    const auto epoch = [](const Host& of) { return of.node().topology().self().config_epoch; };
    if (best == nullptr || epoch(*host) > epoch(*best)) best = host;
  }
  return best;
}

void DataWitness::broken(const Host& host, const std::string& what) {
  journal_.violation(host.name() + " " + what);
}

void DataWitness::on_started(const Host& host) {
  hosts_[host.node().id()] = &host;
  data_of_.erase(&host);  // what it found on its disk may be long out of date
  promotions_->on_started(host);
  emptied_by_.erase(&host);
  std::erase_if(offers_, [&](const auto& offer) { return offer.first.second == host.machine(); });
  // An operator's order ends with the process, but the validity factor still applies after a restart.
  if (host.settings().replica_validity_factor != 0) overruled_.erase(&host);
}

void DataWitness::on_ordered(const Host& host) {
  const Topology& topology = host.node().topology();
  std::set<NodeId>& silent = silent_at_order_[&host] = {};
  topology.for_each_node([&](NodeIndex, const Node& node) {
    const bool is_sibling = node.is_replica() && node.primary == topology.self().primary;
    if (is_sibling && (node.is_suspected() || node.has_failed())) silent.insert(node.id);
  });
}

NodeId DataWitness::place_of(const NodeId& node) const {
  const auto found = places_.find(node);
  return found == places_.end() ? node : found->second;
}

void DataWitness::on_holds_own(const Host& host) { data_of_[&host] = place_of(host.node().id()); }

void DataWitness::on_holds_that_of(const Host& host, const NodeId& primary) {
  data_of_[&host] = place_of(primary);
  writes_->on_synced(host);
  if (const auto source = hosts_.find(primary); source != hosts_.end())
    promotions_->on_synced(host, *source->second);
}

bool DataWitness::has_keys_of(const NodeId& id, const NodeId& place) const {
  const Host& host = *hosts_.at(id);
  if (!host.is_up() || host.data().data().total_keys() == 0) return false;
  return place_of(host.followed().is_none() ? id : host.followed()) == place;
}

bool DataWitness::somebody_has_data_of(const NodeId& place) const {
  return std::ranges::any_of(hosts_, [&](const auto& known) { return has_keys_of(known.first, place); });
}

void DataWitness::on_promoted(const Host& host, PromotionKind kind) {
  const bool may_lack_writes = kind != PromotionKind::kElected || promotions_->may_lack_writes(host);
  // Its offers belong to an earlier term, so an election that replaces it again is an ordinary one.
  std::erase_if(offers_, [&](const auto& offer) { return offer.first.first == host.node_id(); });
  std::set<NodeId>& overruled = overruled_[&host];
  overruled = kind == PromotionKind::kTakenOver ? silent_at_order_[&host] : std::set<NodeId>{};
  if (const NodeId& former = host.followed(); !former.is_none()) {
    const NodeId place = place_of(former);
    const auto holds = data_of_.find(&host);
    // A primary that has lost its data offers its place to whoever has any. Where nobody has, an operator may
    // choose.
    const auto offer = offers_.find({former, host.machine()});
    const bool is_offered = offer != offers_.end() && queue_.now() - offer->second < kOfferHolds;
    if (is_offered && host.data().data().total_keys() == 0 && somebody_has_data_of(place)) {
      // R5 lets a dataset win that writes have emptied. It can be the newest after the election of an empty
      // replica.
      const Dataset& own = host.data().data();
      // A restarted replica counts the pings in its file as writes. That may cost only keys which the
      // promotion of its primary has already given up.
      const auto is_given_up = [&](const auto& known) {
        const auto& [id, other] = known;
        return !has_keys_of(id, place) || (overruled_[hosts_.at(former)].contains(id) &&
                                           version_of(other->data().data()) < version_of(own));
      };
      // Later writes of the same stream have deleted these keys, as when all of them have been migrated.
      const auto is_deleted = [&](const auto& known) {
        const DataStamp stamp = known.second->data().data().stamp();
        return !has_keys_of(known.first, place) ||
               (stamp.id == own.stamp().id && stamp.offset < own.stamp().last_write);
      };
      const bool counts_as_emptied =
          own.stamp().last_write != ReplOffset{} ||
          (own.offset() != ReplOffset{} && std::ranges::all_of(hosts_, is_given_up));
      const bool may_win = host.settings().replica_validity_factor == 0 && counts_as_emptied;
      for (const auto& [id, other] : hosts_) {
        if (may_win && version_of(other->data().data()) < version_of(own)) overruled.insert(id);
      }
      if (!overruled.contains(former) && !std::ranges::all_of(hosts_, is_deleted))
        broken(host, "takes a place and has no data for it");
    }
    // SyncRules checks the data of a primary that a shard record has chosen.
    const bool is_chosen = host.node().sync.shard_record(host.node_id()) != nullptr;
    if (!is_chosen && (kind == PromotionKind::kElected || kind == PromotionKind::kCoordinated) &&
        !is_offered && (holds == data_of_.end() || holds->second != place) &&
        (kind != PromotionKind::kElected || !promotions_->needs_no_sync(host))) {
      broken(host, "was elected though it does not hold the data of the place it takes");
    }
    if (const auto replaced = hosts_.find(former); replaced != hosts_.end()) {
      const Host& primary = *replaced->second;
      if (kind == PromotionKind::kElected && !sync_) promotions_->check_election(host, primary);
      // A successor continues its predecessor's dataset, which some nodes may not have loaded yet.
      if (host.settings().replica_validity_factor == 0)
        overruled.insert(overruled_[&primary].begin(), overruled_[&primary].end());
      promotions_->on_replaced(primary, host, primary.is_up() && primary.node().is_yielding(), is_offered);
    }
    places_[host.node().id()] = place;
    const bool is_forced = kind == PromotionKind::kForced || kind == PromotionKind::kTakenOver;
    if (is_forced && !is_offered && !is_chosen) overruled.insert(former);
    // PromotionRules checks that this election has not passed over a node with data.
    if (kind == PromotionKind::kElected && host.settings().replica_validity_factor == 0 &&
        (host.data().data().total_keys() == 0 || holds == data_of_.end() || holds->second != place)) {
      for (const auto& [id, other] : hosts_) overruled.insert(id);
    }
  }
  last_copies_->on_promoted(host);
  sync_ ? writes_->interrupt_migrations(host) : writes_->on_promoted(host, kind, may_lack_writes);
}

void DataWitness::on_acknowledged(const Host& host, Slot slot, KeyValue value) {
  ++acknowledged_;
  journal_.count(EventKind::kWrite);
  last_acknowledgement_[&host] = queue_.now();
  last_writer_[slot] = &host;
  last_copies_->on_acknowledged(host, value);
  migrations_.on_acknowledged(host, slot, value);
  if (!host.node().topology().self().is_primary()) broken(host, "acknowledges a write as a replica");
  sync_ ? sync_->on_shown(host, value, queue_.now()) : writes_->on_acknowledged(host, value);
}

void DataWitness::on_full_copy_served(const Host& host) {
  journal_.count(EventKind::kFullCopy);
  promotions_->on_full_sync_served(host);
  if (host.node().recovery.is_holding_back()) broken(host, "serves a replica while it holds back");
}

void DataWitness::on_full_copy(const Host& replica, const NodeId& primary, const Dataset& before,
                               const std::vector<Change>& contents) {
  const auto from = hosts_.find(primary);
  if (sync_ && from != hosts_.end()) sync_->check_full_sync(replica, *from->second);
  // The exemption covers only the replica's first full sync after the promotion.
  const bool is_overruled = from != hosts_.end() && overruled_[from->second].erase(replica.node().id()) > 0;
  emptied_by_[&replica] = from != hosts_.end() && contents.empty() ? from->second : nullptr;
  if (from == hosts_.end() || before.total_keys() == 0 || !contents.empty()) return;
  const Host& source = *from->second;
  if (!source.lost_its_data()) return;
  // A replica that was moved here from another shard is meant to drop that shard's keys.
  const Topology& topology = replica.node().topology();
  const auto is_foreign = [&](const auto& entry) {
    const NodeIndex owner = topology.owner(entry.first);
    return !owner.is_none() && place_of(topology.node(owner).id) != place_of(primary);
  };
  if (std::ranges::all_of(before.slots(), is_foreign))
    return journal_.count_exemption(exemption::kEmptiedAfterMove);
  if (is_overruled) return journal_.count_exemption(exemption::kEmptiedByOperator);
  if (sync_ && sync_->has_given_up(source, replica))
    return journal_.count_exemption(exemption::kEmptiedAfterTimeout);
  if (is_only_a_tail(before, source, writes_->ledger())) return;
  // A member of the in-sync set need not have the writes that were never committed.
  if (sync_ && !sync_->has_shown_write(before)) return;
  // A successor need not wait again if the node whose empty dataset it has copied has waited.
  const Host* const origin = emptied_by_[&source];
  const Host& waiter = origin != nullptr && origin->started_at() < source.started_at() ? *origin : source;
  const auto waited = queue_.now() - waiter.started_at();
  const bool is_soon = waited < 2 * source.settings().node_timeout + kMostCaution;
  if (!is_soon && !was_heard_holding_back(waiter, replica))
    return journal_.count_exemption(exemption::kEmptiedAfterTimeout);
  broken(replica, fmt::format("had {} keys and is emptied by {}, which came back without its data {} ms ago",
                              before.total_keys(), source.name(),
                              std::chrono::duration_cast<milliseconds>(waited).count()));
}

void DataWitness::on_offered(const Host& primary, MachineId replica) {
  offers_[{primary.node().id(), replica}] = queue_.now();
}

void DataWitness::on_heard_holding_back(const Host& host, const NodeId& sender) {
  last_held_back_[&host] = queue_.now();
  heard_holding_back_[{&host, sender}] = queue_.now();
}

// And held the data of its place.
bool DataWitness::was_heard_holding_back(const Host& primary, const Host& replica) const {
  const auto holds = data_of_.find(&replica);
  if (holds == data_of_.end() || holds->second != place_of(primary.node().id())) return false;
  const auto heard = heard_holding_back_.find({&primary, replica.node().id()});
  const auto held_back = last_held_back_.find(&primary);
  if (heard == heard_holding_back_.end() || heard->second < primary.started_at()) return false;
  return held_back->second - heard->second < 2 * primary.settings().node_timeout + kMostCaution;
}

std::optional<WorldTime> DataWitness::last_acknowledgement(const Host& host) const {
  const auto found = last_acknowledgement_.find(&host);
  if (found == last_acknowledgement_.end()) return std::nullopt;
  return found->second;
}

const Host* DataWitness::last_writer(Slot slot) const {
  const auto found = last_writer_.find(slot);
  return found == last_writer_.end() ? nullptr : found->second;
}

// TAKEOVER from a primary that has lost its slots leaves a primary with keys and no slots.
bool DataWitness::took_over_no_slots(const Host& host) const {
  const Node& self = host.node().topology().self();
  return self.is_primary() && self.slot_count == 0 && silent_at_order_.contains(&host);
}

std::optional<std::string> DataWitness::find_wrong_data(
    const std::vector<std::unique_ptr<Host>>& hosts) const {
  std::map<SlotKey, const Host*> holders;
  for (const auto& host : hosts) {
    const Topology& topology = host->node().topology();
    const Dataset& data = host->data().data();
    if (topology.self().is_primary()) {
      if (took_over_no_slots(*host)) continue;
      for (const auto& [slot, keys] : data.slots()) {
        for (const auto& [key, value] : keys) {
          const auto [other, is_only] = holders.try_emplace({slot, key}, host.get());
          if (is_only) continue;
          return fmt::format("key {} of slot {} is with {} and {}", key, slot.value, other->second->name(),
                             host->name());
        }
        if (topology.owner(slot) != kSelf) {
          return fmt::format("{} holds keys of slot {}, which it does not own", host->name(), slot.value);
        }
      }
      continue;
    }
    if (topology.self().primary.is_none()) return host->name() + " follows nobody";
    const auto primary = hosts_.find(topology.node(topology.self().primary).id);
    if (primary == hosts_.end()) return host->name() + " follows a stranger";
    if (!host->data().is_in_sync()) return host->name() + " does not copy from its primary";
    if (const auto difference = find_difference(data, primary->second->data().data())) {
      return fmt::format("{} and its primary {} differ: {}", host->name(), primary->second->name(),
                         *difference);
    }
  }
  for (const auto& [at, value] : resting_) {
    if (allows_key_loss_ && writes_->may_be_lost(value)) continue;
    const Host* owner = find_owner(at.slot);
    const KeyValue held = owner == nullptr ? 0 : owner->data().data().value(at.slot, at.key);
    if (held != value) return fmt::format("key {} of slot {}, at rest, is lost", at.key, at.slot.value);
  }
  return std::nullopt;
}

std::uint64_t DataWitness::count_lost_writes() const { return writes_->lost_writes().size(); }

void DataWitness::check_final_data() {
  sync_ ? sync_->check_lost_writes() : writes_->check_lost_writes();
  for (const auto& [at, value] : resting_) {
    if (!allows_key_loss_ || !writes_->may_be_lost(value)) journal_.count(EventKind::kOldKeyChecked);
  }
  for (const auto& [id, host] : hosts_) {
    if (host->is_up() && took_over_no_slots(*host) && host->data().total_keys() > 0)
      journal_.count_exemption(exemption::kKeysWithoutSlots);
  }
}

}  // namespace skein::sim
