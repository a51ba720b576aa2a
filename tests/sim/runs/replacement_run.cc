#include "runs/replacement_run.h"

#include <algorithm>

#include <fmt/format.h>

#include "rules/sync_rules.h"

namespace skein::sim {

using namespace std::chrono_literals;

enum class PodEnd : std::uint8_t { kKilled, kVanishes, kStops, kKeepsRunning };

// A StatefulSet without volumes, and a writer that sends a new key to every node that claims a slot.
//
// SyncRules excuses any loss after a takeover. This class has the narrower rule: an acknowledged write may be
// lost only if, at some time, only replaced pods had it.
class CacheStage {
 public:
  CacheStage(std::uint64_t seed, bool is_group) : sim(Seed{seed}, Witness::Depth::kLight) {
    ClusterShape shape{.primaries = kMostPods, .replicas_each = 0};
    shape.wish = {{*parse_seed("cache:6379")},
                  is_group ? 1U : 3U,
                  is_group ? 2U : 1U,
                  true,
                  is_group ? "mymaster" : ""};
    shape.sync_replication = SyncMode::kYes;
    shape.min_sync_replicas = is_group ? 1 : 0;
    shape.quorum = ClusterQuorum::kNodes;
    sim.set_up_hosts(shape);
    pods.resize(is_group ? 3 : 6);
    create_missing();
    write_forever();
  }

  void require(bool condition, const std::string& otherwise) {
    if (!condition && !sim.violation()) sim.journal().violation(otherwise);
  }

  // Returns the primary of the slot, followed by its replicas.
  [[nodiscard]] std::vector<Host*> shard(Slot slot = kSlots[0]) const {
    std::vector<Host*> found;
    for (Host* pod : pods) {
      const Topology& topology = pod->node().topology();
      if (topology.is_in_own_shard(slot))
        found.insert(topology.self().is_primary() ? found.begin() : found.end(), pod);
    }
    return found;
  }

  void remove(const std::vector<Host*>& victims, PodEnd end) {
    std::set<KeyValue> kept_by_shard;
    for (const Write& write : writes_) {
      if (is_kept_by_shard(write)) kept_by_shard.insert(write.value);
    }
    for (Host* victim : victims) {
      victim->note("is deleted");
      *std::ranges::find(pods, victim) = nullptr;
      if (end == PodEnd::kKeepsRunning) sim.data().sync_rules()->on_replaced(*victim);
      if (end == PodEnd::kKilled) victim->kill();
      if (end == PodEnd::kVanishes) victim->lose_power();
      if (end == PodEnd::kStops) victim->shut_down();
    }
    if (end == PodEnd::kKeepsRunning) partition(victims);
    // A replica that moved to another shard while its own still had a write has given up that copy.
    std::erase_if(writes_, [&](const Write& write) {
      if (!kept_by_shard.contains(write.value) || is_kept_by_shard(write)) return give_up(write);
      sim.data().sync_rules()->on_copies_replaced(write.value);
      return true;
    });
    if (end != PodEnd::kStops) return;
    sim.run_until([&] { return std::ranges::none_of(victims, &Host::is_up); }, 10s);
    for (Host* victim : victims) victim->kill();
  }

  void create_missing() {
    std::vector<std::string> addresses;
    for (std::size_t ordinal = 0; ordinal < pods.size(); ++ordinal) {
      if (pods[ordinal] == nullptr) {
        pods[ordinal] = &sim.host({created_++});
        pods[ordinal]->configure([&](NodeSettings& settings) {
          settings.announce_hostname = fmt::format("pod-{}", ordinal);
          settings.replaces_by_hostname = true;
        });
        pods[ordinal]->start();
        first_ids_.insert(pods[ordinal]->node_id());
      }
      addresses.push_back(pods[ordinal]->ip());
    }
    for (const auto& host : sim.hosts()) host->set_dns("cache", addresses);
  }

  void replace(const std::vector<Host*>& victims, PodEnd end = PodEnd::kKilled) {
    remove(victims, end);
    create_missing();
  }

  void partition(const std::vector<Host*>& side) {
    std::vector<HostId> ids(side.size());
    std::ranges::transform(side, ids.begin(), &Host::id);
    sim.cut_apart(ids);
  }

