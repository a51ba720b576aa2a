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

// A replica accepts an offer that is up to 2 s old, and pursues it for 4 s.
constexpr seconds kOfferHolds{6};

}  // namespace

DataWitness::DataWitness(const EventQueue& queue, Journal& journal)
    : queue_(queue),
      journal_(journal),
      writes_(std::make_unique<WriteRules>(*this, queue, journal)),
      promotions_(std::make_unique<PromotionRules>(*this, writes_->ledger(), queue, journal)),
      last_copies_(std::make_unique<LastCopyRule>(*this, writes_->ledger(), journal)) {}

DataWitness::~DataWitness() = default;

void DataWitness::use_sync_rules(bool is_automatic) {
  sync_ = std::make_unique<SyncRules>(*this, writes_->ledger(), journal_, is_automatic);
  checks_writers_ = is_automatic;
  if (is_automatic) writes_->check_automatic_shards();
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
  promotions_->on_started(host);
  std::erase_if(offers_, [&](const auto& offer) { return offer.first.second == host.machine(); });
}

NodeId DataWitness::place_of(const NodeId& node) const {
  const auto found = places_.find(node);
  return found == places_.end() ? node : found->second;
}

void DataWitness::on_holds_that_of(const Host& host, const NodeId& primary) {
  writes_->on_synced(host);
  if (const auto source = hosts_.find(primary); source != hosts_.end())
    promotions_->on_synced(host, *source->second);
}

void DataWitness::on_promoted(const Host& host, PromotionKind kind) {
  const bool may_lack_writes = kind != PromotionKind::kElected || promotions_->may_lack_writes(host);
  // Its offers belong to an earlier term, so an election that replaces it again is an ordinary one.
  std::erase_if(offers_, [&](const auto& offer) { return offer.first.first == host.node_id(); });
  if (const NodeId& former = host.followed(); !former.is_none()) {
    if (const auto replaced = hosts_.find(former); replaced != hosts_.end()) {
      const Host& primary = *replaced->second;
      const auto offer = offers_.find({former, host.machine()});
      const bool is_offered = offer != offers_.end() && queue_.now() - offer->second < kOfferHolds;
      if (kind == PromotionKind::kElected && !sync_) promotions_->check_election(host, primary);
      promotions_->on_replaced(primary, host, primary.is_up() && primary.node().is_yielding(), is_offered);
    }
    places_[host.node().id()] = place_of(former);
  }
  last_copies_->on_promoted(host);
  if (checks_writers_) writes_->note_promotion(host, kind);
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
  if (checks_writers_) writes_->on_acknowledged(host, value);
  if (sync_) sync_->on_shown(host, value, queue_.now());
}

void DataWitness::on_full_copy_served(const Host& host) {
  journal_.count(EventKind::kFullCopy);
  promotions_->on_full_sync_served(host);
  if (host.node().recovery.is_holding_back()) broken(host, "serves a replica while it holds back");
}

void DataWitness::on_full_copy(const Host& replica, const NodeId& primary) {
  if (sync_ && hosts_.contains(primary)) sync_->check_full_sync(replica, *hosts_.at(primary));
}

void DataWitness::on_offered(const Host& primary, MachineId replica) {
  offers_[{primary.node().id(), replica}] = queue_.now();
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
  return self.is_primary() && self.slot_count == 0 && got_takeover_.contains(&host);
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
  return std::nullopt;
}

std::uint64_t DataWitness::count_lost_writes() const { return writes_->lost_writes().size(); }

void DataWitness::check_final_data() {
  for (const auto& [at, value] : resting_) {
    if (allows_key_loss_ && (writes_->may_be_lost(value) || (sync_ && sync_->was_given_up(value)))) continue;
    journal_.count(EventKind::kOldKeyChecked);
    const Host* owner = find_owner(at.slot);
    if (owner != nullptr && owner->data().data().value(at.slot, at.key) == value) continue;
    const std::string loss = fmt::format("key {} of slot {}, at rest, is lost", at.key, at.slot.value);
    sync_ ? journal_.violation(loss) : journal_.miss(loss);
  }
  sync_ ? sync_->check_lost_writes() : writes_->check_lost_writes();
  for (const auto& [id, host] : hosts_) {
    if (host->is_up() && took_over_no_slots(*host) && host->data().total_keys() > 0)
      journal_.count_exemption(exemption::kKeysWithoutSlots);
  }
}

}  // namespace skein::sim
