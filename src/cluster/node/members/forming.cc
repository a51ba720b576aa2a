#include <algorithm>
#include <array>
#include <utility>

#include <fmt/format.h>

#include <skein/cluster/node/doctor.h>

#include "members/forming.h"
#include "members/newcomers.h"
#include "members/seeds.h"
#include "shown/decisions.h"
#include "slots/epochs.h"
#include "slots/owners.h"
#include "slots/roles.h"

namespace skein::member {

namespace {

using forming::Stage;
using forming::SurveyVerdict;

// A node without cluster-seeds queries the nodes of a proposed plan only for this long after a peer last
// mentioned a plan, because the proposal may come from an untrusted peer.
constexpr seconds kAwakeFor{30};
// A reason for not forming is logged only after this delay, so that seeds starting together cause no warning.
constexpr seconds kToldAfter{3};
constexpr seconds kMeetEvery{1};
// A node waits this long after startup before it plans a cluster. If all seeds have lost their files,
// surviving nodes, which query them every two seconds (seeds.cc), can then stop them from forming a second
// cluster.
constexpr milliseconds kUntilSought{2500};
constexpr seconds kSoughtFor{10};
// A joining node assumes that it knows the whole cluster once the node count has been stable for this long.
constexpr seconds kUntilAllAreKnown{1};
// A new replica may switch primaries for this long, which is enough to notice that another node has picked
// the same primary or was assigned to it.
constexpr seconds kMayChooseAgain{15};

}  // namespace

void Forming::restore(const forming::Memory& memory, MonoTime now) {
  memory_ = memory;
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
bool Forming::acts_by_itself() const {
  return !settings_.wish.seeds.empty() && !was_reset_ && voter_.current_epoch == Epoch{};
}

forming::Answer Forming::standing() const {
  const forming::Wish& wish = settings_.wish;
  forming::Answer answer{.memory = memory_,
                         .members = count_members(),
                         .has_keys = keys_.total_keys() > 0,
                         .is_loading = !data_.is_whole,
                         .would_plan = acts_by_itself()};
  for (std::uint16_t slot = 0; topology_.assigned_slots() > 0 && answer.cluster.is_none(); ++slot) {
    if (const NodeIndex owner = topology_.owner({slot}); !owner.is_none())
      answer.cluster = topology_.node(owner).id;
  }
  if (wish.seeds.empty()) return answer;
  answer.seeds = wish.seeds.size();
  answer.seeds_digest = forming::digest_of(wish.seeds);
  answer.shards = wish.shards_or_default();
  answer.replicas = wish.replicas;
  return answer;
}

void Forming::remember(forming::Memory memory) {
  if (memory == memory_) return;
  memory_ = std::move(memory);
  save_first();
}

// An incoming query never changes slots or epochs. This node trusts that a plan is agreed only when a seed
// says so on a connection that this node opened.
std::string Forming::answer_to(const Arrival& arrival) {
  if (arrival.packet.forming.empty()) return {};
  const auto question = forming::parse_question(arrival.packet.forming);
  if (!question) return {};
  forming::Answer answer = standing();
  if (question->needs_replica) answer.is_spare = on_replica_needed(arrival);
  if (answer.is_free()) {
    answer.machine_ips = settings_.machine_ips;
    answer.machine_ips.resize(std::min(answer.machine_ips.size(), forming::kMaxMachineIps));
    if (forming::take_question(answer.memory, *question)) remember(answer.memory);
    if (question->is_of_member) {
      sought_ = arrival.now.mono;
      seeker_ = fmt::format("{}:{}", arrival.origin.remote_ip, arrival.packet.port);
    }
    if (question->has_news || !question->plan.places.empty()) woken_ = arrival.now.mono;
    if (question->has_news && planner_.question().ballot == forming::Ballot{}) uses_.seeds.hurry();
  }
  const NodeIndex asker = topology_.find(question->asker);
  // Report the sender as known only once nodes.conf is saved. The sender then stops sending MEET, so this
  // node must still know it after a power failure.
  answer.knows_asker = !asker.is_none() && !health(asker).hearsay && outbox_.is_all_saved();
  return forming::encode(answer);
}

void Forming::on_reset() {
  was_reset_ = was_reset_ || count_members() > 1 || memory_.stage == Stage::kPlanned;
  planner_.stop();
  remember({});
}

std::vector<ServerAddress> Forming::seeds_to_ask(MonoTime now) const {
  if (is_ordered()) return order_->wish.seeds;
  const bool is_awake = woken_ != MonoTime{} && now - woken_ < kAwakeFor;
  const bool has_no_seeds = settings_.wish.seeds.empty();
  if (memory_.stage == Stage::kJoining && order_) return order_->wish.seeds;
  if (!has_no_seeds || (memory_.stage != Stage::kPlanned && !is_awake)) return settings_.wish.seeds;
  std::vector<ServerAddress> seeds;
  seeds.reserve(memory_.plan.places.size());
  for (const forming::Place& place : memory_.plan.places) seeds.push_back(place.address);
  return seeds;
}

void Forming::advance(Now now) {
  const bool is_apart = topology_.assigned_slots() == 0 && count_members() == 1;
  const bool has_place = memory_.plan.place_of(self().id).has_value();
  const bool seeks = is_apart && memory_.stage != Stage::kPlanned &&
                     (is_ordered() || acts_by_itself() || has_place || memory_.stage == Stage::kJoining);
  if (seeks) {
    seek(now);
  } else if (memory_.stage == Stage::kPlanned) {
    carry_out_plan(now);
  } else {
    planner_.stop();
    note_obstacle(find_own_obstacle(is_apart), now);
    if (memory_.stage == Stage::kJoining) finish_joining(now);
    if (memory_.stage == Stage::kSpare) stand_by(now);
    if (memory_.stage == Stage::kNone && !is_apart) remember({});
    if (is_ordered()) end_order(std::string("This node is in a cluster now\n"), now.mono);
  }
  std::optional<forming::Question> question;
  if (seeks || memory_.stage == Stage::kPlanned || memory_.stage == Stage::kJoining) {
    question = planner_.question();
    question->asker = self().id;
    question->has_news = memory_.stage == Stage::kPlanned;
  }
  uses_.seeds.ask(seeds_to_ask(now.mono), std::move(question), now.mono);
}

void Forming::seek(Now now) {
  if (!standing().is_free() || learn_plan(now)) return;
  const auto survey = uses_.seeds.survey();
  forming::Wish wish = is_ordered() ? order_->wish : settings_.wish;
  wish.seeds = seeds_to_ask(now.mono);
  // Wait if there are no seeds, or if the collected replies are for a previous seed list.
  if (wish.seeds.empty() || wish.seeds != uses_.seeds.seeds()) return note_obstacle(std::nullopt, now);
  const bool by_majority = is_ordered() && order_->given.by_majority;
  const std::array own_names{settings_.machine_name, settings_.announce_hostname, settings_.announce_ip};
  const forming::Surveyor us{self().id, wish,
                             by_majority ? forming::Quorum::kMajority : forming::Quorum::kAll, is_ordered(),
                             own_names};
  forming::SurveyFinding finding = forming::judge_survey(survey, us);
  if (finding.verdict == SurveyVerdict::kPlan && !us.is_ordered && sought_ != MonoTime{} &&
      now.mono - sought_ < kSoughtFor) {
    finding = {
        SurveyVerdict::kOtherCluster,
        fmt::format("{} belongs to an existing cluster with these seeds, and may have its data", seeker_),
        "run CLUSTER DOCTOR there to check that cluster; CLUSTER BOOTSTRAP COMMIT here forms a new, empty one"};
  }
  note_obstacle(finding, now);
  // Wait briefly for all seeds before joining, because a slow seed may report a different cluster.
  const bool is_settled = uses_.seeds.is_complete() || now.mono - obstacle_since_ >= kToldAfter;
  const bool is_followed = us.is_ordered && follow_order(finding, now);
  const bool may_join = us.is_ordered ? is_followed : is_settled;
  const bool may_plan =
      us.is_ordered ? is_followed : acts_by_itself() && now.mono - shared_.started >= kUntilSought;
  if (may_join && finding.verdict == SurveyVerdict::kJoin) join(finding, now);
  if (may_plan && finding.verdict == SurveyVerdict::kPlan) return plan(us, now);
  planner_.stop();
}

bool Forming::learn_plan(Now now) {
  if (is_ordered() && !order_->given.commits) return false;
  for (const forming::SeedView& view : uses_.seeds.survey()) {
    if (!view.heard || !view.heard->answer || view.heard->answer->memory.stage != Stage::kPlanned) continue;
    const forming::Plan& plan = view.heard->answer->memory.plan;
    // If its epoch has reached the plan's, this node has already applied the plan and was reset afterwards.
    if (!plan.place_of(self().id) || voter_.current_epoch >= plan.first_epoch) continue;
    take_place(plan, now);
    return true;
  }
  return false;
}

void Forming::plan(const forming::Surveyor& us, Now now) {
  if (now.mono < rests_until_) return;
  switch (planner_.on_survey(uses_.seeds.survey(), us, memory_)) {
    case forming::Planner::Step::kWait: break;
    case forming::Planner::Step::kAsk: {
      forming::Memory memory = memory_;
      // The ballot is saved before the request is sent, so that a restart cannot reuse it for a different
      // plan.
      forming::take_question(memory, planner_.question());
      remember(std::move(memory));
      if (memory_.promised != planner_.question().ballot) planner_.stop();
      break;
    }
    case forming::Planner::Step::kOutbid:
      // CLUSTER BOOTSTRAP uses a shorter backoff than automatic attempts, so that it wins against them.
      rests_until_ = now.mono + milliseconds(us.is_ordered ? random_.below(300) : 1000 + random_.below(2000));
      break;
    case forming::Planner::Step::kAgreed: take_place(forming::Plan(planner_.question().plan), now); break;
  }
}

void Forming::take_place(const forming::Plan& plan, Now now) {
  planner_.stop();
  const auto place = plan.place_of(self().id);
  // If the plan does not include this node, the node only announces it, and joins once the others have
  // applied it.
  remember({.stage = Stage::kPlanned, .plan = plan});
  if (place) uses_.epochs.assign_epoch(kSelf, {plan.first_epoch.value + *place});
  // Skip past all planned config epochs, so that no election reuses the epoch of a primary that starts late.
  uses_.epochs.learn_current_epoch({plan.first_epoch.value + plan.places.size() - 1});
  if (place && *place < plan.shards) {
    uses_.decisions.set_slot_verdict("kPlanned");
    const auto [first, last] = plan.slots_of(*place);
    for (std::uint16_t slot = first.value; slot <= last.value; ++slot) uses_.owners.move_slot({slot}, kSelf);
  }
  uses_.decisions.decide(EventLevel::kNotice, "kPlanAgreed",
                         fmt::format("The seeds have agreed on a cluster of {} shards and {} nodes",
                                     plan.shards, plan.places.size()),
                         now);
  if (is_ordered())
    end_order(plan.describe() + "The nodes have agreed on this plan and are applying it\n", now.mono);
}

// MEET is repeated until both nodes know each other, because the handshake can fail on either side.
template <typename Wanted>
bool Forming::meet_seeds(Wanted&& wanted, MonoTime now) {
  const bool is_due = met_ == MonoTime{} || now - met_ >= kMeetEvery;
  bool is_known = false;
  bool is_lacking = false;
  for (const forming::SeedView& view : uses_.seeds.survey()) {
    if (!view.heard || view.heard->id == self().id || !wanted(*view.heard)) continue;
    const forming::Heard& heard = *view.heard;
    const NodeIndex index = topology_.find(heard.id);
    // Redis does not report whether it knows this node, but an inbound link from it shows that it does.
    const bool is_mutual =
        !index.is_none() && (heard.answer ? heard.answer->knows_asker : !links(index).in.is_none());
    (is_mutual ? is_known : is_lacking) = true;
    if (is_mutual || !is_due) continue;
    uses_.newcomers.meet(heard.address, now);
    met_ = now;
  }
  return is_known && !is_lacking;
}

// Returns whether the seed has applied the plan, so that it is safe to send it MEET. A node that is met too
// early would never take its planned role, and a node that was reset may be in another cluster. A node
// discards the plan only after it knows all primaries.
bool Forming::has_its_place(const forming::Heard& heard) const {
  if (!memory_.plan.place_of(heard.id) || !heard.answer) return false;
  const forming::Answer& its = *heard.answer;
  if (its.memory.stage == Stage::kPlanned) return its.memory.plan == memory_.plan;
  // Replicas that start late may have met only each other, which does not make them a separate cluster.
  const bool is_in_none =
      count_members() == 1 || (topology_.assigned_slots() == 0 && memory_.plan.place_of(its.cluster));
  const bool joins_no_two = self().slot_count == 0 && (is_in_none || !topology_.find(its.cluster).is_none());
  return its.members > 1 && (its.knows_asker || joins_no_two);
}

// Returns a human-readable list of the planned primaries whose slots have no owner in this node's view.
std::string Forming::name_lacking_primaries() const {
  std::string lacking;
  const forming::Plan& plan = memory_.plan;
  for (std::size_t shard = 0; shard < plan.shards; ++shard) {
    if (!topology_.owner(plan.slots_of(shard).first).is_none()) continue;
    const forming::Place& place = plan.places[shard];
    lacking += " " + place.address.text();
    for (const forming::SeedView& view : uses_.seeds.survey()) {
      const auto& heard = view.heard;
      if (!heard || heard->address.ip != place.address.host || heard->address.port != place.address.port)
        continue;
      if (heard->id != place.id) {
        lacking += " (permanently gone: a new node has its address)";
      } else if (heard->answer && heard->answer->members > 1 && !has_its_place(*heard)) {
        lacking +=
            " (in a cluster without this node, which can join it after CLUSTER RESET HARD and a restart here; do not reset the other node)";
      }
    }
  }
  return lacking;
}

void Forming::carry_out_plan(Now now) {
  const forming::Plan& plan = memory_.plan;
  const auto place = plan.place_of(self().id);
  const bool is_known =
      meet_seeds([&](const forming::Heard& heard) { return has_its_place(heard); }, now.mono) ||
      (place && plan.places.size() == 1);
  const bool is_unused = self().is_primary() && self().slot_count == 0 && keys_.total_keys() == 0;
  if (place && *place >= plan.shards && is_unused) {
    const NodeIndex primary = topology_.find(plan.places[plan.places[*place].shard].id);
    if (!primary.is_none() && topology_.node(primary).is_voter()) follow(primary, now.mono);
  }
  // Every node keeps the plan until all primaries have joined, because a late primary learns its slots only
  // from the plan.
  if (const std::string lacking = name_lacking_primaries(); !lacking.empty()) {
    return note_obstacle(
        {{SurveyVerdict::kUnderWay, "some planned primaries have not joined:" + lacking,
          "start them with their nodes.conf and open their bus ports; if they are permanently gone, "
          "redis-cli --cluster fix reassigns their slots"}},
        now);
  }
  note_obstacle(std::nullopt, now);
  const bool is_awaited = std::ranges::any_of(uses_.seeds.survey(), [&](const forming::SeedView& view) {
    const auto& heard = view.heard;
    return heard && heard->answer && heard->answer->is_free() && plan.place_of(heard->id) &&
           heard->current_epoch < plan.first_epoch;
  });
  if (!is_known || is_awaited) return;
  // A planned replica also becomes a spare, free to change primaries, because another node may have filled
  // its position if it started late.
  remember({.stage = self().slot_count == 0 ? Stage::kSpare : Stage::kNone});
  may_choose_until_ = now.mono + kMayChooseAgain;
}

void Forming::join(const forming::SurveyFinding& finding, Now now) {
  if (memory_.stage != Stage::kJoining) {
    forming::Memory memory = memory_;
    memory.stage = Stage::kJoining;
    remember(std::move(memory));
    uses_.decisions.decide(EventLevel::kNotice, "kJoin", "This node joins " + finding.reason, now);
  }
  const NodeId& member = uses_.seeds.survey()[finding.member].heard->id;
  (void)meet_seeds([&](const forming::Heard& heard) { return heard.id == member; }, now.mono);
  if (is_ordered()) end_order("This node joins " + finding.reason + "\n", now.mono);
}

// Sends MEET only to seeds that are already in the node table, because the others may belong to a different
// cluster.
void Forming::finish_joining(Now now) {
  const auto is_member = [&](const forming::Heard& heard) { return !topology_.find(heard.id).is_none(); };
  if (meet_seeds(is_member, now.mono) || seeds_to_ask(now.mono).empty()) remember({.stage = Stage::kSpare});
}

bool Forming::is_empty_primary() const {
  return self().is_primary() && self().slot_count == 0 && topology_.importing().empty() &&
         keys_.total_keys() == 0;
}

bool Forming::knows_cluster() const {
  return shared_.state == ClusterState::kOk || topology_.assigned_slots() == kSlotCount;
}

bool Forming::on_replica_needed(const Arrival& arrival) {
  // An empty primary that has replicas is being prepared as a new shard.
  const bool is_available = (memory_.stage == Stage::kJoining || memory_.stage == Stage::kSpare) &&
                            is_empty_primary() && topology_.replicas_of(kSelf).empty();
  if (!is_available) return false;
  if (memory_.stage == Stage::kSpare && knows_cluster() && arrival.sender_is_settled &&
      topology_.node(arrival.sender).is_voter()) {
    uses_.decisions.decide(
        EventLevel::kNotice, "kFollowInNeed",
        fmt::format("Becoming a replica of {}, which is shutting down with the only copy of its data",
                    name_node(topology_.node(arrival.sender))),
        arrival.now);
    follow(arrival.sender, arrival.now.mono);
    remember({});  // This node is no longer a spare, so it will not switch to another primary.
  }
  return true;
}

bool Forming::has_joined() const {
  if (memory_.stage == Stage::kJoining) return false;
  if (memory_.stage == Stage::kNone && settings_.wish.seeds.empty() && count_members() == 1) return true;
  if (is_empty_primary()) {
    // A node that is about to become a replica must not look ready before its first sync.
    if (memory_.stage == Stage::kPlanned || topology_.assigned_slots() == 0) return false;
    if (memory_.stage == Stage::kSpare &&
        !forming::choose_primary_in_need(topology_, settings_.wish.replicas).is_none())
      return false;
  }
  // The failure of another shard does not make this node unready.
  const Census& all = topology_.census();
  return shared_.has_served || (all.failed_owners > 0 && all.reachable_voters > all.voters / 2);
}

void Forming::stand_by(Now now) {
  // Keep the choice of primary open while the cluster is down, because the failed primary may be the one that
  // needs a replica.
  if (shared_.state != ClusterState::kOk) may_choose_until_ = now.mono + kMayChooseAgain;
  // If an operator or a failover has changed this node's primary, stop choosing one automatically.
  const bool has_chosen = own_primary() == chosen_ && now.mono < may_choose_until_;
  const bool is_used = self().is_replica() ? !has_chosen : !is_empty_primary();
  if (is_used) return remember({});
  if (std::exchange(members_seen_, topology_.node_count()) != topology_.node_count())
    rests_until_ = now.mono + kUntilAllAreKnown;
  if (now.mono < rests_until_ || !knows_cluster()) return;
  // The random delay keeps two replicas from both leaving a primary that has only one too many.
  rests_until_ = now.mono + milliseconds(300 + random_.below(1500));
  const NodeIndex primary = forming::choose_primary_in_need(topology_, settings_.wish.replicas);
  if (primary.is_none()) return;
  uses_.decisions.decide(EventLevel::kNotice, "kFollowInNeed",
                         fmt::format("Becoming a replica of {}, which needs a replica",
                                     name_node(topology_.node(primary))),
                         now);
  follow(primary, now.mono);
}

std::optional<forming::SurveyFinding> Forming::find_own_obstacle(bool is_apart) const {
  if (memory_.stage == Stage::kJoining)
    return {{SurveyVerdict::kUnderWay, "the seeds do not know this node yet", "open its bus port to them"}};
  if (!is_apart || settings_.wish.seeds.empty()) return std::nullopt;
  return {{SurveyVerdict::kNotASeed, "this node has left a cluster, so automatic joining is off",
           "CLUSTER BOOTSTRAP COMMIT"}};
}

void Forming::note_obstacle(std::optional<forming::SurveyFinding> finding, Now now) {
  if (!finding || !obstacle_ || finding->reason != obstacle_->reason) {
    obstacle_since_ = now.mono;
    is_obstacle_told_ = false;
  }
  obstacle_ = std::move(finding);
  if (!obstacle_ || now.mono - obstacle_since_ < kToldAfter || std::exchange(is_obstacle_told_, true)) return;
  uses_.decisions.decide(EventLevel::kWarning, "kNotFormed",
                         fmt::format("The cluster is not formed yet: {}. Fix: {}", obstacle_->reason,
                                     obstacle_->cure),
                         now);
}

}  // namespace skein::member
