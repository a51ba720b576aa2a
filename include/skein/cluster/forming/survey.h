// What a node that is in no cluster makes of its seeds' answers: to plan, to join, or why to do neither.
#pragma once

#include <optional>
#include <span>
#include <string>

#include <skein/cluster/forming/talk.h>

namespace skein::forming {

// A seed's last answer.
struct Heard {
  NodeId id;
  NodeAddress address;
  Epoch current_epoch;
  bool serves = false;           // its cluster_state is ok
  std::optional<Answer> answer;  // none: it is a redis-server, or an older Skein
};

// One node behind a seed. A survey has at least one of these for each seed.
struct SeedView {
  ServerAddress seed;
  std::optional<Heard> heard;  // none: it does not answer
  std::string ip{};            // at which it is queried
  std::string lookup_error{};  // set instead of `ip` if the seed's name is not resolved
};

// How many seeds must answer before a plan is made.
enum class Quorum : std::uint8_t { kAll, kMajority };

struct Surveyor {
  const NodeId& id;
  const Wish& wish;
  Quorum quorum = Quorum::kAll;
  bool is_ordered = false;  // by CLUSTER BOOTSTRAP: it plans whatever its id and the others' files are
  std::span<const std::string> own_names{};  // host names known to stand for this machine alone
};

enum class SurveyVerdict : std::uint8_t {
  kPlan,
  kJoin,
  // These pass by themselves.
  kAnotherPlans,
  kUnderWay,
  kLoading,
  kSilent,
  kUnresolved,
  kNotASeed,
  // These need an operator.
  kHasData,
  kOtherCluster,
  kNoSkein,
  kSameNode,
  kOtherWish,
  kTooFew,
  kTooMany,
  kSizeUnknown,
};

struct SurveyFinding {
  SurveyVerdict verdict = SurveyVerdict::kSilent;
  std::string reason;  // names the seeds
  std::string cure;
  std::size_t member = 0;  // with kJoin: the seed that is to be met
};

[[nodiscard]] SurveyFinding judge_survey(std::span<const SeedView> survey, const Surveyor& us);

// After kPlan: the plan for the seeds that answer. One that a seed has accepted before holds, as the others
// may be carrying it out already.
[[nodiscard]] Plan plan_for(std::span<const SeedView> survey, const Wish& wish);

}  // namespace skein::forming
