// How free nodes agree on one plan, whoever tries and whoever ends in the middle: Paxos, for one value.
//
// A planner first has the seeds promise to take nothing older than its ballot, then has them accept a plan.
// What more than half have accepted is the plan of every later ballot (survey.h), so a planner that is lost
// and one that an operator appoints cannot make two. A changed Memory must be on the disk before it is told.
#pragma once

#include <span>

#include <skein/cluster/forming/survey.h>

namespace skein::forming {

// A free node's part. True when `memory` has changed.
bool take_question(Memory& memory, const Question& question);

class Planner {
 public:
  enum class Step : std::uint8_t {
    kWait,
    kAsk,     // `question` is a new one; this node has to take it first
    kOutbid,  // another is planning: the attempt is over
    kAgreed   // on the plan of `question`
  };

  // For a survey that was judged kPlan. Begins an attempt where none is under way. Every seed that answers
  // has to take part.
  [[nodiscard]] Step on_survey(std::span<const SeedView> survey, const Surveyor& us, const Memory& own);
  void stop() { question_ = {}; }
  [[nodiscard]] const Question& question() const { return question_; }

 private:
  Question question_;
};

}  // namespace skein::forming
