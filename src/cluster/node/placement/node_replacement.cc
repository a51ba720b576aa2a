#include "node_replacement.h"

#include <fmt/format.h>

namespace skein::member {

namespace {

constexpr std::size_t kMaxRetiredNodes = 1024;
constexpr std::int64_t kTicksPerRollCall = 5;
// This gives an ordinary failover the first chance, and lets the nodes exchange their newest offsets.
constexpr seconds kRepairDelay{3};

}  // namespace

void NodeReplacement::on_tick(Now now) {
  if (!settings_.replaces_by_hostname || data_.is_stopping || data_.is_loading) return;
  if (std::exchange(is_replaced_, false)) return start_over("A new node has replaced this one", now);
  if (has_lost_plan()) {
    if (keys_.total_keys() == 0)
      return start_over("A seed was replaced before the nodes had applied their plan", now);
    uses_.forming.drop_plan();  // New nodes would wait for the formation to end.
  }

  RollCall& roll_call = uses_.roll_call;
  const bool is_member = uses_.forming.count_members() > 1 && !uses_.removal_check.is_removed();
  if (!is_member) roll_call.set_joined(now.mono);
  if (const NodeIndex primary = roll_call.find_missed_primary(); !primary.is_none()) {
    const NodeIndex lost = self().primary;
    uses_.forming.follow_as_spare(primary, now.mono);
    // Without its name, this node could never find it replaced. Gossip brings it back if it still runs.
    if (topology_.node(lost).hostname.empty()) uses_.removal.remove_node(lost);
  }
  // A replica joins a shard at its primary's next heartbeat, which a replaced primary never sends. Unless it
  // joins here, it checks its previous shard's record, finds that shard healthy, and never takes over.
  if (roll_call.has_moved_to_replaced_owner()) uses_.records.join_shard_of_primary();
  each_other([&](NodeIndex index) {
    const Node& node = topology_.node(index);
    if (!node.is_voter() && (is_retired(node.id) || roll_call.is_replaced(index))) retire(index, now);
  });

  const bool is_needed = is_member && roll_call.needs_repair();
  uses_.forming.keep_querying(is_needed);
  needed_ticks_ = is_needed ? needed_ticks_ + 1 : 0;
  if (is_needed && needed_ticks_ % kTicksPerRollCall == 0) contact_nodes(now);
  std::string missing = is_needed ? roll_call.find_missing() : "";
  const bool has_changed =
      std::exchange(seen_slots_, topology_.slots_revision()) != topology_.slots_revision();
  stable_ticks_ = is_needed && missing.empty() && !has_changed ? stable_ticks_ + 1 : 0;
  if (stable_ticks_ * kClusterTick >= kRepairDelay) {
    repair(now);
    missing = roll_call.find_possible_holder();
  }
  note_wait(std::move(missing));
}

// Rule N5. The claims and records of a replaced node can be newer than those of its successors.
bool NodeReplacement::on_heartbeat(const Arrival& arrival) {
  if (!settings_.replaces_by_hostname) return true;
  const Packet& packet = arrival.packet;
  if (is_retired(packet.sender)) {
    if (packet.type != MessageType::kPong && uses_.quorum.reaches_quorum()) {
      uses_.heartbeats.send_heartbeat(MessageType::kPong, arrival.origin.link, kNoNode, arrival.now,
                                      {.forming =
                                           forming::encode(forming::Answer{.replaced = packet.sender})});
    }
    return false;
  }
  if (!arrival.sender_is_settled) return true;
  if (arrival.link_node == arrival.sender && !packet.forming.empty()) {
    const auto answer = forming::parse_answer(packet.forming);
    is_replaced_ = is_replaced_ || (answer && answer->replaced == self().id);
  }
  // The sender may have noticed a replacement first. Forgetting would remove that node without a trace.
  packet.for_each_forgotten([&](const ForgottenNode& forgotten) {
    const NodeIndex index = topology_.find(forgotten.id);
    if (index.is_none() || index == kSelf || index == arrival.sender || index == arrival.link_node) return;
    if (uses_.roll_call.has_successor(index)) retire(index, arrival.now);
  });
  return !is_replaced_;
}

bool NodeReplacement::has_lost_plan() const {
  const forming::FormingState& state = uses_.forming.memory();
  // A new node can accept the plan of the seed that it replaces. It never applies that plan, but every later
  // proposer would adopt it from there.
  const auto is_self = [&](const forming::PlanNode& planned) { return planned.id == self().id; };
  const bool is_left_out =
      state.stage == forming::Stage::kNone && std::ranges::none_of(state.plan().nodes, is_self);
  if (state.stage != forming::Stage::kPlanned && !is_left_out) return false;
  const auto survey = uses_.seeds.survey();
  const auto answers = std::ranges::count_if(survey, [](const auto& view) { return view.reply.has_value(); });
  return answers >= std::ssize(state.plan().nodes) &&
         std::ranges::any_of(state.plan().nodes, [&](const forming::PlanNode& planned) {
           return forming::find_reply(survey, planned.id) == nullptr;
         });
}

void NodeReplacement::start_over(std::string_view reason, Now now) {
  uses_.decisions.decide(EventLevel::kWarning, "kReplaced",
                         fmt::format("{}. This node discards its {} keys, and starts again with a new ID",
                                     reason, keys_.total_keys()),
                         now);
  uses_.mf_state.end_failover();
  uses_.departure.leave_cluster(Departure::Kind::kReplacement);
  uses_.seeds.forget();
  retired_.clear();
}

void NodeReplacement::retire(NodeIndex index, Now now) {
  if (index == self().primary) return;
  if (const Node& node = topology_.node(index); !is_retired(node.id)) {
    if (retired_.size() == kMaxRetiredNodes) retired_.pop_front();
    retired_.push_back(node.id);
    uses_.decisions.decide(EventLevel::kNotice, "kNodeReplaced",
                           fmt::format("Forgetting {}, because a new node has its name {}", name_node(node),
                                       node.hostname),
                           now);
  }
  uses_.forgetting.remove_and_ban(index, now.mono);
}

// New nodes do not know each other if they have joined through different members, and those were lost too.
void NodeReplacement::contact_nodes(Now now) {
  each_other([&](NodeIndex index) {
    if (links(index).can_send() && !health(index).ping_pending()) uses_.heartbeats.ping(index, now);
  });
  if (forming::find_reply(uses_.seeds.survey(), self().id) == nullptr) return;
  for (const forming::SeedView& view : uses_.seeds.survey()) {
    const auto& seed = view.reply;
    if (!seed || !seed->answer || seed->answer->cluster.is_none() || seed->answer->knows_asker ||
        seed->answer->seeds_digest != forming::digest_of(settings_.wish.seeds))
      continue;
    if (!is_retired(seed->id) && !uses_.bans.has(seed->id, now.mono) && !uses_.roll_call.is_name_taken(*seed))
      uses_.discovery.meet(seed->address, now.mono);
  }
}

void NodeReplacement::repair(Now now) {
  const RollCall& roll_call = uses_.roll_call;
  if (roll_call.should_take_over()) {
    uses_.decisions.decide(
        EventLevel::kWarning, "kReplacementTakeover",
        "Nodes that this shard needs have been replaced. This node has the best surviving copy, and takes over without a vote",
        now);
    ++takeovers_;
    stable_ticks_ = 0;
    return uses_.failover_command.take_over(now);
  }
  if (!roll_call.find_orphan().is_none()) return;
  each_other([&](NodeIndex index) {
    if (roll_call.is_replaced(index)) retire(index, now);
  });
  if (const SlotBitmap slots = roll_call.choose_lost_slots(); !slots.empty()) claim_slots(slots, now);
}

void NodeReplacement::claim_slots(const SlotBitmap& slots, Now now) {
  uses_.decisions.decide(
      EventLevel::kWarning, "kShardRecreated",
      fmt::format(
          "All nodes of a shard have been replaced, and its data is lost. This node takes {} slots without keys",
          slots.count()),
      now);
  ++takeovers_;
  stable_ticks_ = 0;
  uses_.epochs.bump_epoch();
  uses_.decisions.set_slot_verdict("kShardRecreated");
  slots.for_each([&](Slot slot) { uses_.owners.move_slot(slot, kSelf); });
  uses_.heartbeats.broadcast_pong(now);
}

void NodeReplacement::note_wait(std::string reason) {
  if (needed_ticks_ * kClusterTick < settings_.node_timeout + kRepairDelay) reason.clear();
  wait_ = std::move(reason);
}

}  // namespace skein::member
