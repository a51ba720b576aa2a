#include <skein/cluster/forming/survey.h>

#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include <skein/base/host_text.h>
#include <skein/cluster/forming/adoption.h>
#include <skein/cluster/forming/seed_names.h>
#include <skein/cluster/topology/slot_ranges.h>

#include "seed_list.h"

namespace skein::forming {

namespace {

using Verdict = SurveyVerdict;

std::size_t count_witnesses(std::span<const SeedView> survey) {
  return whose_answer(survey, [](const Answer& its) { return its.is_witness; }).count;
}

// A group is complete as soon as a node has its plan, because the plan names the owner of all slots.
bool is_forming(const Answer& answer) {
  return (answer.memory.stage == Stage::kPlanned && answer.group.empty()) ||
         answer.memory.awaits_adoption() || (answer.memory.stage == Stage::kJoining && answer.members > 1);
}

// Returns whether the seed belongs to an existing cluster. A node that has slots but knows no other node
// normally does not count, because it only claimed the slots for keys loaded at startup. Such a node does
// count if it is the only seed, or has formed a one-node cluster.
bool is_in_cluster(const SeedView& view, std::size_t seeds) {
  if (!view.reply) return false;
  const std::optional<Answer>& answer = view.reply->answer;
  if (!answer) return view.reply->serves;
  const bool has_formed_alone =
      (answer->seeds == 1 || !answer->group.empty()) && view.reply->current_epoch != Epoch{};
  return !is_forming(*answer) && !answer->cluster.is_none() && answer->key_slots.empty() &&
         (answer->members > 1 || seeds == 1 || has_formed_alone);
}

// Returns whether this node's seed list (`ours`) is the seed list of `member`'s cluster, possibly with
// additions. That is assumed if `ours` starts with the member's list, or if `named` is more than half the
// length of the member's list. `named` is the number of this node's seeds that belong to that cluster.
bool includes_seeds_of(const Answer& member, std::span<const ServerAddress> ours, std::size_t named) {
  const std::size_t common = std::min<std::size_t>(member.seeds, ours.size());
  if (common > 0 && member.seeds_digest == digest_of(ours.first(common))) return true;
  if (common == 1 && std::ranges::any_of(ours, [&](const ServerAddress& seed) {
        return member.seeds_digest == digest_of({&seed, 1});
      }))
    return true;
  return named > 1 && 2 * named > (member.seeds != 0 ? member.seeds : member.members);
}

std::optional<SurveyFinding> check_group_names(std::span<const SeedView> survey, const std::string& own) {
  const SeedList others(survey, [&](const SeedView& view) {
    return view.reply && (view.reply->answer ? view.reply->answer->group != own : !own.empty());
  });
  if (!others) return std::nullopt;
  if (own.empty()) {
    return SurveyFinding{
        Verdict::kOtherCluster, "these seeds have a group-name: " + others.text,
        "remove them from cluster-seeds, because a replica group cannot be part of a cluster"};
  }
  return SurveyFinding{Verdict::kOtherCluster,
                       fmt::format("these seeds do not have the group-name {}: {}", own, others.text),
                       "remove them from the seeds, or start them with the same group-name"};
}

std::optional<SurveyFinding> check_unique_name(std::span<const SeedView> survey, const LocalNode& us) {
  const SeedList namesakes(survey, [&](const SeedView& view) {
    return !us.unique_name.empty() && view.reply && view.reply->id != us.id &&
           view.reply->hostname == us.unique_name && view.reply->address.port == us.port;
  });
  if (!namesakes) return std::nullopt;
  return SurveyFinding{Verdict::kSameNode,
                       fmt::format("this node's name {} is in use at {}", us.unique_name, namesakes.text),
                       "stop the node that was replaced, or give each its own cluster-announce-hostname"};
}

// Decides whether to join a cluster that some seeds belong to. One such seed is not always enough, because a
// typo in cluster-seeds could point at an unrelated cluster.
std::optional<SurveyFinding> check_members(std::span<const SeedView> survey, const LocalNode& us) {
  const auto is_member = [&](const SeedView& view) { return is_in_cluster(view, survey.size()); };
  const SeedList members(survey, is_member);
  if (!members) return std::nullopt;
  std::set<NodeId> clusters;
  bool names_same_seeds = false;
  for (const SeedView& view : survey) {
    if (!is_member(view) || !view.reply->answer) continue;
    clusters.insert(view.reply->answer->cluster);
    names_same_seeds =
        names_same_seeds || includes_seeds_of(*view.reply->answer, us.wish.seeds, members.count);
  }
  // The members of a cache that has lost a shard disagree on the owner of the lowest slot.
  const bool is_one_cache = !us.unique_name.empty() && !whose_answer(survey, [&](const Answer& its) {
    return its.seeds_digest != digest_of(us.wish.seeds);
  });
  if (clusters.size() > 1 && !is_one_cache) {
    return SurveyFinding{Verdict::kOtherCluster, "the seeds belong to different clusters: " + members.text,
                         "compare their CLUSTER NODES, and list only one cluster in cluster-seeds"};
  }
  const SeedList own(survey, [&](const SeedView& view) { return view.reply && view.reply->id == us.id; });
  if (names_same_seeds || 2 * members.count > survey.size() - own.count)
    return SurveyFinding{Verdict::kJoin,
                         (us.wish.group.empty() ? "the cluster of " : "the group of ") + members.text,
                         "open the bus ports between them and this node", members.first};
  return SurveyFinding{Verdict::kOtherCluster, "a cluster with different seeds includes " + members.text,
                       "remove those from cluster-seeds; or, to join that cluster, list only its nodes"};
}

std::optional<SurveyFinding> check_eligible(std::span<const SeedView> survey) {
  if (const SeedList seeds = whose_answer(survey, is_forming))
    return SurveyFinding{Verdict::kInProgress, "a cluster is forming at " + seeds.text,
                         "run CLUSTER DOCTOR there to see what it is waiting for"};
  if (const SeedList seeds = whose_answer(survey, [](const Answer& its) { return its.is_loading; }))
    return SurveyFinding{Verdict::kLoading, "the dataset is still loading at " + seeds.text,
                         "none: wait for loading to finish"};
  if (const SeedList seeds = whose_answer(survey, [](const Answer& its) {
        return its.has_keys && its.key_slots.empty() && its.group.empty();
      })) {
    return SurveyFinding{Verdict::kHasData, "there are keys at " + seeds.text,
                         "remove those nodes from cluster-seeds; or, to keep their keys, " +
                             std::string(kRestoreAdvice)};
  }
  if (const SeedList seeds = whose_answer(survey, [](const Answer& its) { return !its.is_free(); })) {
    return SurveyFinding{
        Verdict::kOtherCluster, "these seeds already have slots or know other nodes: " + seeds.text,
        "remove them from cluster-seeds; or, if their CLUSTER NODES shows no cluster in use, run CLUSTER RESET there, which deletes the keys of a replica"};
  }
  if (const SeedList seeds(survey, [](const SeedView& view) { return view.reply && !view.reply->answer; });
      seeds) {
    return SurveyFinding{Verdict::kUnsupported,
                         "these seeds do not support automatic cluster forming: " + seeds.text,
                         "redis-cli --cluster create with all nodes"};
  }
  std::map<NodeId, std::size_t> seen;
  for (const SeedView& view : survey) {
    if (view.reply) ++seen[view.reply->id];
  }
  if (const SeedList seeds(survey,
                           [&](const SeedView& view) { return view.reply && seen[view.reply->id] > 1; });
      seeds) {
    return SurveyFinding{
        Verdict::kSameNode, "the same node id answers at " + seeds.text,
        "list each node once; if nodes.conf was copied, CLUSTER RESET HARD on the copy, which deletes its keys if it is a replica"};
  }
  const auto index_of = [](const SeedReply& reply) {
    return std::pair(reply.address.ip, reply.address.bus_port);
  };
  std::map<std::pair<std::string, std::uint16_t>, std::size_t> announced;
  for (const SeedView& view : survey) {
    if (view.reply) ++announced[index_of(*view.reply)];
  }
  if (const SeedList seeds(survey,
                           [&](const SeedView& view) {
                             return view.reply && announced[index_of(*view.reply)] > 1;
                           });
      seeds) {
    return SurveyFinding{Verdict::kSameNode, "the same address is announced by " + seeds.text,
                         "give each its own cluster-announce-ip, -port and -bus-port"};
  }
  return std::nullopt;
}

// Returns whether a seed's DNS name resolves to several nodes, or may do so later. The length of the seed
// list then does not give the cluster size. For example, the name of a headless service resolves to a single
// node only until the second node starts.
bool has_shared_name(std::span<const SeedView> survey, const LocalNode& us) {
  const std::vector<ServerAddress>& seeds = us.wish.seeds;
  if (survey.size() > seeds.size()) return true;
  const bool may_grow = std::ranges::any_of(seeds, [&](const ServerAddress& seed) {
    return !is_ip_address(seed.host) && !names_this_machine(seed.host, us.own_names);
  });
  const bool is_only_seed = survey.size() == 1 && survey[0].reply && survey[0].reply->id == us.id;
  return may_grow && (us.wish.shards > seeds.size() || (is_only_seed && !us.is_manual));
}

// If a seed name stands for several nodes, checks that DNS lists enough of them. Nodes may see different
// parts of a growing DNS answer, so the quorum is counted against the configured cluster size. Any two
// quorums then overlap.
std::optional<SurveyFinding> check_size(std::span<const SeedView> survey, const LocalNode& us,
                                        std::size_t present) {
  if (!has_shared_name(survey, us)) return std::nullopt;
  if (survey.size() > kMostSeeds) {
    return SurveyFinding{Verdict::kTooMany,
                         fmt::format("the seeds resolve to more than {} nodes", kMostSeeds),
                         "form the cluster with fewer nodes, and start the others afterwards"};
  }
  if (us.wish.shards == 0 && !us.is_manual) {
    return SurveyFinding{
        Verdict::kSizeUnknown,
        fmt::format("the size of the cluster is unknown, because a seed name can stand for any number of "
                    "nodes ({} so far)",
                    survey.size()),
        "set cluster-shards and cluster-replicas on every node; or, once all nodes are up, send CLUSTER "
        "BOOTSTRAP COMMIT to one of them"};
  }
  const std::size_t expected = us.wish.shards * (1 + us.wish.replicas);
  // The size of a group includes its witnesses.
  const std::size_t extra = us.wish.group.empty() ? count_witnesses(survey) : 0;
  if (survey.size() - extra >= expected ||
      (us.quorum == Quorum::kMajority && 2 * (present - extra) > expected))
    return std::nullopt;
  if (!us.wish.group.empty()) {
    return SurveyFinding{
        Verdict::kTooFew,
        fmt::format("the seeds resolve to {} of the group's {} nodes", survey.size(), expected),
        "start the other nodes and have DNS list them before they are ready, or list each node as a seed"};
  }
  return SurveyFinding{
      Verdict::kTooFew,
      fmt::format(
          "the seeds resolve to {} of the {} nodes that cluster-shards {} and cluster-replicas {} need",
          survey.size() - extra, expected, us.wish.shards, us.wish.replicas),
      "start the other nodes and have DNS list them before they are ready, or lower these settings"};
}

std::optional<SurveyFinding> check_quorum(std::span<const SeedView> survey, const LocalNode& us) {
  const SeedList silent(survey, [](const SeedView& view) { return !view.reply; });
  const std::size_t present = survey.size() - silent.count;
  const bool is_majority = 2 * present > survey.size();
  const bool lacks_quorum = silent && (us.quorum == Quorum::kAll || !is_majority);
  const SeedList unresolved(survey, [](const SeedView& view) { return !view.lookup_error.empty(); });
  if (unresolved && lacks_quorum) {
    return SurveyFinding{Verdict::kUnresolved,
                         fmt::format("the names of these seeds cannot be resolved: {} ({})", unresolved.text,
                                     survey[unresolved.first].lookup_error),
                         "correct cluster-seeds, or add the names to DNS or /etc/hosts; a container's name "
                         "usually resolves only while it runs"};
  }
  if (auto finding = check_size(survey, us, present)) return finding;
  const SeedList others = whose_answer(survey, [&](const Answer& its) {
    return its.seeds != 0 && (its.seeds != us.wish.seeds.size() ||
                              its.shards != us.wish.shards_or_default() || its.replicas != us.wish.replicas);
  });
  if (others && !us.is_manual) {
    return SurveyFinding{Verdict::kSpecMismatch,
                         "a different number of seeds, shards or replicas is configured at " + others.text,
                         "use the same cluster-seeds, cluster-shards and cluster-replicas on all nodes"};
  }
  if (lacks_quorum) {
    return SurveyFinding{Verdict::kSilent,
                         fmt::format("{} of {} seeds do not answer at their bus port: {}", silent.count,
                                     survey.size(), silent.text),
                         fmt::format("start them {} secret and TLS settings, and open their bus "
                                     "ports (write host:port@bus-port if that is not the port plus 10000)",
                                     us.wish.group.empty() ? "in cluster mode with the same"
                                                           : "with the same group-name,") +
                             (is_majority ? "; CLUSTER BOOTSTRAP MAJORITY shows a plan without them" : "")};
  }
  if (const std::size_t witnesses = count_witnesses(survey);
      witnesses > 0 && std::max<std::size_t>(us.wish.shards, 1) > present - witnesses) {
    return SurveyFinding{Verdict::kTooFew,
                         fmt::format("{} of {} seeds are witnesses, which leaves too few for the data",
                                     witnesses, present),
                         "add seeds without cluster-witness"};
  }
  if (us.wish.shards > present) {
    return SurveyFinding{Verdict::kTooFew,
                         fmt::format("cannot form {} shards from {} seeds", us.wish.shards, present),
                         "configure more seeds or fewer shards"};
  }
  return std::nullopt;
}

std::map<NodeId, SlotBitmap> find_key_slots(std::span<const SeedView> survey) {
  std::map<NodeId, SlotBitmap> found;
  for (const SeedView& view : survey) {
    if (view.reply && !view.reply->answer->key_slots.empty())
      found[view.reply->id] = view.reply->answer->key_slots;
  }
  return found;
}

// Returns the host and zone of each seed that answers, by the rules of gossip/hosts.h.
LocationsById find_locations(std::span<const SeedView> survey) {
  std::set<std::uint64_t> zones;
  for (const SeedView& view : survey) {
    if (view.reply && !view.reply->answer->is_witness) zones.insert(view.reply->answer->zone);
  }
  const bool uses_zones = zones.size() > 1 && !zones.contains(0);
  LocationsById locations;
  for (const SeedView& view : survey) {
    if (!view.reply) continue;
    const Answer& its = *view.reply->answer;
    if (its.host != 0 || uses_zones)
      locations[view.reply->id] = {std::to_string(its.host != 0 ? its.host : its.zone),
                                   uses_zones ? std::to_string(its.zone) : ""};
  }
  return locations;
}

// Checks the seeds that loaded keys at startup. Each keeps the slots of its keys, so no two may have keys in
// the same slot, and at least one slot must remain for each other shard.
std::optional<SurveyFinding> check_dumps(std::span<const SeedView> survey, const ClusterSpec& spec) {
  const std::map<NodeId, SlotBitmap> dumps = find_key_slots(survey);
  SlotBitmap used;
  std::string problem;
  for (const auto& [id, slots] : dumps) {
    if (const SlotBitmap shared = used & slots; !shared.empty())
      problem = fmt::format("overlap, for example in slot {}", first_slot(shared).value);
    used = used | slots;
  }
  if (problem.empty() && dumps.size() + (kSlotCount - used.count()) < spec.shards_for(survey.size()))
    problem = "leave no slots for the other shards";
  if (problem.empty()) return std::nullopt;
  const SeedList seeds = whose_answer(survey, [](const Answer& its) { return !its.key_slots.empty(); });
  return SurveyFinding{Verdict::kHasData, fmt::format("the keys at {} {}", seeds.text, problem),
                       std::string(kRestoreAdvice)};
}

}  // namespace

const SeedReply* find_reply(std::span<const SeedView> survey, const NodeId& node) {
  for (const SeedView& view : survey) {
    if (view.reply && view.reply->answer && view.reply->id == node) return &*view.reply;
  }
  return nullptr;
}

SurveyFinding check_survey(std::span<const SeedView> survey, const LocalNode& us) {
  if (auto finding = check_group_names(survey, us.wish.group)) return std::move(*finding);
  if (auto finding = check_unique_name(survey, us)) return std::move(*finding);
  if (auto finding = check_members(survey, us)) return std::move(*finding);
  if (auto finding = check_eligible(survey)) return std::move(*finding);
  if (auto finding = check_quorum(survey, us)) return std::move(*finding);
  if (auto finding = check_adoption(survey, us)) return std::move(*finding);
  if (auto finding = check_dumps(survey, us.wish)) return std::move(*finding);
  if (!SeedList(survey, [&](const SeedView& view) { return view.reply && view.reply->id == us.id; })) {
    return {Verdict::kNotASeed, "this node is not a seed, and the seeds have not formed a cluster yet",
            "run CLUSTER DOCTOR on a seed to see why, or CLUSTER BOOTSTRAP there to form it"};
  }
  const SeedList lower(survey, [&](const SeedView& view) {
    return view.reply && view.reply->answer->would_plan && view.reply->id < us.id;
  });
  if (lower && !us.is_manual)
    return {Verdict::kAnotherPlans, "waiting for a plan from the lowest node ID among " + lower.text,
            "run CLUSTER DOCTOR there to see what it is waiting for"};
  return {Verdict::kPlan, "not all seeds have accepted this node's cluster plan yet",
          "check their logs for errors writing nodes.conf"};
}

Plan plan_for(std::span<const SeedView> survey, const ClusterSpec& wish) {
  std::vector<PlanNode> nodes;
  std::vector<PlanNode> witnesses;
  Epoch newest;
  Vote latest;
  for (const SeedView& view : survey) {
    if (!view.reply) continue;
    const SeedReply& reply = *view.reply;
    (reply.answer->is_witness ? witnesses : nodes)
        .push_back({reply.id, {reply.address.ip, reply.address.port, reply.address.bus_port}, 0});
    newest = std::max(newest, reply.current_epoch);
    latest.keep_latest(reply.answer->memory.vote);
  }
  if (latest.value != Plan{}) return latest.value;
  const std::map<NodeId, SlotBitmap> dumps = find_key_slots(survey);
  const std::size_t shards =
      std::min(std::max(wish.shards_for(survey.size() - witnesses.size()), dumps.size()), nodes.size());
  Plan plan = choose_plan(std::move(nodes), shards, newest.next(), dumps, find_locations(survey));
  if (!wish.group.empty()) plan = with_group_primary(std::move(plan), survey);
  plan.witnesses = witnesses.size();
  plan.nodes.insert(plan.nodes.end(), witnesses.begin(), witnesses.end());
  return plan;
}

}  // namespace skein::forming
