// Lets empty nodes agree on one cluster layout (a plan), despite crashes and competing proposals. It runs
// Paxos (base/paxos.h), and reads the votes from the seed nodes' latest replies (the survey).
//
// A planner (proposer) first asks the seeds to promise to reject older ballots, then asks them to accept a
// plan. Once a majority has accepted a plan, every later ballot proposes that plan (see plan_for in
// survey.h). So if an operator starts a second planner while the first is unreachable, the two cannot create
// different clusters. A node must save a changed FormingState before it sends it.
#pragma once

#include <span>

#include <skein/cluster/forming/survey.h>

namespace skein::forming {

// Applies a Paxos prepare or accept request at a node that is in no cluster. Returns true if `memory`
// changed.
bool apply_question(FormingState& memory, const Question& question);

class Planner {
 public:
  enum class Step : std::uint8_t {
    kWait,
    kAsk,        // question() has changed. This node must apply it locally before sending it.
    kPreempted,  // Another planner has a higher ballot, so this attempt has ended.
    kAgreed      // The seeds have accepted the cluster layout in question().
  };

  // Starts or advances a Paxos round. Call this only if check_survey has returned kPlan. Each Paxos phase
  // needs the agreement of every seed that answers.
  [[nodiscard]] Step on_survey(std::span<const SeedView> survey, const LocalNode& us,
                               const FormingState& own);
  void stop() { question_ = {}; }
  [[nodiscard]] const Question& question() const { return question_; }

 private:
  Question question_;
};

}  // namespace skein::forming
