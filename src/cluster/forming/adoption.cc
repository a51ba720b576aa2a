#include <skein/cluster/forming/adoption.h>

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include <skein/cluster/forming/agreement.h>
#include <skein/cluster/forming/seed_names.h>

#include "seed_list.h"

namespace skein::forming {

namespace {

bool serves_alone(const Answer& node) { return node.is_plain && !node.is_witness; }
bool is_plain_primary(const Answer& node) { return serves_alone(node) && !node.is_replica; }

auto merit_as_primary(const Answer& node) {
  return std::tuple(is_plain_primary(node), node.has_keys, node.has_keys ? node.offset : 0,
                    !node.avoids_promotion);
}

bool has_only_data_of(const Answer& node, const ReplicationId& stream) {
  return !node.has_keys || (!stream.is_none() && node.replication_id == stream);
}

std::optional<SurveyFinding> check_running_roles(std::span<const SeedView> survey, const LocalNode& us) {
  const auto refusal = [](std::string reason, std::string cure) {
    return SurveyFinding{SurveyVerdict::kHasData, std::move(reason), std::move(cure)};
  };
  const SeedList running = whose_answer(survey, serves_alone);
  if (!running) return std::nullopt;
  if (!us.is_manual) {
    return refusal(
        "these seeds run as standalone servers: " + running.text,
        "send CLUSTER BOOTSTRAP COMMIT to this node, which makes them a group in their current roles");
  }
  const SeedList primaries = whose_answer(survey, is_plain_primary);
  if (primaries.count != 1) {
    return refusal(primaries ? "more than one seed is a primary: " + primaries.text : "no seed is a primary",
                   "list one primary, its replicas and the witnesses, and wait until any failover has ended");
  }
  if (const SeedList busy = whose_answer(survey, [](const Answer& its) { return its.is_failing_over; }))
    return refusal("a FAILOVER or a shutdown is in progress at " + busy.text,
                   "repeat the command when it has ended");
  const ReplicationId& stream = survey[primaries.first].reply->answer->replication_id;
  if (const SeedList others = whose_answer(survey, [&](const Answer& its) {
        return serves_alone(its) && its.replication_id != stream;
      })) {
    return refusal(fmt::format("these seeds do not replicate from the primary {}: {}", primaries.text,
                               others.text),
                   "wait until their INFO replication shows its master_replid, or leave them out");
  }
  // Nodes without cluster-seeds find each other only at the addresses in the plan.
  const SeedList local(survey, [](const SeedView& view) {
    return view.reply && is_loopback_ip(view.reply->address.ip);
  });
  if (local && local.count < whose_answer(
                                 survey, [](const Answer&) { return true; })
                                 .count)
    return refusal("the other seeds cannot reach " + local.text,
                   "list each seed with an address that all nodes can use");
  return std::nullopt;
}

}  // namespace

std::optional<SurveyFinding> check_adoption(std::span<const SeedView> survey, const LocalNode& us) {
  if (us.wish.group.empty()) return std::nullopt;
  if (auto finding = check_running_roles(survey, us)) return finding;
  const SeedList holders =
      whose_answer(survey, [](const Answer& its) { return its.has_keys || serves_alone(its); });
  if (!holders) return std::nullopt;
  if (const SeedList silent(survey, [](const SeedView& view) { return !view.reply; }); silent) {
    return SurveyFinding{SurveyVerdict::kSilent,
                         "these seeds do not answer, and may have newer data: " + silent.text,
                         "start them, or list only the other nodes after CLUSTER BOOTSTRAP SEEDS"};
  }
  const ReplicationId& stream = survey[holders.first].reply->answer->replication_id;
  if (!whose_answer(survey, [&](const Answer& its) {
        return (its.has_keys || serves_alone(its)) && its.replication_id != stream;
      }))
    return std::nullopt;
  return SurveyFinding{SurveyVerdict::kHasData, "there are different datasets at " + holders.text,
                       "choose one of these nodes, and restart the others without their RDB and AOF files"};
}

Plan with_group_primary(Plan plan, std::span<const SeedView> survey) {
  const auto answer_of = [&](const PlanNode& node) -> const Answer& {
    return *find_reply(survey, node.id)->answer;
  };
  const auto best = std::ranges::max_element(plan.nodes, {}, [&](const PlanNode& node) {
    return merit_as_primary(answer_of(node));
  });
  std::rotate(plan.nodes.begin(), best, best + 1);
  if (const Answer& primary = answer_of(plan.nodes.front()); primary.is_plain || primary.has_keys)
    plan.adopted = primary.replication_id;
  return plan;
}

// Rule A1.
bool fits_group_plan(const Answer& own, const NodeId& id, const Plan& plan) {
  const auto place = plan.index_of(id);
  if (plan.shards != 1 || own.is_failing_over) return false;
  if (own.is_witness && place == 0U) return false;
  if (!plan.is_adoption()) return !own.has_keys && !serves_alone(own);
  if (place == 0U) return !own.is_replica && own.replication_id == plan.adopted;
  return place && !is_plain_primary(own) && has_only_data_of(own, plan.adopted);
}

bool may_join_group(const Answer& own, const Answer& member) {
  return !own.is_failing_over && has_only_data_of(own, member.replication_id);
}

FormingState vote_on_group_plan(const Answer& own, const NodeId& id, const Question& question) {
  FormingState memory = own.memory;
  const Plan& plan = question.plan;
  // The primary accepts first, and then asks the others (rule A3).
  const bool is_early =
      plan.is_adoption() && plan.nodes.front().id != id && plan.nodes.front().id != question.asker;
  if (memory.awaits_adoption() || is_early || !apply_question(memory, question) || plan.nodes.empty())
    return memory;
  if (!fits_group_plan(own, id, plan)) return plan.is_adoption() ? without_adoption(memory) : own.memory;
  if (plan.is_adoption()) memory.stage = Stage::kNone;
  return memory;
}

FormingState without_adoption(const FormingState& memory) {
  return {.vote = {.promised = {memory.vote.promised.round + 1, memory.vote.promised.proposer}}};
}

// Rules A4 and A5. A node that has accepted makes no further promise, so a higher one is a refusal or an
// abort.
AdoptionVerdict decide_adoption(const FormingState& own, const NodeId& id, std::span<const SeedView> survey) {
  const std::span<const PlanNode> nodes = own.plan().nodes;
  const bool is_primary = nodes.front().id == id;
  bool all_accepted = is_primary;
  for (const PlanNode& node : is_primary ? nodes.subspan(1) : nodes.first(1)) {
    const SeedReply* reply = find_reply(survey, node.id);
    const FormingState its = reply != nullptr ? reply->answer->memory : FormingState{};
    const bool has_other_plan = its.stage == Stage::kPlanned && its.plan() != own.plan();
    if (its.vote.promised > own.vote.accepted || has_other_plan) return AdoptionVerdict::kAbort;
    all_accepted = all_accepted && its.vote.accepted == own.vote.accepted;
  }
  return all_accepted ? AdoptionVerdict::kCommit : AdoptionVerdict::kWait;
}

}  // namespace skein::forming
