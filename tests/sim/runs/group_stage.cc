#include "runs/group_stage.h"

#include <algorithm>

namespace skein::sim {

using namespace std::chrono_literals;

GroupStage::GroupStage(std::uint64_t seed, Shape shape)
    : sim(Seed{seed}, Witness::Depth::kLight), clients(sim, seed, {Slot{0}, Slot{1}}) {
  ClusterShape hosts{.primaries = 1,
                     .replicas_each = shape.data_nodes + shape.witnesses - 1,
                     .node_timeout = shape.node_timeout};
  hosts.wish = {.shards = 1, .replicas = 2, .replicas_vote = true, .group = "mymaster"};
  hosts.sync_replication = SyncMode::kYes;
  hosts.quorum = ClusterQuorum::kNodes;
  sim.set_up_hosts(hosts);
  for (std::uint32_t i = 0; i < hosts.nodes(); ++i) {
    seeds_.push_back(*parse_seed(address_of(i) + ":6379"));
    host(i).configure([&](NodeSettings& settings) { settings.is_witness = i >= shape.data_nodes; });
  }
  check_one_primary();
}

void GroupStage::require(bool condition, const std::string& otherwise) {
  if (!condition && !sim.violation()) sim.journal().violation(otherwise);
}

// Two members can both believe that they are the primary, but SyncRules checks that only one commits.
void GroupStage::check_one_primary() {
  int standalone = 0;
  bool has_member = false;
  for (const auto& one : sim.hosts()) {
    if (!one->is_up() || one->settings().is_witness || one->data().facts().is_replicating) continue;
    standalone += one->is_standalone() ? 1 : 0;
    has_member = has_member || (!one->is_standalone() && one->node().topology().self().is_voter() &&
                                one->node().state() == ClusterState::kOk);
  }
  require(standalone == 0 || !has_member, "a standalone server is a second primary beside the group's");
  require(standalone < 2 || promoted_ != nullptr, "a standalone server is a second primary");
  sim.queue().after(20ms, [this] { check_one_primary(); });
}

Host& GroupStage::primary() {
  const HostId owner = sim.find_owner(Slot{0});
  return owner == kNobody ? host(0) : sim.host(owner);
}

void GroupStage::set_seeds() {
  for (const auto& one : sim.hosts())
    one->configure([&](NodeSettings& settings) { settings.wish.seeds = seeds_; });
}

void GroupStage::start_standalone() {
  for (const auto& one : sim.hosts()) {
    one->start();
    if (one.get() != &host(0) && !one->settings().is_witness) one->replica_of(host(0).ip());
  }
  constexpr KeyNumber kOldKey = 1000;
  host(0).take_request({Slot{0}, kOldKey, false, [this](const WriteReply& reply) {
                          require(reply.answer == WriteAnswer::kAcknowledged,
                                  "a standalone server refuses a write");
                          sim.data().put_to_rest(Slot{0}, kOldKey, reply.value);
                        }});
  start_writers();
  sim.run_for(1500ms);
}

void GroupStage::start_writers() {
  clients.start(2);
  clients.start_readers(1);
}

void GroupStage::poll(Host& receiver, const std::function<bool(ClusterNode&, Now)>& is_done) {
  if (sim.violation()) return;
  bool has_ended = false;
  receiver.operate([&](ClusterNode& node, Now now) {
    has_ended = is_done(node, now);
    return Result<void>();
  });
  if (has_ended) return;
  sim.queue().after(100ms, [this, &receiver, is_done, life = receiver.starts()] {
    if (receiver.is_up() && receiver.starts() == life) poll(receiver, is_done);
  });
}

bool GroupStage::request_failover(Host& receiver) {
  return receiver.operate([](ClusterNode& node, Now now) { return node.group.request_group_failover(now); });
}

void GroupStage::bootstrap(Host& receiver) {
  poll(receiver, [this, &receiver](ClusterNode& node, Now now) {
    const auto outcome = node.commands.bootstrap({.commits = true, .seeds = seeds_}, now);
    if (outcome) receiver.note("answers BOOTSTRAP: " + (*outcome ? **outcome : outcome->error().message()));
    return outcome.has_value();
  });
}

void GroupStage::dissolve(Host& receiver) {
  poll(receiver, [this, &receiver](ClusterNode& node, Now now) {
    const auto outcome = node.group.dissolve(now);
    if (!outcome) return false;
    receiver.note("answers DISSOLVE: " + (*outcome ? "OK" : outcome->error().message()));
    for (const auto& one : sim.hosts())
      require(!*outcome || !one->is_up() || one->is_standalone(),
              "DISSOLVE answers OK while a node is a member");
    return true;
  });
}

bool GroupStage::all_are(GroupState state) const {
  return std::ranges::all_of(sim.hosts(), [&](const auto& one) {
    return one->is_up() && one->node().group.group_state() == state;
  });
}

void GroupStage::adopt() {
  const auto is_decided = [&] {
    follow_promoted();
    return all_are(GroupState::kMember) || all_are(GroupState::kPlain);
  };
  for (int attempt = 0; attempt < 5 && !all_are(GroupState::kMember); ++attempt) {
    require(sim.run_until(is_decided, 30s), "an adoption stays undecided");
    bootstrap(host(0));
    sim.run_until([&] { return all_are(GroupState::kMember); }, 12s);
  }
  await_group();
  promoted_ = nullptr;
}

void GroupStage::dissolve_all() {
  const auto is_dissolved = [&] { return all_are(GroupState::kPlain); };
  for (int attempt = 0; attempt < 4 && !is_dissolved(); ++attempt) {
    dissolve(primary());
    sim.run_until(is_dissolved, 16s);
  }
  require(is_dissolved(), "a node remains in the dissolved group");
  sim.run_for(2s);
}

bool GroupStage::promote(Host& replica) {
  if (promoted_ != nullptr || replica.settings().is_witness || !replica.data().is_in_sync() ||
      !replica.replica_of(""))
    return false;
  promoted_ = &replica;
  may_lose_writes_ = true;
  return true;
}

void GroupStage::follow_promoted() {
  for (const auto& one : sim.hosts()) {
    if (promoted_ != nullptr && one.get() != promoted_ && !one->settings().is_witness)
      one->replica_of(promoted_->ip());
  }
}

void GroupStage::restart_empty(Host& victim) {
  may_lose_writes_ = true;
  victim.kill();
  victim.lose_data();
  victim.start();
}

void GroupStage::await_state(Host& awaited, GroupState state) {
  require(sim.run_until([&] { return awaited.node().group.group_state() == state; }, 15s, 20us),
          awaited.name() + " does not change its state");
}

void GroupStage::await_saved(Host& awaited) {
  sim.run_until([&] { return !awaited.is_saving(); }, 1s, 20us);
}

void GroupStage::await_group() {
  require(sim.run_until([&] { return all_are(GroupState::kMember); }, 30s), "the group does not form");
  // A node that was replaced stays listed, so await_in_sync() would wait for it.
  const auto is_behind = [](const auto& one) {
    const QuorumInfo quorum = one->node().views.quorum_info();
    const insync::Record* record = one->node().sync.shard_record();
    return !quorum.uses_nodes || !one->node().has_joined() || one->node().state() != ClusterState::kOk ||
           (!one->settings().is_witness &&
            (record == nullptr || !record->has(one->node().sync.sync_identity())));
  };
  if (!sim.run_until([&] { return std::ranges::none_of(sim.hosts(), is_behind); }, 60s) && !sim.violation()) {
    const Host& behind = **std::ranges::find_if(sim.hosts(), is_behind);
    require(false, behind.name() + " is not in sync: " + behind.node().views.doctor_text(behind.now()));
  }
  require(sim.run_until([&] { return clients.write_to_each_slot(); }, 30s), "the group accepts no writes");
}

void GroupStage::check_data() {
  clients.stop();
  sim.run_for(200ms);
  if (sim.violation() || !sim.await_data(30s)) return;
  require(may_lose_writes_ || sim.journal().tally().count(EventKind::kLostWrite) == 0,
          "an acknowledged write is lost");
}

}  // namespace skein::sim
