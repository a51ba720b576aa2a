#include <skein/cluster/forming/agreement.h>

#include <algorithm>

#include <skein/base/paxos_acceptor.h>

namespace skein::forming {

namespace {

// Limits how far one request can raise the round, so that an unknown peer cannot exhaust the round numbers.
constexpr std::uint64_t kMaxRoundStep = std::uint64_t{1} << 16;

}  // namespace

bool apply_question(FormingState& memory, const Question& question) {
  const Ballot& ballot = question.ballot;
  if (ballot == Ballot{} || ballot < memory.promised) return false;
  if (ballot.round - memory.promised.round > kMaxRoundStep) {
    // A node whose round is far too low catches up over several requests.
    memory.promised = {memory.promised.round + kMaxRoundStep, ballot.planner};
    return true;
  }
  return apply_paxos_request(memory.promised, memory.accepted, ballot, !question.plan.nodes.empty(),
                             [&] { memory.plan = question.plan; });
}

Planner::Step Planner::on_survey(std::span<const SeedView> survey, const LocalNode& us,
                                 const FormingState& own) {
  Ballot latest = own.promised;
  bool have_promised = true;
  bool have_accepted = true;
  for (const SeedView& view : survey) {
    if (!view.reply) continue;
    const FormingState& its = view.reply->answer->memory;
    latest = std::max(latest, its.promised);
    have_promised = have_promised && its.promised == question_.ballot;
    have_accepted = have_accepted && its.accepted == question_.ballot;
  }
  if (question_.ballot == Ballot{}) {
    question_ = {.asker = us.id, .ballot = {latest.round + 1, us.id}};
    return Step::kAsk;
  }
  if (latest > question_.ballot) {
    stop();
    return Step::kPreempted;
  }
  if (!question_.plan.nodes.empty()) return have_accepted ? Step::kAgreed : Step::kWait;
  if (!have_promised) return Step::kWait;
  question_.plan = plan_for(survey, us.wish);
  return Step::kAsk;
}

}  // namespace skein::forming
