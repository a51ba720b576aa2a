#include <skein/dispatch/cluster_router.h>

#include <algorithm>

#include <skein/base/checksums.h>
#include <skein/base/concat.h>
#include <skein/command/table/key_finder.h>
#include <skein/resp/reply_errors.h>

namespace skein {

void ClusterRouter::update(const Topology& topology, bool cluster_ok) {
  const bool same_slots = topology_ && topology_->slots_revision() == topology.slots_revision();
  const bool same_state = topology_ && cluster_ok_ == cluster_ok;
  const std::vector<Slot> changed =
      topology_ && !same_slots ? topology.slots_unlike(*topology_) : std::vector<Slot>{};
  if (!changed.empty()) note_left_slots(topology, changed);
  if (topology_ && topology_->self().primary != topology.self().primary) note_left_shard(topology);
  if (!topology_ || topology_->revision() != topology.revision()) topology_ = topology;
  cluster_ok_ = cluster_ok;
  if (same_state) {
    for (const Slot slot : changed) update_served(slot);
  } else {
    fill_served_slots(served_, *topology_, cluster_ok_);
    blocked_.for_each([this](Slot slot) { update_served(slot); });
  }
}

void ClusterRouter::update_served(Slot slot) {
  served_[slot.value] =
      cluster_ok_ && topology_->owner(slot) == kSelf && !is_moving(slot) && !blocked_.has(slot) ? 1 : 0;
}

void ClusterRouter::set_blocked(const SlotBitmap& slots, bool is_stalled) {
  is_stalled_ = is_stalled;
  const SlotBitmap before = std::exchange(blocked_, slots);
  before.for_each([this](Slot slot) { update_served(slot); });
  slots.for_each([this](Slot slot) { update_served(slot); });
}

bool ClusterRouter::would_lose_slots(const Topology& next) const {
  if (!topology_ || topology_->slots_revision() == next.slots_revision()) return false;
  return std::ranges::any_of(next.slots_unlike(*topology_), [&](Slot slot) {
    return topology_->owner(slot) == kSelf && next.owner(slot) != kSelf;
  });
}

void ClusterRouter::note_left_slots(const Topology& next, std::span<const Slot> changed) {
  const Node& self = topology_->self();
  const NodeIndex primary = self.is_replica() ? self.primary : kSelf;
  for (const Slot slot : changed) {
    const NodeIndex before = topology_->owner(slot);
    const NodeIndex now = next.owner(slot);
    // A replica who takes its primary's place still serves the clients who listen here.
    if (before.is_none() || before != primary || now == before || now == kSelf) continue;
    moved_.push_back(slot);
    if (before == kSelf) left_.push_back(slot);
  }
}

// A replica that moves to another shard stops serving the slots that stay with its former primary.
void ClusterRouter::note_left_shard(const Topology& next) {
  const NodeIndex former = topology_->self().primary;
  if (former.is_none()) return;
  topology_->slots_of(former).for_each([&](Slot slot) {
    if (next.owner(slot) == former) moved_.push_back(slot);
  });
}

std::optional<std::string> ClusterRouter::refuse(const Command& command,
                                                 std::span<const std::string_view> arguments,
                                                 const Session& session) {
  begin();
  if (!gather(command, arguments)) {
    const std::string_view refusal = command.unroutable;
    return refusal.empty() ? std::nullopt : std::optional(std::string(refusal));
  }
  return judge(session);
}

std::optional<std::string> ClusterRouter::refuse_transaction(const Transaction& transaction,
                                                             const Session& session) {
  begin();
  for (const OwnedCall& call : transaction.calls) {
    views_.assign(call.arguments.begin(), call.arguments.end());
    if (!gather(*call.command, views_) && !call.command->unroutable.empty())
      return std::string(call.command->unroutable);
  }
  return judge(session);
}

bool ClusterRouter::is_tls_only(std::string_view host, std::uint64_t port) const {
  if (!topology_) return false;
  bool found = false;
  topology_->for_each_node([&](NodeIndex, const Node& node) {
    const NodeAddress& address = node.address;
    found = found || (address.port_of(PortKind::kTls) == port && address.port_of(PortKind::kPlain) != port &&
                      (address.ip == host || node.hostname == host));
  });
  return found;
}

bool ClusterRouter::is_moving(Slot slot) const {
  return topology_ && !(topology_->migrating_to(slot).is_none() && topology_->importing_from(slot).is_none());
}

std::optional<NodeId> ClusterRouter::migration_target(Slot slot) const {
  if (!topology_ || topology_->migrating_to(slot).is_none()) return std::nullopt;
  const auto& target = topology_->node(topology_->migrating_to(slot));
  return target.is_primary() ? std::optional(target.id) : std::nullopt;
}

bool ClusterRouter::has_all_keys_of(Slot slot) const {
  return topology_ && !blocked_.has(slot) && topology_->is_in_own_shard(slot);
}

void ClusterRouter::begin() {
  query_ = {};
  has_slot_ = false;
  keys_.clear();
}

bool ClusterRouter::gather(const Command& command, std::span<const std::string_view> arguments) {
  query_.writes = query_.writes || command.is(flag::kWrite);
  query_.asking = query_.asking || command.is(flag::kAsking);
  query_.moves_slot = query_.moves_slot || command.traits.moves_slot;
  found_.clear();
  if (is_without_slot(command, arguments)) return true;
  if (!find_keys(command, arguments, found_)) return false;
  for (const FoundKey& found : found_) {
    const std::string_view key = arguments[found.position];
    const Slot slot = slot_of_key(key);
    const bool is_key = (found.use & key_use::kNotKey) == 0;
    const bool is_channel = !is_key && command.is(flag::kPubsub);
    if (!std::exchange(has_slot_, true)) {
      query_.slot = slot;
      query_.shard_channels = is_channel;
    }
    query_.crosses_slots = query_.crosses_slots || slot != query_.slot;
    query_.shard_channels = query_.shard_channels && is_channel;
    if (!is_key) continue;
    query_.several_keys = query_.several_keys || (!keys_.empty() && key != keys_.front());
    keys_.push_back(key);
  }
  return true;
}

KeyPresence ClusterRouter::count_keys() const {
  const Database& db = keyspace_.db(0);
  KeyPresence presence;
  for (const std::string_view key : keys_) {
    const Entry* entry = db.peek(db.ref(key));
    const bool lives = entry != nullptr && !entry->expired_at(keyspace_.context().now);
    ++(lives ? presence.present : presence.missing);
  }
  return presence;
}

NodeIndex ClusterRouter::target_of_primary(Slot slot) const {
  const auto id = find_target_ && topology_->self().is_replica() ? find_target_(slot) : std::nullopt;
  if (!id) return kNoNode;
  // If this replica does not know the target yet, the primary can redirect the client there.
  const NodeIndex target = topology_->find(*id);
  return target.is_none() ? topology_->self().primary : target;
}

std::string ClusterRouter::redirect(std::string_view word, Slot slot, NodeIndex to,
                                    const Session& session) const {
  const auto target = format_target(topology_->node(to), settings_.cluster_preferred_endpoint_type,
                                    {session.uses_tls, session.uses_ipv6()});
  // If the address is unknown, the slot is reported as unowned, so that the client tries again.
  return target ? concat({word, " ", slot.value, " ", *target}) : std::string(errors::kSlotUnbound);
}

std::string ClusterRouter::redirect_from_leaving_slot(Slot slot, const Session& session) const {
  if (!topology_ || topology_->owner(slot).is_none()) return std::string(errors::kSlotUnbound);
  const NodeIndex target = topology_->migrating_to(slot);
  return target.is_none() ? redirect("MOVED", slot, topology_->owner(slot), session)
                          : redirect("ASK", slot, target, session);
}

std::optional<std::string> ClusterRouter::judge(const Session& session) {
  if (!has_slot_) return std::nullopt;
  if (!topology_) return std::string(errors::kClusterDown);
  query_.asking = query_.asking || session.asking;
  query_.readonly = session.readonly;
  const RouteFacts facts{.cluster_ok = cluster_ok_,
                         .allow_reads_when_down = settings_.cluster_allow_reads_when_down,
                         .allow_shard_channels_when_down = settings_.cluster_allow_pubsubshard_when_down,
                         .target_of_primary = target_of_primary(query_.slot)};
  const Route route = judge_route(query_, *topology_, facts, [this] { return count_keys(); });
  if (blocked_.has(query_.slot) && !query_.shard_channels &&
      (route.verdict == RouteVerdict::kServe || route.verdict == RouteVerdict::kMoved))
    return std::string(is_stalled_ ? errors::kHandoverStalled : errors::kSlotHandover);
  switch (route.verdict) {
    case RouteVerdict::kServe: break;
    case RouteVerdict::kMoved: return redirect("MOVED", query_.slot, route.target, session);
    case RouteVerdict::kAsk: return redirect("ASK", query_.slot, route.target, session);
    case RouteVerdict::kTryAgain: return std::string(errors::kTryAgain);
    case RouteVerdict::kCrossSlot: return std::string(errors::kCrossSlot);
    case RouteVerdict::kUnbound: return std::string(errors::kSlotUnbound);
    case RouteVerdict::kDown: return std::string(errors::kClusterDown);
    case RouteVerdict::kDownReadOnly: return std::string(errors::kClusterDownReadOnly);
  }
  return std::nullopt;
}

}  // namespace skein