  [[nodiscard]] std::vector<Host*> draw_pods() {
    std::vector<Host*> drawn = pods;
    for (auto spared = sim.random().below(pods.size()); spared > 0; --spared)
      drawn.erase(drawn.begin() + static_cast<std::ptrdiff_t>(sim.random().below(drawn.size())));
    return drawn;
  }

  void require_no_takeover() {
    for (const Host* pod : pods) {
      if (pod == nullptr) continue;
      require(pod->node().views.replacement_takeovers() == 0, "a takeover is needless");
      require(first_ids_.contains(pod->node_id()), "a reset is needless");
    }
  }

  // Waits until every pod is in sync and serves, and checks the writes. Returns false after a violation.
  bool await_health() {
    const auto is_healthy = [&](const Host* pod) {
      const ClusterNode& node = pod->node();
      const insync::Record* record = node.sync.shard_record();
      return node.state() == ClusterState::kOk && node.topology().node_count() == pods.size() &&
             node.topology().voter_count() == pod->settings().wish.shards && record != nullptr &&
             record->claim && record->has(node.sync.sync_identity()) &&
             record->members.size() == 1 + pod->settings().wish.replicas &&
             record->acceptors.size() + 1 >= pods.size();
    };
    served_.clear();
    sim.run_until(
        [&] { return served_.size() == std::size(kSlots) && std::ranges::all_of(pods, is_healthy); }, 120s);
    for (const Host* pod : pods) {
      if (is_healthy(pod) && served_.size() == std::size(kSlots)) continue;
      const NodeViews& views = pod->node().views;
      require(false, pod->name() + " does not heal:\n" + views.nodes_text(pod->now()) +
                         views.doctor_text(pod->now()));
    }
    for (const Write& write : writes_) {
      for (const Host* pod : shard(write.slot))
        require(holds(pod, write), "a surviving write is lost on " + pod->name());
    }
    return !sim.violation();
  }

  // Ends the partitions. The replaced pods must then discard their data, and stay out.
  void bring_back(const std::vector<Host*>& replaced) {
    sim.network().mend_all();
    sim.run_for(15s);
    for (const Host* pod : replaced) {
      require(pod->node().topology().node_count() == 1 && pod->data().total_keys() == 0 &&
                  pod->node().state() != ClusterState::kOk,
              pod->name() + " does not give way");
    }
  }

  static constexpr Slot kSlots[] = {{100}, {8000}, {16000}};
  Sim sim;
  std::vector<Host*> pods;  // By ordinal. A deleted pod is null until it is created again.

 private:
  static constexpr std::uint32_t kMostPods = 24;
  struct Write {
    Slot slot;
    KeyNumber key = 0;
    KeyValue value = 0;
  };

  static bool holds(const Host* pod, const Write& write) {
    return pod != nullptr && pod->data().data().value(write.slot, write.key) != 0;
  }
  [[nodiscard]] bool is_kept_by_shard(const Write& write) const {
    return std::ranges::any_of(pods, [&](const Host* pod) {
      return holds(pod, write) && (!pod->is_up() || pod->node().topology().is_in_own_shard(write.slot));
    });
  }
  // Returns true, and excuses the write's loss, if no current pod has it.
  bool give_up(const Write& write) {
    if (std::ranges::any_of(pods, [&](const Host* pod) { return holds(pod, write); })) return false;
    sim.data().sync_rules()->on_copies_replaced(write.value);
    return true;
  }

  void write_forever() {
    const Slot slot = kSlots[sim.random().below(std::size(kSlots))];
    for (const auto& host : sim.hosts()) {
      if (!host->is_up() || host->node().topology().owner(slot) != kSelf) continue;
      const KeyNumber key = ++last_key_;
      const auto on_reply = [this, slot, key](const WriteReply& reply) {
        if (reply.answer != WriteAnswer::kAcknowledged || give_up({slot, key, reply.value})) return;
        writes_.push_back({slot, key, reply.value});
        served_.insert(slot);
      };
      host->take_request({slot, key, false, on_reply});
    }
    sim.queue().after(150ms, [this] { write_forever(); });
  }

