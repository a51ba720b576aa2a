#include "group_membership.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/node/diagnosis/doctor.h>

#include "links/heartbeats.h"
#include "links/links.h"
#include "members/forming.h"
#include "members/seeds.h"
#include "state/decisions.h"
#include "state/manual_failover_state.h"
#include "state/shard_records.h"

namespace skein::member {

namespace {

constexpr seconds kDissolveTimeout{10};
// The outcome is kept this much longer, for a client that is still waiting.
constexpr seconds kDissolveOutcomeTtl{5};

}  // namespace

bool GroupMembership::is_in_group() const {
  return topology_.assigned_slots() > 0 || uses_.forming.count_members() > 1;
}

GroupState GroupMembership::choose_state() const {
  if (is_in_group()) return GroupState::kMember;
  if (waits_for_seeds_ || uses_.forming.is_introducing_itself() || uses_.forming.is_adoption_interrupted())
    return GroupState::kWaiting;
  return uses_.forming.memory().awaits_adoption() ? GroupState::kAdopting : GroupState::kPlain;
}

void GroupMembership::start() {
  edit<GroupFacts>({}).group.name = settings_.wish.group;
  if (!settings_.is_group()) return;
  waits_for_seeds_ = !settings_.wish.seeds.empty() && !shared_.group.stays_plain;
  edit<GroupFacts>({}).group_state = choose_state();
}

// A standalone server that is in use keeps serving when it is given seeds.
void GroupMembership::on_seeds_changed() {
  const bool is_in_use = is_standalone(shared_.group_state) &&
                         (keys_.total_keys() > 0 || data_.is_replicating || data_.offset != ReplOffset{});
  waits_for_seeds_ = !settings_.wish.seeds.empty() && !shared_.group.stays_plain && !is_in_use;
}

bool GroupMembership::on_heartbeat(const Arrival& arrival) {
  const Packet& packet = arrival.packet;
  const bool is_ping = packet.type == MessageType::kPing;
  // A seed query is always answered, so that its sender can report a wrong seed.
  if (is_ping && arrival.sender.is_none() && !packet.forming.empty()) return true;
  bool is_accepted = packet.group == settings_.wish.group;
  if (is_accepted && settings_.is_group()) {
    // Rule D3.
    const NodeIndex last_primary =
        packet.dissolved_by.is_none() ? kNoNode : topology_.find(packet.dissolved_by);
    if (!arrival.link_node.is_none() && !last_primary.is_none()) {
      leave(last_primary, arrival.now);
      return false;
    }
    // A node that has yet to learn its plan would answer as a primary without slots.
    const bool reports_dissolution =
        is_ping && !shared_.group.dissolved_by.is_none() && uses_.forming.memory().plan().nodes.empty();
    is_accepted = is_in_group() || uses_.forming.is_introducing_itself() || reports_dissolution;
  }
  if (is_accepted) return true;
  if (!arrival.link_node.is_none()) {
    uses_.bus_links.close_out_link(arrival.link_node, arrival.now.mono);
  } else if (arrival.sender.is_none()) {
    outbox_.push(CloseLink{arrival.origin.link});
  }
  return false;
}

void GroupMembership::update(Now now) {
  if (!settings_.is_group()) return;
  if (const NodeIndex last_primary = uses_.records.find_dissolver(); !last_primary.is_none())
    leave(last_primary, now);
  if (dissolution_ && now.mono >= dissolution_->deadline) edit<GroupFacts>({}).wants_dissolution = false;
  if (dissolution_ && now.mono >= dissolution_->deadline + kDissolveOutcomeTtl) end_dissolution();

  const GroupState next = choose_state();
  if (next == shared_.group_state) return change_barrier_.reset();
  if (next == GroupState::kMember && !change_barrier_) {
    waits_for_seeds_ = !settings_.wish.seeds.empty();
    edit<GroupFacts>({}).group.stays_plain = false;
    edit<GroupFacts>({}).group.last_primary.reset();
    uses_.forming.watch({});
    save_first();
  }
  // A restriction applies at once. The server takes a new role only when a restart would keep it.
  change_barrier_ = change_barrier_.value_or(outbox_.last_barrier());
  if (next == GroupState::kAdopting || next == GroupState::kWaiting || outbox_.is_saved(*change_barrier_)) {
    edit<GroupFacts>({}).group_state = next;
    change_barrier_.reset();
  }
}

// The new node ID keeps a later group from being confused with this one. The change need not wait for
// nodes.conf, because a node that restarts as a member learns of the dissolution again.
void GroupMembership::leave(NodeIndex last_primary, Now now) {
  const Node& primary = topology_.node(last_primary);
  ServerAddress follows;
  if (last_primary != kSelf && !settings_.is_witness && !(self().is_voter() && uses_.records.leads())) {
    const NodeAddress& address = primary.address.is_known() ? primary.address : links(last_primary).not_at;
    // Without an address this node would become a second primary.
    if (!address.is_known()) return;
    follows = {address.ip, address.port_for(settings_.replication_port_kind()), address.bus_port};
  }
  edit<GroupFacts>({}).group = {settings_.wish.group, primary.id, true, follows};
  edit<GroupFacts>({}).group_state = GroupState::kPlain;
  edit<GroupFacts>({}).wants_dissolution = waits_for_seeds_ = false;
  uses_.mf_state.end_failover();
  uses_.departure.leave_cluster(Departure::Kind::kDissolution);
  uses_.decisions.decide(
      EventLevel::kWarning, "kDissolved",
      fmt::format(
          "The group {} is dissolved. {}", settings_.wish.group,
          settings_.is_witness
              ? "This witness can be stopped"
              : "This node keeps its role as a standalone server, with asynchronous replication and no failover of its own. Run CONFIG REWRITE"),
      now);
  if (!dissolution_) return;
  dissolution_->has_left = true;
  uses_.forming.watch(dissolution_->peers);
}

void GroupMembership::forget_last_primary() {
  if (std::exchange(edit<GroupFacts>({}).group.last_primary, std::nullopt)) save_lazily();
}

Result<void> GroupMembership::check_can_dissolve() const {
  if (!settings_.is_group() || !is_in_group()) return not_in_group();
  if (!self().is_voter()) return Error("ERR Send CLUSTER DISSOLVE to the group's primary");
  std::string absent;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (index == kSelf || node.in_handshake()) return;
    if (!links(index).can_send() || conditions_.is_unreachable(node.id))
      absent += (absent.empty() ? "" : ", ") + name_node(node);
  });
  if (!absent.empty()) {
    return Error(fmt::format(
        "ERR The group was not dissolved, because these nodes are not up: {}. Start them, or remove them with CLUSTER FORGET, which gives up their copies of the data",
        absent));
  }
  if (!uses_.records.leads() || shared_.state != ClusterState::kOk || uses_.mf_state.is_yielding())
    return Error("ERR The group was not dissolved, because this primary is not serving. See CLUSTER DOCTOR");
  return {};
}

