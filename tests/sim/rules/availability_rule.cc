#include "rules/availability_rule.h"

#include <algorithm>
#include <optional>

#include <skein/base/data_version.h>

namespace skein::sim {

namespace {

constexpr milliseconds kObserveInterval{100};
// A shard's only replica must be in the in-sync set once it has kept up for this long.
constexpr seconds kTimeToJoin{3};

std::optional<Epoch> epoch_of_claim(const Host& host, Slot slot) {
  if (host.is_up()) {
    const Topology& topology = host.node().topology();
    return topology.owner(slot) == kSelf ? std::optional(topology.self().config_epoch) : std::nullopt;
  }
  const auto& saved = host.durable();
  return saved && saved->is_primary && saved->slots.has(slot) ? std::optional(saved->config_epoch)
                                                              : std::nullopt;
}

bool has_synced_since_start(const Host& host) {
  return host.data().facts().primary_silence != milliseconds::max();
}

std::optional<DataVersion> version_held_by(const Host& host) {
  const Dataset& data = host.data().data();
  const auto id = VersionedId::decode(data.history());
  return id && data.total_keys() > 0 ? std::optional(DataVersion{id->generation, data.offset()})
                                     : std::nullopt;
}

}  // namespace

AvailabilityRule::AvailabilityRule(Sim& sim, const Cluster& cluster)
    : sim_(sim), cluster_(cluster), shards_(cluster.shape().primaries) {
  for (const auto& host : sim.hosts()) shards_[host->id().value % shards_.size()].push_back(host.get());
  observe();
}

void AvailabilityRule::on_complete_files(const Host& host) {
  complete_files_[&host].insert(host.node().sync.sync_identity().incarnation);
}

void AvailabilityRule::observe() {
  if (uses_node_quorum()) observe_disturbances();
  for (Shard shard; shard.value < shards_.size(); ++shard.value) {
    const Host& primary = owner(shard);
    for (const Host* host : nodes(shard)) {
      if (is_present(*host)) last_present_[host] = sim_.queue().now();
      if (!primary.is_running()) continue;
      Replicating& last = replicating_[host];
      if (!host->is_running() || !host->data().is_in_sync() ||
          sim_.network().is_cut(host->machine(), primary.machine())) {
        last = {};
        continue;
      }
      Replicating next{primary.node().sync.sync_identity(), host->node().sync.sync_identity(),
                       primary.data().data().offset()};
      if (next.primary == last.primary && next.replica == last.replica &&
          host->data().data().offset() >= last.primary_offset)
        next.duration = last.duration + kObserveInterval;
      last = next;
      // After a sync, the files no longer belong to an earlier incarnation.
      std::erase_if(complete_files_[host],
                    [&](insync::Incarnation of) { return of != next.replica.incarnation; });
    }
  }
  sim_.queue().after(kObserveInterval, [this] { observe(); });
}

bool AvailabilityRule::is_present(const Host& host) const {
  const auto is_cut = [&](const auto& other) {
    return sim_.network().is_cut(host.machine(), other->machine());
  };
  // With four nodes, the isolated zone can hold half of them.
  if (uses_node_quorum()) {
    return host.is_up() && std::ranges::any_of(sim_.hosts(), [&](const auto& other) {
             return other->settings().availability_zone != host.settings().availability_zone &&
                    !is_cut(other);
           });
  }
  return host.is_up() && 2 * std::ranges::count_if(sim_.hosts(), is_cut) < std::ssize(sim_.hosts());
}

Host& AvailabilityRule::owner(Shard shard) const {
  const Slot slot = cluster_.slots(shard).first;
  return *std::ranges::max(nodes(shard), {}, [&](const Host* host) { return epoch_of_claim(*host, slot); });
}

void AvailabilityRule::observe_disturbances() {
  if (sim_.queue().now() - disturbed_at_ > 2 * cluster_.shape().node_timeout + seconds{5}) disturbed_.clear();
  for (const auto& shard : shards_) {
    for (const Host* host : shard) {
      if (is_present(*host) && host->is_running() && !host->is_loading()) continue;
      disturbed_.insert(host);
      disturbed_at_ = sim_.queue().now();
    }
  }
}

// The cluster must survive the loss of any zone and, from five nodes on, of any two nodes. This does not read
// the acceptors, so that it catches a bad choice of them. Only with four nodes can an earlier failure have
// moved most acceptors into one zone.
bool AvailabilityRule::must_have_quorum() const {
  const std::size_t total = sim_.hosts().size();
  std::set<std::string> zones;
  std::size_t lost = 0;
  for (const auto& shard : shards_) {
    for (const Host* host : shard) {
      if (is_present(*host) && (total != 4 || !disturbed_.contains(host))) continue;
      zones.insert(host->settings().availability_zone);
      ++lost;
    }
  }
  return zones.size() <= 1 || (lost <= 2 && total >= 5);
}

bool AvailabilityRule::has_majority() const {
  std::size_t present = 0;
  for (Shard shard; shard.value < shards_.size(); ++shard.value) present += is_present(owner(shard)) ? 1 : 0;
  return 2 * present > shards_.size();
}

// Redis replaces a primary that is absent or loading. It promotes only a replica that has synced since its
// start, and within cluster-replica-validity-factor.
bool AvailabilityRule::redis_has_primary(Shard shard) const {
  if (const Host& primary = owner(shard); is_present(primary) && !primary.is_loading()) return true;
  const int factor = cluster_.shape().validity_factor;
  const milliseconds oldest =
      factor == 0 ? std::chrono::hours{24} : (factor + 1) * cluster_.shape().node_timeout + seconds{10};
  return std::ranges::any_of(nodes(shard), [&](const Host* host) {
    return is_present(*host) && host->data().facts().primary_silence <= oldest;
  });
}

Exemption AvailabilityRule::explain_outage(Shard shard) const {
  if (!uses_node_quorum() && !has_majority()) return exemption::kDownWithoutMajority;
  Exemption reason = explain_own_outage(shard);
  // With cluster-require-full-coverage, a shard whose primary has failed stops the others too.
  for (Shard other; cluster_.shape().has_all_slots && reason.empty() && other.value < shards_.size();
       ++other.value) {
    if (!is_present(owner(other))) reason = explain_own_outage(other);
  }
  return reason;
}

Exemption AvailabilityRule::explain_own_outage(Shard shard) const {
  if (!redis_has_primary(shard)) return exemption::kDownLikeRedis;
  if (is_synchronous(shard)) return explain_by_record(shard);
  if (const Host& primary = owner(shard); is_present(primary) && primary.is_loading()) {
    const auto has_as_much = [&](const Host* host) {
      return is_present(*host) && has_synced_since_start(*host) &&
             version_held_by(*host) >= version_held_by(primary);
    };
    return primary.loads_snapshot() && std::ranges::any_of(nodes(shard), has_as_much)
               ? Exemption{}
               : exemption::kDownWhileLoading;
  }
  const auto served_at = sim_.data().last_acknowledgement(owner(shard));
  const bool has_live_copy = (served_at && *served_at > owner(shard).started_at()) ||
                             std::ranges::any_of(nodes(shard), [&](const Host* host) {
                               return is_present(*host) && has_synced_since_start(*host);
                             });
  return has_live_copy ? Exemption{} : explain_by_load(shard);
}

const insync::Record* AvailabilityRule::newest_record(Shard shard) const {
  const insync::Record* record = nullptr;
  for (const Host* host : nodes(shard)) {
    const insync::Record* known = is_present(*host) ? host->node().sync.shard_record() : nullptr;
    if (known != nullptr && (record == nullptr || record->id < known->id)) record = known;
  }
  return record;
}

bool AvailabilityRule::is_synchronous(Shard shard) const {
  if (!is_automatic()) return cluster_.shape().is_synchronous();
  const insync::Record* record = newest_record(shard);
  return record != nullptr && record->is_on;
}

std::optional<insync::RecordId> AvailabilityRule::vacant_record(Shard shard) const {
  const insync::Record* record = newest_record(shard);
  if (record == nullptr || !record->is_on) return std::nullopt;
  const Host& primary = *sim_.data().hosts().at(record->primary().node);
  return is_present(primary) && primary.node().sync.sync_identity() == record->primary()
             ? std::nullopt
             : std::optional(record->id);
}

Exemption AvailabilityRule::explain_by_record(Shard shard) const {
  const insync::Record* record = newest_record(shard);
  if (record == nullptr) return {};
  std::size_t present = 0;
  std::size_t intact = 0;
  bool has_complete_files = false;
  for (const insync::Member& member : record->members) {
    const Host& host = *sim_.data().hosts().at(member.node);
    if (!is_present(host)) continue;
    ++present;
    if (host.node().sync.sync_identity() == member) ++intact;
    const auto files = complete_files_.find(&host);
    if (files != complete_files_.end() && files->second.contains(member.incarnation) &&
        !host.seal().was_torn())
      has_complete_files = true;
  }
  const bool has_quorum =
      record->is_quorum([&](const NodeId& id) { return is_present(*sim_.data().hosts().at(id)); });
  if (uses_node_quorum() && !has_quorum)
    return must_have_quorum() ? Exemption{} : exemption::kDownWithoutNodes;
  if (intact == record->members.size()) return {};
  if (is_automatic()) {
    if (intact > 0) return {};
    const bool has_lost_members =
        record->members.size() > 1 && !is_present(owner(shard)) && (present == 0 || !has_complete_files);
    return has_lost_members ? exemption::kDownWithoutMembers : explain_by_load(shard);
  }
  if (present == 0) {
    const auto was_left_out = [&](const Host* host) { return had_time_to_join(*host, *record); };
    return std::ranges::any_of(nodes(shard), was_left_out) ? Exemption{} : exemption::kDownWithoutMember;
  }
  if (!has_quorum) return exemption::kDownWithoutQuorum;
  if (intact > 0) return {};
  const bool gives_up = owner(shard).settings().sync_recovery_timeout > milliseconds{0};
  if (present < record->members.size() && !has_complete_files && !gives_up)
    return exemption::kDownWithoutProof;
  return explain_by_load(shard);
}

Exemption AvailabilityRule::explain_by_load(Shard shard) const {
  const auto may_be_newest = [&](const Host* host) {
    return is_present(*host) && host->is_loading() &&
           (!host->loads_snapshot() || version_held_by(*host) > version_held_by(owner(shard)));
  };
  return std::ranges::any_of(nodes(shard), may_be_newest) ? exemption::kDownWhileLoading : Exemption{};
}

bool AvailabilityRule::had_time_to_join(const Host& replica, const insync::Record& record) const {
  const auto last = replicating_.find(&replica);
  return record.members.size() == 1 && is_present(replica) && last != replicating_.end() &&
         last->second.primary == record.primary() &&
         last->second.replica == replica.node().sync.sync_identity() && last->second.duration >= kTimeToJoin;
}

// The long wait for an absent node applies if no present node has data. With asynchronous replication it also
// applies if the restarted primary may have seen that its data is outdated.
bool AvailabilityRule::may_wait_for_absent_node(Shard shard) const {
  const Host& primary = owner(shard);
  if (std::ranges::all_of(nodes(shard), [&](const Host* host) { return is_present(*host); })) return false;
  const auto has_data = [&](const Host* host) { return is_present(*host) && host->data().total_keys() > 0; };
  const auto has_shown_more = [&](const Host* host) {
    const auto seen = last_present_.find(host);
    return seen != last_present_.end() && seen->second + kObserveInterval >= primary.started_at() &&
           version_held_by(*host) > version_held_by(primary);
  };
  return std::ranges::none_of(nodes(shard), has_data) ||
         (!is_synchronous(shard) && std::ranges::any_of(nodes(shard), has_shown_more));
}

// Rule A4: no present member has kept running, and another is absent.
bool AvailabilityRule::may_wait_for_member(Shard shard) const {
  if (!is_automatic() || !is_synchronous(shard)) return false;
  bool has_absent_member = false;
  const auto& members = newest_record(shard)->members;
  for (const insync::Member& member : members) {
    const Host& host = *sim_.data().hosts().at(member.node);
    if (is_present(host) && host.node().sync.sync_identity() == member) return false;
    has_absent_member = has_absent_member || !is_present(host);
  }
  return has_absent_member && members.size() > 1;
}

nanoseconds AvailabilityRule::longest_wait() const {
  const milliseconds timeout = cluster_.shape().node_timeout;
  // Failure detection takes up to 2 T, and an election that has failed is repeated after 4 T, as in Redis.
  // The rest covers TCP's backoff and the wait for a silent node.
  const nanoseconds wait = 6 * timeout + seconds{5};
  for (Shard shard; shard.value < shards_.size(); ++shard.value) {
    if (may_wait_for_absent_node(shard) || may_wait_for_member(shard))
      return wait + 2 * timeout + seconds{10};
  }
  return wait;
}

}  // namespace skein::sim