  std::uint32_t created_ = 0;
  KeyNumber last_key_ = 0;
  std::vector<Write> writes_;
  std::set<Slot> served_;
  std::set<NodeId> first_ids_;
};

namespace cache_scripts {

namespace {

void lose_shard(CacheStage& stage) { stage.replace(stage.shard()); }

void lose_one_pod(CacheStage& stage) {
  stage.replace({stage.shard()[0]}, PodEnd::kVanishes);
  stage.await_health();
  stage.require_no_takeover();
}

void lose_all_but_a_replica(CacheStage& stage) {
  std::vector<Host*> victims = stage.pods;
  Host* survivor = stage.shard()[1];
  std::erase(victims, survivor);
  stage.replace(victims);
  // The spares must not take its slots, however long it delays.
  survivor->configure([](NodeSettings& settings) { settings.replica_no_failover = true; });
  stage.sim.run_for(15s);
  stage.require_no_takeover();
  survivor->configure([](NodeSettings& settings) { settings.replica_no_failover = false; });
}

void lose_replicas(CacheStage& stage) {
  stage.remove({stage.shard()[1], stage.shard()[2]}, PodEnd::kStops);
  stage.sim.run_for(10s);
  stage.require_no_takeover();
  const Host& primary = stage.sim.host(stage.sim.find_owner(Slot{0}));
  stage.require(primary.node().views.doctor_text(primary.now()).find("kReplacementWaiting") !=
                    std::string::npos,
                "DOCTOR does not show the wait");
  stage.create_missing();
}

// Both nodes of a shard survive, but the replica lacks writes.
void keep_stale_replica(CacheStage& stage) {
  const std::vector<Host*> kept = stage.shard();
  stage.sim.network().cut(kept[0]->data().machine(), kept[1]->data().machine());
  stage.sim.run_for(5s);
  std::vector<Host*> victims = stage.pods;
  for (Host* pod : kept) std::erase(victims, pod);
  stage.replace(victims);
  kept[0]->stop_cleanly();
  kept[0]->start();
  stage.sim.run_for(15s);
  stage.sim.network().mend_all();
}

void only_partition(CacheStage& stage) {
  stage.partition({stage.shard()[0], stage.shard()[1]});
  stage.sim.run_for(20s);
  stage.require_no_takeover();
  stage.sim.network().mend_all();
  stage.await_health();
  stage.require_no_takeover();
}

void partition_last_copy(CacheStage& stage) {
  const std::vector<Host*> shard = stage.shard();
  stage.partition({shard[1]});
  stage.replace({shard[0]});
  stage.sim.run_for(20s);
  stage.require_no_takeover();
  stage.sim.network().mend_all();
}

// In a group, these two pods have a quorum, and keep acknowledging writes.
void keep_running(CacheStage& stage) {
  const std::vector<Host*> replaced{stage.shard()[0], stage.shard()[1]};
  stage.replace(replaced, PodEnd::kKeepsRunning);
  stage.await_health();
  replaced[1]->fail_over("");
  stage.sim.run_for(65s);  // The bans of CLUSTER FORGET expire.
  stage.bring_back(replaced);
}

// The last node that knew the old cluster is lost after the new ones have joined it.
void lose_last_survivor(CacheStage& stage) {
  stage.replace({stage.pods.begin() + 1, stage.pods.end()});
  stage.sim.run_until([&] { return stage.pods[1]->node().topology().node_count() > 2; }, 5s, 1ms);
  stage.replace({stage.pods[0]});
}

// The new replica believes that its shard has one replica too many, and that another shard has none.
void leave_last_copy_on_new_replica(CacheStage& stage) {
  stage.replace({stage.shard()[1]});
  if (!stage.await_health()) return;
  const std::vector<Host*> crowded = stage.shard();
  const std::vector<Host*> in_need = stage.shard(CacheStage::kSlots[1]);
  const NodeId primary = crowded[0]->node_id();
  in_need[1]->operate(
      [&](ClusterNode& node, Now now) { return node.commands.replicate(primary.view(), now); });
  stage.sim.run_for(50ms);
  std::vector<Host*> victims = stage.pods;
  for (Host* survivor : {crowded[1], in_need[0]}) std::erase(victims, survivor);
  stage.remove(victims, PodEnd::kVanishes);
  stage.sim.run_for(3s);
  stage.create_missing();
}

// A new replica can change its mind, and choose a primary whose loss it has not noticed yet.
void follow_lost_primary(CacheStage& stage) {
  Host* mover = stage.shard(CacheStage::kSlots[1])[1];
  const std::vector<Host*> lost = stage.shard();
  const NodeId primary = lost[0]->node_id();
  stage.remove(lost, PodEnd::kKilled);
  mover->operate([&](ClusterNode& node, Now now) { return node.commands.replicate(primary.view(), now); });
  stage.create_missing();
}

void lose_pod_while_forming(CacheStage& stage) {
  stage.replace(std::vector(stage.pods));
  stage.sim.run_until([&] { return !stage.shard().empty(); }, 10s, 100us);
  stage.replace(stage.shard());
}

// The other seeds have accepted the plan, but only its proposer knows that it was chosen.
void lose_proposer(CacheStage& stage) {
  stage.replace(std::vector(stage.pods));
  const auto has_plan = [](const Host* pod) {
    return pod->node().unsaved_state(pod->now()).state.forming.stage == forming::Stage::kPlanned;
  };
  stage.sim.run_until([&] { return std::ranges::any_of(stage.pods, has_plan); }, 10s, 100us);
  stage.replace({*std::ranges::find_if(stage.pods, has_plan)});
}

constexpr ReplacementScenario kScenarios[] = {
    {"one_pod", false, lose_one_pod},
    {"whole_shard", false, lose_shard},
    {"only_a_replica_survives", false, lose_all_but_a_replica},
    {"group_loses_replicas", true, lose_replicas},
    {"stale_replica_survives", false, keep_stale_replica},
    {"partition", true, only_partition},
    {"last_copy_is_partitioned", false, partition_last_copy},
    {"replaced_shard_returns", false, keep_running},
    {"replaced_majority_returns", true, keep_running},
    {"last_survivor_is_lost", false, lose_last_survivor},
    {"last_survivor_of_group_is_lost", true, lose_last_survivor},
    {"replica_moves_to_a_lost_primary", false, follow_lost_primary},
    {"new_replica_has_the_last_copy", false, leave_last_copy_on_new_replica},
    {"cluster_is_forming", false, lose_pod_while_forming},
    {"proposer_is_lost", false, lose_proposer},
    {"group_is_forming", true, lose_pod_while_forming},
};

}  // namespace

}  // namespace cache_scripts

std::span<const ReplacementScenario> replacement_scenarios() { return cache_scripts::kScenarios; }

std::optional<std::string> ReplacementScenario::run(std::uint64_t seed) const {
  CacheStage stage(seed, is_group);
  if (stage.await_health()) script(stage);
  if (!stage.sim.violation()) stage.await_health();
  return stage.sim.take_violation();
}

SeedRun run_replacement_seed(Seed seed) {
  CacheStage stage(seed.value, seed.value % 3 == 0);
  Sim& sim = stage.sim;
  Random& random = sim.random();
  const bool loses_pods = seed.value % 4 != 0;
  sim.count_misses();
  stage.await_health();
  for (int round = 0; round < 3 && !sim.violation(); ++round) {
    if (!loses_pods || random.below(4) == 0) {
      stage.partition(stage.draw_pods());
      sim.run_for(draw_between(random, 0s, 8s));
    }
    const auto end = static_cast<PodEnd>(random.below(round == 0 ? 4 : 3));
    const std::vector<Host*> victims = loses_pods ? stage.draw_pods() : std::vector<Host*>{};
    stage.remove(victims, end);
    sim.run_for(draw_between(random, 0s, 3s));
    stage.create_missing();
    sim.run_for(draw_between(random, 0s, 15s));
    sim.network().mend_all();
    if (end != PodEnd::kKeepsRunning) continue;
    // The kubelet stops these pods some time after its worker has returned.
    sim.run_for(draw_between(random, 0s, 10s));
    for (Host* victim : victims) victim->kill();
  }
  stage.await_health();
  if (!loses_pods) stage.require_no_takeover();
  return {static_cast<std::uint32_t>(stage.pods.size()), sim.elapsed(), sim.journal().tally(),
          sim.violation()};
}

}  // namespace skein::sim
