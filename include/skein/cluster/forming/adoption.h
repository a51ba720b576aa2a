// Decides how servers that already have data or roles become a replica group. Rule numbers refer to
// src/cluster/forming/README.md#replica-groups.
//
// A plan for empty nodes stays valid, so Paxos can complete it at any later time. An adoption can become
// invalid, for example when a Sentinel promotes a replica. Its primary therefore either commits or aborts it.
#pragma once

#include <optional>
#include <span>

#include <skein/cluster/forming/survey.h>

namespace skein::forming {

// Returns why these seeds cannot become a group without losing data. Every seed that answers must be free.
[[nodiscard]] std::optional<SurveyFinding> check_adoption(std::span<const SeedView> survey,
                                                          const LocalNode& us);

// Moves the seed with the best data to the front of a one-shard plan without witnesses. If that seed has data
// or is serving clients, the plan becomes an adoption.
[[nodiscard]] Plan with_group_primary(Plan plan, std::span<const SeedView> survey);

// Returns whether the node that has the status `own` loses nothing by taking its role in a group's plan.
[[nodiscard]] bool fits_group_plan(const Answer& own, const NodeId& id, const Plan& plan);

// Returns whether the node loses nothing by becoming a replica in the group of `member`.
[[nodiscard]] bool may_join_group(const Answer& own, const Answer& member);

// Applies a prepare or accept request at a free node with a group-name, and returns the node's next state.
[[nodiscard]] FormingState vote_on_group_plan(const Answer& own, const NodeId& id, const Question& question);

// Returns the state of a node that has dropped its accepted plan, and will never accept that ballot again.
[[nodiscard]] FormingState without_adoption(const FormingState& memory);

enum class AdoptionVerdict : std::uint8_t { kWait, kCommit, kAbort };

// Decides about the adoption that node `id` has accepted. Only the plan's primary gets kCommit.
[[nodiscard]] AdoptionVerdict decide_adoption(const FormingState& own, const NodeId& id,
                                              std::span<const SeedView> survey);

}  // namespace skein::forming
