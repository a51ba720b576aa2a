#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include <skein/base/checksums.h>
#include <skein/cluster/forming/adoption.h>
#include <skein/cluster/gossip/hosts.h>
#include <skein/cluster/node/types/names.h>
#include <skein/cluster/topology/slot_ranges.h>

#include "elections/roles.h"
#include "links/heartbeats.h"
#include "members/discovery.h"
#include "members/forming.h"
#include "members/removal_check.h"
#include "members/seeds.h"
#include "slots/owners.h"
#include "state/decisions.h"
#include "state/epochs.h"
#include "state/versions.h"

namespace skein::member {

namespace {

using forming::Stage;
using forming::SurveyVerdict;

// If this node has no cluster-seeds, it queries the nodes in a cluster layout that a peer has proposed. That
// peer may be untrusted, so the queries stop this long after a peer last mentioned a layout.
constexpr seconds kProposalTtl{30};
// The reason why the cluster has not formed yet is logged only after this delay, so that seeds that start
// together cause no warning.
constexpr seconds kLogDelay{3};
constexpr seconds kMeetEvery{1};
// A node waits this long after startup before it proposes a new cluster. If all seeds of an existing cluster
// have lost their files, the delay lets the surviving nodes contact the seeds before those form a second
// cluster. Survivors query the seeds every two seconds (seeds.cc).
constexpr milliseconds kStartupDelay{2500};
constexpr seconds kOldClusterTtl{10};
// A joining node assumes that it knows the whole cluster once the node count has been stable for this long.
constexpr seconds kDiscoveryDelay{1};
// Before an empty node chooses a primary, it waits up to one node timeout to hear from each existing replica.
// If it cannot connect to a replica, it waits at most this long for that replica.
constexpr milliseconds kReplicaConnectTimeout{5000};
// A new replica may switch primaries for this long, which is enough to notice that another node has picked
// the same primary or was assigned to it.
constexpr seconds kMayChooseAgain{15};
constexpr milliseconds kJustHeard{150};

}  // namespace

void Forming::restore(const forming::FormingState& memory, MonoTime now) {
  state_ = memory;
  chosen_ = own_primary();
  may_choose_until_ = now + kMayChooseAgain;
}

NodeId Forming::own_primary() const {
  return self().primary.is_none() ? NodeId{} : topology_.node(self().primary).id;
}

void Forming::follow(NodeIndex primary, MonoTime now) {
  uses_.roles.become_replica_of(primary, Successor::kStranger, now);
  chosen_ = own_primary();
  may_choose_until_ = now + kMayChooseAgain;
}

std::size_t Forming::count_members() const {
  std::size_t members = 0;
  topology_.for_each_node([&](NodeIndex, const Node& node) { members += node.in_handshake() ? 0 : 1; });
  return members;
}

// Returns whether this node may form or join a cluster automatically. A nonzero epoch shows that it has been
// in a cluster before, even after `redis-cli --cluster del-node` has reset it.
bool Forming::is_automatic() const {
  return !settings_.wish.seeds.empty() && !was_reset_ && !is_standalone(shared_.group_state) &&
         voter_.current_epoch == Epoch{};
}

// Returns whether this node has never been in a cluster, and owns slots only because it claimed them for the
// keys that it loaded at startup.
bool Forming::has_only_dump() const {
  return is_automatic() && topology_.node_count() == 1 && self().slot_count > 0 && keys_.total_keys() > 0;
}

// Returns whether the cluster layout assigns this node all the slots that it owns now. A layout that was
// accepted before this node loaded its keys may assign some elsewhere, and applying that layout would delete
// keys. A witness must get no slots.
bool Forming::keeps_own_keys(const forming::Plan& plan) const {
  if (plan.nodes.empty()) return true;
  if (state_.awaits_adoption()) return plan == state_.plan();
  if (settings_.is_group()) return forming::fits_group_plan(own_status(), self().id, plan);
  const SlotBitmap planned = plan.slots_for(self().id);
  return !plan.is_adoption() &&
         (settings_.is_witness ? planned : topology_.slots_of(kSelf) - planned).empty();
}

forming::Answer Forming::own_status() const {
  const forming::ClusterSpec& wish = settings_.wish;
  forming::Answer answer{.memory = state_,
                         .members = count_members(),
                         .has_keys = keys_.total_keys() > 0,
                         .is_loading = !data_.is_whole,
                         .would_plan = is_automatic()};
  answer.is_witness = settings_.is_witness;
  if (settings_.is_group()) describe_own_data(answer);
  if (!settings_.availability_zone.empty())
    answer.zone = std::uint64_t{crc32c(0, settings_.availability_zone)} + 1;
  if (!settings_.host_name.empty()) answer.host = std::uint64_t{crc32c(0, settings_.host_name)} + 1;
  if (has_only_dump()) answer.key_slots = topology_.slots_of(kSelf);
  for (std::uint16_t slot = 0; topology_.assigned_slots() > 0 && answer.cluster.is_none(); ++slot) {
    if (const NodeIndex owner = topology_.owner({slot}); !owner.is_none())
      answer.cluster = topology_.node(owner).id;
  }
  // A cache that has lost all its primaries is still a cluster that new nodes must join.
  if (keeps_querying_ && answer.cluster.is_none()) answer.cluster = self().id;
  // A node that was removed from its cluster reports no cluster. Otherwise a new node could join through it,
  // and bring the removed node back by gossip.
  if (uses_.removal_check.is_removed()) answer.cluster = {};
  if (wish.seeds.empty()) return answer;
  answer.seeds = wish.seeds.size();
  answer.seeds_digest = forming::digest_of(wish.seeds);
  answer.shards = wish.shards_or_default();
  answer.replicas = wish.replicas;
  return answer;
}

void Forming::save_state(forming::FormingState memory) {
  if (memory == state_) return;
  state_ = std::move(memory);
  save_first();
}

void Forming::vote(const forming::Question& question, MonoTime now) {
  // Rule D5. A delayed request can carry the plan of a group that has since been dissolved. If this node
  // accepted it, every later planner would propose that plan, whose node IDs no longer exist.
  if (question.plan.index_of(shared_.group.dissolved_by)) return;
  forming::FormingState memory = state_;
  if (settings_.is_group()) {
    memory = forming::vote_on_group_plan(own_status(), self().id, question);
  } else {
    forming::apply_question(memory, question);
  }
  if (memory.awaits_adoption() && !state_.awaits_adoption()) accepted_at_ = now;
  save_state(std::move(memory));
}

// An incoming query never changes slots or epochs. This node trusts that a cluster layout is agreed only when
// a seed says so on a connection that this node opened.
std::string Forming::answer_to(const Arrival& arrival) {
  if (arrival.packet.forming.empty()) return {};
  const auto question = forming::parse_question(arrival.packet.forming);
  if (!question) return {};
  forming::Answer answer = own_status();
  if (arrival.packet.group != settings_.wish.group) return forming::encode(answer);
  if (question->needs_replica) answer.is_spare = on_replica_needed(arrival);
  if (answer.is_free()) {
    answer.machine_ips = settings_.machine_ips;
    answer.machine_ips.resize(std::min(answer.machine_ips.size(), forming::kMaxMachineIps));
    if (settings_.is_group() || keeps_own_keys(question->plan)) vote(*question, arrival.now.mono);
    answer.memory = state_;
    if (question->from_member) {
      sought_ = arrival.now.mono;
      seeker_ = fmt::format("{}:{}", arrival.origin.remote_ip, arrival.packet.port);
    }
    if (question->has_agreed_plan || !question->plan.nodes.empty()) plan_seen_ = arrival.now.mono;
    if (question->has_agreed_plan && planner_.question().ballot == forming::Ballot{})
      uses_.seeds.query_soon();
  }
  const NodeIndex asker = topology_.find(question->asker);
  // Report the sender as known only once nodes.conf is saved. The sender then stops sending MEET, so this
  // node must still know it after a power failure. A member would mistake that answer for its removal.
  answer.knows_asker =
      !asker.is_none() && !health(asker).hearsay && (question->from_member || outbox_.is_all_saved());
  return forming::encode(answer);
}

void Forming::on_reset() {
  was_reset_ = was_reset_ || count_members() > 1 || state_.stage == Stage::kPlanned;
  planner_.stop();
  save_state(state_.awaits_adoption() ? forming::without_adoption(state_) : forming::FormingState{});
}

void Forming::allow_joining() {
  was_reset_ = false;
  // A MEET that was meant for the former ID can come first, and this node must still become a spare.
  if (!settings_.is_group()) save_state({.stage = Stage::kJoining});
}

void Forming::follow_as_spare(NodeIndex primary, MonoTime now) {
  follow(primary, now);
  save_state({.stage = Stage::kSpare});
}

std::vector<ServerAddress> Forming::seeds_to_ask(MonoTime now) const {
  const auto with_planned_nodes = [&](std::vector<ServerAddress> seeds) {
    for (const forming::PlanNode& place : state_.plan().nodes) {
      if (std::ranges::count(seeds, place.address) == 0) seeds.push_back(place.address);
    }
    return seeds;
  };
  if (state_.plan().is_adoption()) return with_planned_nodes(settings_.wish.seeds);
  if (is_manual()) return request_->wish.seeds;
  if (!watched_.empty()) return watched_;
  const bool is_awake = plan_seen_ != MonoTime{} && now - plan_seen_ < kProposalTtl;
  const bool has_no_seeds = settings_.wish.seeds.empty();
  if (state_.stage == Stage::kJoining && request_) return request_->wish.seeds;
  if (!has_no_seeds || (state_.stage != Stage::kPlanned && !is_awake)) return settings_.wish.seeds;
  return with_planned_nodes({});
}

void Forming::advance(Now now) {
  const bool is_alone = (topology_.assigned_slots() == 0 && count_members() == 1) || has_only_dump();
  const bool has_place = state_.plan().index_of(self().id).has_value();
  const bool seeks = is_alone && state_.stage != Stage::kPlanned &&
                     (is_manual() || is_automatic() || has_place || state_.stage == Stage::kJoining);
  if (seeks && state_.awaits_adoption()) {
    await_adoption(now);
  } else if (seeks) {
    seek(now);
  } else if (state_.stage == Stage::kPlanned) {
    apply_plan(now);
  } else {
    planner_.stop();
    note_obstacle(find_own_obstacle(is_alone, now.mono), now);
    if (state_.stage == Stage::kJoining) finish_joining(now);
    if (state_.stage == Stage::kSpare) run_as_spare(now);
    if (state_.stage == Stage::kNone && !is_alone) save_state({});
    if (is_manual()) complete(std::string("This node is in a cluster now\n"), now.mono);
  }
  std::optional<forming::Question> question;
  if (seeks || is_introducing_itself() || !watched_.empty()) {
    question = planner_.question();
    if (state_.awaits_adoption() && state_.plan().nodes.front().id == self().id)
      question = {.ballot = state_.vote.accepted, .plan = state_.plan()};
    question->asker = self().id;
    question->has_agreed_plan = state_.stage == Stage::kPlanned;
  } else if (keeps_querying_) {
    question = {.asker = self().id, .from_member = true};
  }
  uses_.seeds.ask(seeds_to_ask(now.mono), std::move(question), now.mono);
}

void Forming::seek(Now now) {
  if (!own_status().is_free()) return note_obstacle(find_data_obstacle(), now);
  if (learn_plan(now)) return;
  const auto survey = uses_.seeds.survey();
  forming::ClusterSpec wish = is_manual() ? request_->wish : settings_.wish;
  wish.seeds = seeds_to_ask(now.mono);
  // Wait if there are no seeds, or if the collected replies are for a previous seed list.
  if (wish.seeds.empty() || wish.seeds != uses_.seeds.seeds()) return note_obstacle(std::nullopt, now);
  const bool by_majority = is_manual() && request_->given.by_majority;
  const std::array own_names{settings_.machine_name, settings_.announce_hostname, settings_.announce_ip};
  const forming::LocalNode us{self().id,
                              wish,
                              by_majority ? forming::Quorum::kMajority : forming::Quorum::kAll,
                              is_manual(),
                              own_names,
                              settings_.replaces_by_hostname ? settings_.announce_hostname
                                                             : std::string_view{},
                              self().address.port};
  forming::SurveyFinding finding = forming::check_survey(survey, us);
  if (finding.verdict == SurveyVerdict::kPlan && !us.is_manual && sought_ != MonoTime{} &&
      now.mono - sought_ < kOldClusterTtl) {
    finding = {
        SurveyVerdict::kOtherCluster,
        fmt::format("{} belongs to an existing cluster with these seeds, and may have its data", seeker_),
        "run CLUSTER DOCTOR there to check that cluster, and add its running nodes to cluster-seeds here to join it; "
        "CLUSTER BOOTSTRAP COMMIT here forms a new, empty one"};
  }
  if (finding.verdict == SurveyVerdict::kJoin && would_lose_data_by_joining()) {
    finding = {
        SurveyVerdict::kHasData, "this node has keys, so it cannot join " + finding.reason,
        "restart it without its RDB and AOF files and nodes.conf, but keep them: keys that the cluster lacks are otherwise lost. skein-server --restore HOST:PORT FILE loads an RDB file into an empty cluster"};
    if (settings_.is_group()) {
      finding.cure =
          "if all data nodes have lost only nodes.conf, keep their data files, and send CLUSTER RESET HARD to the "
          "witnesses and CLUSTER BOOTSTRAP COMMIT to a data node. If the group still has its data on another node, "
          "restart this one without its RDB and AOF files and nodes.conf, which loses the writes that only they have";
    }
  }
  note_obstacle(finding, now);
  // Wait briefly for all seeds before joining, because a slow seed may report a different cluster.
  const bool is_settled = uses_.seeds.is_complete() || now.mono - obstacle_since_ >= kLogDelay;
  const bool is_followed = us.is_manual && check_request(finding, now);
  const bool may_join = us.is_manual ? is_followed : is_settled;
  const bool may_plan =
      us.is_manual ? is_followed : is_automatic() && now.mono - shared_.started >= kStartupDelay;
  if (may_join && finding.verdict == SurveyVerdict::kJoin) join(finding, now);
  if (may_plan && finding.verdict == SurveyVerdict::kPlan) return plan(us, now);
  planner_.stop();
}

bool Forming::learn_plan(Now now) {
  if (is_manual() && !request_->given.commits && !state_.awaits_adoption()) return false;
  for (const forming::SeedView& view : uses_.seeds.survey()) {
    if (!view.reply || !view.reply->answer || view.reply->answer->memory.stage != Stage::kPlanned) continue;
    const forming::Plan& plan = view.reply->answer->memory.plan();
    // Skip a cluster layout that omits this node or would delete its keys. Also skip one whose first epoch
    // this node has reached, because the node has then already applied that layout and was reset afterwards.
    if (!plan.index_of(self().id) || voter_.current_epoch >= plan.first_epoch || !keeps_own_keys(plan))
      continue;
    adopt_plan(plan, now);
    return true;
  }
  return false;
}

void Forming::plan(const forming::LocalNode& us, Now now) {
  if (now.mono < retry_at_) return;
  switch (planner_.on_survey(uses_.seeds.survey(), us, state_)) {
    case forming::Planner::Step::kWait: break;
    case forming::Planner::Step::kAsk: {
      // The ballot is saved before the request is sent, so that a restart cannot reuse it for a different
      // cluster layout.
      vote(planner_.question(), now.mono);
      if (state_.vote.promised != planner_.question().ballot) planner_.stop();
      break;
    }
    case forming::Planner::Step::kPreempted:
      // CLUSTER BOOTSTRAP uses a shorter backoff than automatic attempts, so that it wins against them.
      retry_at_ = now.mono + milliseconds(us.is_manual ? random_.below(300) : 1000 + random_.below(2000));
      break;
    case forming::Planner::Step::kAgreed: adopt_plan(forming::Plan(planner_.question().plan), now); break;
  }
}

void Forming::adopt_plan(const forming::Plan& plan, Now now) {
  planner_.stop();
  if (!keeps_own_keys(plan)) return;
  const auto place = plan.index_of(self().id);
  const bool was_interrupted = is_adoption_interrupted();
  // Save the agreed layout even if this node is not part of it. The node then only announces the layout, and
  // joins once the others have formed the cluster.
  save_state({.stage = Stage::kPlanned, .vote = {.value = plan}});
  if (place) uses_.epochs.assign_epoch(kSelf, {plan.first_epoch.value + *place});
  // Skip past all planned config epochs, so that no election reuses the epoch of a primary that starts late.
  uses_.epochs.learn_current_epoch({plan.first_epoch.value + plan.nodes.size() - 1});
  if (place && *place < plan.shards) {
    uses_.decisions.set_slot_verdict("kPlanned");
    plan.slots_for(self().id).for_each([&](Slot slot) { uses_.owners.move_slot(slot, kSelf); });
    if (!is_standalone(shared_.group_state)) uses_.versions.await_saved_plan();
  }
  if (settings_.is_group() && place) enter_planned_group(was_interrupted, now);
  uses_.decisions.decide(
      EventLevel::kNotice, "kPlanAgreed",
      settings_.is_group() ? fmt::format("The seeds have agreed on a group of {} nodes, whose primary is {}",
                                         plan.nodes.size(), plan.nodes.front().address.text())
                           : fmt::format("The seeds have agreed on a cluster of {} shards and {} nodes",
                                         plan.shards, plan.nodes.size()),
      now);
  if (is_manual())
    complete(plan.describe(settings_.is_group()) + "The nodes have agreed on this plan and are applying it\n",
             now.mono);
}

// MEET is repeated until both nodes know each other, because the handshake can fail on either side.
template <typename Wanted>
bool Forming::meet_seeds(Wanted&& wanted, MonoTime now) {
  const bool is_due = met_ == MonoTime{} || now - met_ >= kMeetEvery;
  bool is_known = false;
  bool is_lacking = false;
  for (const forming::SeedView& view : uses_.seeds.survey()) {
    if (!view.reply || view.reply->id == self().id || !wanted(*view.reply)) continue;
    const forming::SeedReply& reply = *view.reply;
    const NodeIndex index = topology_.find(reply.id);
    // Redis does not report whether it knows this node, but an inbound link from it shows that it does.
    const bool is_mutual =
        !index.is_none() && (reply.answer ? reply.answer->knows_asker : !links(index).in.is_none());
    (is_mutual ? is_known : is_lacking) = true;
    if (is_mutual || !is_due) continue;
    uses_.discovery.meet(reply.address, now);
    met_ = now;
  }
  return is_known && !is_lacking;
}

// Returns whether the seed has applied the agreed cluster layout (the plan), so that it is safe to send it
// MEET. A node that receives MEET before applying the plan would never take its planned role, and a node that
// was reset may be in another cluster. A node discards the plan only after it knows all primaries.
bool Forming::has_adopted_plan(const forming::SeedReply& reply) const {
  if (!state_.plan().index_of(reply.id) || !reply.answer) return false;
  const forming::Answer& its = *reply.answer;
  if (its.memory.stage == Stage::kPlanned) return its.memory.plan() == state_.plan();
  // Replicas that start late may have met only each other, which does not make them a separate cluster.
  const bool is_in_none =
      count_members() == 1 || (topology_.assigned_slots() == 0 && state_.plan().index_of(its.cluster));
  const bool joins_no_two = self().slot_count == 0 && (is_in_none || !topology_.find(its.cluster).is_none());
  return its.members > 1 && (its.knows_asker || joins_no_two);
}

// Returns a human-readable list of the planned primaries whose slots have no owner in this node's view.
std::string Forming::list_missing_primaries() const {
  std::string lacking;
  const forming::Plan& plan = state_.plan();
  for (std::size_t shard = 0; shard < plan.shards; ++shard) {
    const Slot first = plan.slots.empty() ? plan.slots_of(shard).first : first_slot(plan.slots[shard]);
    if (!topology_.owner(first).is_none()) continue;
    const forming::PlanNode& place = plan.nodes[shard];
    lacking += " " + place.address.text();
    for (const forming::SeedView& view : uses_.seeds.survey()) {
      const auto& reply = view.reply;
      if (!reply || reply->address.ip != place.address.host || reply->address.port != place.address.port)
        continue;
      if (reply->id != place.id) {
        lacking += " (permanently gone: a new node has its address)";
      } else if (reply->answer && reply->answer->members > 1 && !has_adopted_plan(*reply)) {
        lacking +=
            " (in a cluster without this node, which can join it after CLUSTER RESET HARD and a restart here; do not reset the other node, which could lose data)";
      }
    }
  }
  return lacking;
}

void Forming::apply_plan(Now now) {
  const forming::Plan& plan = state_.plan();
  const auto place = plan.index_of(self().id);
  if (settings_.is_group() && place) return finish_group_plan(now);
  const bool is_known =
      meet_seeds([&](const forming::SeedReply& reply) { return has_adopted_plan(reply); }, now.mono) ||
      (place && plan.nodes.size() == 1);
  const bool is_unused = self().is_primary() && self().slot_count == 0 && keys_.total_keys() == 0;
  if (place && *place >= plan.shards && is_unused && !settings_.is_witness) {
    const NodeIndex primary = topology_.find(plan.nodes[plan.nodes[*place].shard].id);
    if (!primary.is_none() && topology_.node(primary).is_voter()) follow(primary, now.mono);
  }
  // Keep the agreed cluster layout until all its primaries have joined, because a primary that starts late
  // can learn its slots only from that layout.
  if (const std::string lacking = list_missing_primaries(); !lacking.empty()) {
    return note_obstacle(
        {{SurveyVerdict::kInProgress, "some planned primaries have not joined:" + lacking,
          "start them with their nodes.conf and open their bus ports; if they are permanently gone, "
          "redis-cli --cluster fix reassigns their slots, and any keys that they hold are lost"}},
        now);
  }
  note_obstacle(std::nullopt, now);
  const bool is_awaited = std::ranges::any_of(uses_.seeds.survey(), [&](const forming::SeedView& view) {
    const auto& reply = view.reply;
    return reply && reply->answer && reply->answer->is_free() && plan.index_of(reply->id) &&
           reply->current_epoch < plan.first_epoch;
  });
  if (!is_known || is_awaited) return;
  // A replica enters the kSpare stage, in which it may still switch primaries. If it started late, its
  // assigned primary may already have enough replicas.
  save_state({.stage = self().slot_count == 0 ? Stage::kSpare : Stage::kNone});
  may_choose_until_ = now.mono + kMayChooseAgain;
}

void Forming::join(const forming::SurveyFinding& finding, Now now) {
  if (state_.stage != Stage::kJoining) {
    forming::FormingState memory = state_;
    memory.stage = Stage::kJoining;
    save_state(std::move(memory));
    uses_.decisions.decide(EventLevel::kNotice, "kJoin", "This node joins " + finding.reason, now);
  }
  const NodeId& member = uses_.seeds.survey()[finding.member].reply->id;
  (void)meet_seeds([&](const forming::SeedReply& reply) { return reply.id == member; }, now.mono);
  if (is_manual()) complete("This node joins " + finding.reason + "\n", now.mono);
}

// Sends MEET only to seeds that are already in the node table, because the others may belong to a different
// cluster.
void Forming::finish_joining(Now now) {
  const auto is_member = [&](const forming::SeedReply& reply) { return !topology_.find(reply.id).is_none(); };
  // In a cache, the members that this node has met may be lost before they know it.
  const bool has_lost_members = keeps_querying_ && topology_.census().suspected > 0;
  if (!meet_seeds(is_member, now.mono) && !has_lost_members && !seeds_to_ask(now.mono).empty()) return;
  save_state({.stage = Stage::kSpare});
  // The seeds that know this node may be lost before they have told the other members.
  each_other([&](NodeIndex index) {
    if (health(index).added != shared_.restarted) uses_.discovery.expect_connection(index);
  });
}

// A node joins a group with keys only if they are a copy of the group's data.
bool Forming::is_empty_primary() const {
  return self().is_primary() && self().slot_count == 0 && topology_.importing().empty() &&
         !lease_.is_needed() && (keys_.total_keys() == 0 || settings_.is_group());
}

// A group takes any number of replicas.
NodeIndex Forming::choose_primary() const {
  if (settings_.is_witness) return kNoNode;
  return forming::choose_primary_in_need(topology_,
                                         settings_.is_group() ? kMaxNodes : settings_.wish.replicas,
                                         HostNames(topology_, health_).locations());
}

bool Forming::knows_cluster() const {
  return shared_.state == ClusterState::kOk || topology_.assigned_slots() == kSlotCount;
}

// Returns a recently discovered replica that has yet to report which primary it follows, or kNoNode. Gossip
// does not carry that information, so until then its shard wrongly seems to need a replica.
NodeIndex Forming::find_awaited_replica(MonoTime now) const {
  NodeIndex awaited = kNoNode;
  if (settings_.is_group()) return kNoNode;
  topology_.for_each_node([&](NodeIndex index, const Node& node) {
    if (!node.is_replica() || !node.primary.is_none() || node.has_failed()) return;
    const auto waited = now - health_.at(index).added;
    if (waited < settings_.node_timeout && (links(index).out_is_up || waited < kReplicaConnectTimeout))
      awaited = index;
  });
  return awaited;
}

bool Forming::on_replica_needed(const Arrival& arrival) {
  // Decline if this node has replicas of its own, because it is then being prepared as the primary of a new
  // shard.
  const bool is_available = (state_.stage == Stage::kJoining || state_.stage == Stage::kSpare) &&
                            is_empty_primary() && topology_.replicas_of(kSelf).empty();
  if (!is_available || settings_.is_witness) return false;
  if (state_.stage == Stage::kSpare && knows_cluster() && arrival.sender_is_settled &&
      topology_.node(arrival.sender).is_voter()) {
    uses_.decisions.decide(
        EventLevel::kNotice, "kFollowInNeed",
        fmt::format("Becoming a replica of {}, which is shutting down with the only copy of its data",
                    name_node(topology_.node(arrival.sender))),
        arrival.now);
    follow(arrival.sender, arrival.now.mono);
    save_state({});  // This node is no longer a spare, so it will not switch to another primary.
  }
  return true;
}

bool Forming::has_joined() const {
  if (state_.stage == Stage::kJoining || shared_.group_state == GroupState::kWaiting) return false;
  if (state_.stage == Stage::kNone && settings_.wish.seeds.empty() && count_members() == 1) return true;
  if (is_empty_primary()) {
    // A node that is about to become a replica must not look ready before its first sync.
    if ((state_.stage == Stage::kPlanned && !settings_.is_witness) || topology_.assigned_slots() == 0)
      return false;
    if (state_.stage == Stage::kSpare && (settings_.is_group() || !choose_primary().is_none())) return false;
  }
  // The failure of another shard does not make this node unready.
  const Census& all = topology_.census();
  return shared_.has_served || (all.failed_owners > 0 && uses_.quorum.reaches_quorum());
}

bool Forming::confirm_primary(Now now) {
  const NodeIndex primary = self().primary;
  if (primary.is_none()) return false;
  if (!conditions_.is_silent(primary, kJustHeard, now.mono)) return true;
  if (links(primary).can_send() && !health(primary).ping_pending())
    uses_.heartbeats.send_gossip(MessageType::kPing, primary, {}, now);
  return false;
}

void Forming::run_as_spare(Now now) {
  // Keep the choice of primary open while the cluster is down, because the failed primary may be the one that
  // needs a replica.
  if (shared_.state != ClusterState::kOk) may_choose_until_ = now.mono + kMayChooseAgain;
  // If an operator or a failover has changed this node's primary, stop choosing one automatically.
  const bool has_chosen = own_primary() == chosen_ && now.mono < may_choose_until_;
  const bool is_used = self().is_replica() ? !has_chosen : !is_empty_primary();
  if (is_used || settings_.is_witness) return save_state({});
  if (std::exchange(members_seen_, topology_.node_count()) != topology_.node_count() && !settings_.is_group())
    retry_at_ = now.mono + kDiscoveryDelay;
  if (now.mono < retry_at_ || !knows_cluster() || !find_awaited_replica(now.mono).is_none()) return;
  // The random delay keeps two replicas from both leaving a primary that has only one too many.
  retry_at_ = now.mono + milliseconds(300 + random_.below(1500));
  const NodeIndex primary = choose_primary();
  if (primary.is_none()) return;
  // If its primary does not answer, this replica may have the shard's last copy.
  if (self().is_replica() && keys_.total_keys() > 0 && !confirm_primary(now)) {
    retry_at_ = now.mono;
    return;
  }
  uses_.decisions.decide(EventLevel::kNotice, "kFollowInNeed",
                         fmt::format("Becoming a replica of {}, which needs a replica",
                                     name_node(topology_.node(primary))),
                         now);
  follow(primary, now.mono);
}

std::optional<forming::SurveyFinding> Forming::find_own_obstacle(bool is_alone, MonoTime now) const {
  const bool is_spare = state_.stage == Stage::kSpare && is_empty_primary() && knows_cluster();
  if (const NodeIndex replica = is_spare ? find_awaited_replica(now) : kNoNode; !replica.is_none()) {
    return {
        {SurveyVerdict::kReplicaUnheard,
         fmt::format("the replica {} has not reported which primary it follows",
                     name_node(topology_.node(replica))),
         "check that replica and its bus port, or send CLUSTER REPLICATE to this node; the wait ends within cluster-node-timeout"}};
  }
  if (state_.stage == Stage::kJoining)
    return {{SurveyVerdict::kInProgress, "the seeds do not know this node yet", "open its bus port to them"}};
  // With a single seed, a node that was given slots by hand is a complete cluster.
  const bool expects_others = settings_.wish.seeds.size() > 1 || settings_.wish.shards > 1;
  if (is_automatic() && expects_others && count_members() == 1) return find_data_obstacle();
  if (!is_alone || settings_.wish.seeds.empty() || is_standalone(shared_.group_state)) return std::nullopt;
  return {{SurveyVerdict::kNotASeed, "this node has left a cluster, so automatic joining is off",
           "CLUSTER BOOTSTRAP COMMIT"}};
}

std::optional<forming::SurveyFinding> Forming::find_data_obstacle() const {
  if (!data_.is_whole)
    return {{SurveyVerdict::kLoading, "this node is still loading its dataset",
             "none: wait for loading to finish"}};
  if (keys_.total_keys() > 0)
    return {{SurveyVerdict::kHasData, "this node has keys", std::string(forming::kRestoreAdvice)}};
  if (self().slot_count == 0) return std::nullopt;
  return {{SurveyVerdict::kOtherCluster, "this node has no keys, but still owns slots",
           "CLUSTER RESET here releases them"}};
}

void Forming::note_obstacle(std::optional<forming::SurveyFinding> finding, Now now) {
  if (!finding || !obstacle_ || finding->reason != obstacle_->reason) obstacle_since_ = now.mono;
  obstacle_ = std::move(finding);
}

bool Forming::has_lasting_obstacle(MonoTime now) const {
  return obstacle_ && now - obstacle_since_ >= kLogDelay;
}

}  // namespace skein::member