// Lists the nodes that have not answered since the command or, once this node has left, have not left too.
std::string GroupMembership::list_remaining_peers() const {
  std::string remaining;
  const auto add = [&](const std::string& name) { remaining += (remaining.empty() ? "" : ", ") + name; };
  if (!dissolution_->has_left) {
    topology_.for_each_node([&](NodeIndex index, const Node& node) {
      if (index != kSelf && !node.in_handshake() &&
          lease_.answered(index) < dissolution_->deadline - kDissolveTimeout)
        add(name_node(node));
    });
    return remaining;
  }
  for (const ServerAddress& peer : dissolution_->peers) {
    if (std::ranges::none_of(uses_.seeds.survey(), [&](const forming::SeedView& view) {
          return view.seed == peer && view.reply && view.reply->answer && view.reply->answer->is_plain;
        }))
      add(peer.text());
  }
  return remaining;
}

std::optional<Result<void>> GroupMembership::dissolve(Now now) {
  // Several clients may be waiting, so the outcome stays for another second.
  const auto keep_outcome = [&] {
    dissolution_->deadline =
        std::min<MonoTime>(dissolution_->deadline, now.mono + seconds{1} - kDissolveOutcomeTtl);
  };
  // A client that is still waiting must not dissolve the next group.
  if (dissolution_ && dissolution_->has_left && is_in_group()) {
    keep_outcome();
    return Error("ERR The group was dissolved, but CLUSTER BOOTSTRAP has formed it again");
  }
  if (!dissolution_) {
    if (auto allowed = check_can_dissolve(); !allowed) return allowed;
    dissolution_ = Dissolution{now.mono + kDissolveTimeout, {}};
    each_other([&](NodeIndex index) {
      const Node& node = topology_.node(index);
      if (node.in_handshake()) return;
      dissolution_->peers.push_back({node.address.ip, node.address.port, node.address.bus_port});
      uses_.heartbeats.ping(index, now);
    });
  }
  const std::string remaining = list_remaining_peers();
  const bool has_left = dissolution_->has_left;
  if (now.mono < dissolution_->deadline && !(has_left && remaining.empty())) {
    // InSyncSet now proposes the record that ends the series (rule D1).
    if (remaining.empty()) edit<GroupFacts>({}).wants_dissolution = true;
    return std::nullopt;
  }
  has_left ? keep_outcome() : end_dissolution();
  if (remaining.empty()) {
    if (has_left) return Result<void>();
    return Error(
        "ERR The nodes have not agreed to dissolve the group in time, but may still do so. See CLUSTER DOCTOR");
  }
  if (!has_left)
    return Error("ERR The group was not dissolved, because these nodes do not answer: " + remaining);
  return Error(fmt::format(
      "ERR The group is dissolved, but these nodes have not confirmed it: {}. Keep group-name set until they have reached another node",
      remaining));
}

void GroupMembership::end_dissolution() {
  dissolution_.reset();
  edit<GroupFacts>({}).wants_dissolution = false;
  uses_.forming.watch({});
}

}  // namespace skein::member
